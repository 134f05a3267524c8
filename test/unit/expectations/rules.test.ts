import assert from "node:assert/strict";
import test from "node:test";
import { findRule, nameViolation, SHARED_RULES } from "../../../lib/expectations/all-rules.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import type { Rule, Rules } from "../../../lib/model/rule.ts";

const tables: readonly Rules[] = [SHARED_RULES, ...[...BUILT_IN_EXPECTATIONS.values()].map(({ rules = {} }) => rules)];
const listed = tables.flatMap((rules) => Object.entries(rules));

test("an id belongs to one rule, unless checks share that rule on purpose", () => {
  const ids = listed.map(([id]) => id);
  assert.deepEqual(ids.filter((id, i) => ids.indexOf(id) !== i).sort(), [
    "funded-twice",
    "led-while-bootstrapping",
    "server-error",
    "status-5xx",
    "unexplained-resend",
  ]);
});

test("a search finds each check's rules by their ids, with the same title and harm in every check", () => {
  const readBySearch = (rule: Rule | undefined) => {
    const ofOneCheck = ["explanation", "fields", "partOf", "metric", "isWarning"];
    return Object.fromEntries(Object.entries(rule ?? {}).filter(([key]) => !ofOneCheck.includes(key)));
  };
  for (const [id, rule] of listed) {
    assert.ok(findRule(id), `lib/expectations/all-rules.ts lacks ${id}`);
    assert.deepEqual(readBySearch(findRule(id)), readBySearch(rule), id);
  }
});

test("every rule has an explanation, and a title unless it is a warning or stands for a whole check", () => {
  assert.ok(listed.length > 150, `only ${listed.length} rules were read`);
  for (const [id, { explanation }] of listed) assert.match(explanation, /^\S.{20,}\.$/, id);
  const untitled = listed.filter(([kind, { isWarning }]) => !isWarning && !nameViolation({ kind, fields: {} }));
  assert.deepEqual(untitled.map(([id]) => id).sort(), [
    "balance-mismatch",
    "blocks-late",
    "blocks-missed",
    "chain-discarded",
    "endpoint-too-slow",
    "equivocation",
    "final-block-lost",
    "invalid-transfer",
    "limit-too-low",
    "log-rule-broken",
    "mempool-not-empty",
    "node behind",
    "node-behind",
    "not-ready",
    "series-beyond-limit",
    "silence",
    "standstill",
    "start-failed",
    "step-failed",
    "threshold-broken",
    "unexpected-exit",
    "usage-too-high",
  ]);
});

test("a rule's causes are rules", () => {
  const causes = listed.flatMap(([, { causedBy = {} }]) => Object.keys(causedBy));
  assert.ok(causes.length > 0);
  for (const cause of causes) assert.ok(findRule(cause), cause);
});

test("a kind of violation that only a custom check reports has no rule", () => {
  for (const kind of ["index-lost", "constructor", undefined]) assert.equal(findRule(kind), undefined);
});

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { SELFTEST_CASES } from "../../../lib/cli/selftest/cases.ts";
import { LEDGER_CASES } from "../../../lib/cli/selftest/ledger-cases.ts";
import { RULE_CASES } from "../../../lib/cli/selftest/rule-cases.ts";
import { ask } from "../../support/ask.ts";
import { nomosRun, scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import { selftest, wrong } from "./run-selftest.ts";

/** Cases that other tests simulate too, or that repeat another case's misbehaviour at another rate or on more nodes. */
const FURTHER = [
  // chain-rules.test.ts and ledger.test.ts run each of these.
  ...[...RULE_CASES, ...LEDGER_CASES].map(({ name }) => name),
  // last-looks.test.ts runs this one.
  "lead-rarely",
  ...["withhold-most-blocks", "equivocate-once", "drop-all-transactions", "spend-twice-in-the-chain"],
  ...["healthy-a", "healthy-b", "healthy-c"],
];

test("the listed expectation catches each misbehaviour, and healthy networks pass", async (t) => {
  const cwd = scratch(t);
  const chosen = variants({
    usual: SELFTEST_CASES.filter(({ name }) => !FURTHER.includes(name)),
    thorough: SELFTEST_CASES.filter(({ name }) => FURTHER.includes(name)),
  });
  const { code, passed, cases } = await selftest(t, cwd, ...chosen.map(({ name }) => name));
  assert.deepEqual(wrong(cases), []);
  assert.deepEqual([code, passed], [0, true]);
  assert.deepEqual(
    cases.map(({ name, expected }) => [name, expected]),
    chosen.map(({ name, caught }) => [name, caught?.expectation ?? null]),
  );

  // Another process judges the recorded runs the same.
  const runs = new Map(cases.map(({ name, runId }) => [name, runId]));
  assert.equal(readdirSync(join(cwd, ".nomos-run/runs")).length, chosen.length);
  for (const [name, expected] of [
    ["drop-transactions", 1],
    ["equivocate", 1],
    ["serve-old-tip", 1],
    ["corrupt-shares", 1],
    ["healthy-under-faults", 0],
  ] as const) {
    const again = await nomosRun(t, ["recheck", runs.get(name) ?? "", "--json"], { cwd });
    assert.equal(again.code, expected, name);
    assert.deepEqual(JSON.parse(again.stdout).changed, [], name);
  }
});

test("the selftest chooses all cases if none is named", async (t) => {
  const { code, stdout } = await ask(["selftest", "--list"], { cwd: scratch(t) });
  assert.deepEqual([code, stdout.match(/^\S+/gm)], [0, SELFTEST_CASES.map(({ name }) => name)]);
});

test("the selftest runs only the case that is named", async (t) => {
  const { code, cases } = await selftest(t, scratch(t), "equivocate");
  assert.deepEqual([code, wrong(cases), cases.map(({ name }) => name)], [0, [], ["equivocate"]]);
});

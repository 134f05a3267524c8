import assert from "node:assert/strict";
import { test } from "node:test";
import type { Failure } from "../../../../lib/search/triage/failure.ts";
import { bugOf } from "../../../../lib/search/triage/identity.ts";
import { bundlesOf, isSymptomOf, troubleAmong } from "../../../../lib/search/triage/symptoms.ts";
import { caused, type Script } from "../../../support/failures.ts";

function failure(expectation: string, script: Script): Failure {
  return { expectation, finding: "", summary: "", ...caused(script) };
}

const price = failure("chain-rules", { bug: "price", node: "validator-0", atMs: 1_000 });

function troubleIn(hasEndedEarly: boolean, ...failures: Failure[]): string | undefined {
  const trouble = troubleAmong(bundlesOf(failures), hasEndedEarly);
  return trouble && bugOf(trouble);
}

test("a logged error explains its run's anomalies if the chain stalls after it", () => {
  const error = failure("log-errors", { bug: "error", node: "validator-1", atMs: 9_000 });
  const standstill = failure("keep-up", { bug: "standstill", role: "symptom", atMs: 10_000 });
  assert.deepEqual([troubleIn(false, price, error, standstill), troubleIn(false, price, error)], ["error", undefined]);
});

test("an early rule violation doesn't explain a run's anomalies if another failure ended the run", () => {
  const fork = failure("agreement", { bug: "fork", role: "symptom", node: "validator-2", atMs: 90_000 });
  const lie = failure("no-contradiction", { bug: "lie", node: "validator-2", atMs: 90_000 });
  assert.deepEqual([troubleIn(true, price, fork), troubleIn(true, price, lie)], ["fork", "lie"]);
});

test("accepting and then including an invalid transaction is one bug, but a different flaw is a second bug", () => {
  const wrong = (rule: string, flaw: string, node: string, atMs: number) =>
    failure("operations", { bug: `${rule} ${flaw}`, rule, flaw, node, atMs });
  const bundles = bundlesOf([
    wrong("wrong-accepted", "no-notes", "validator-0", 5_000),
    wrong("wrong-accepted", "no-keys", "validator-0", 6_000),
    wrong("wrong-included", "no-notes", "validator-1", 8_000),
  ]);
  assert.deepEqual(
    bundles.map(({ main, symptoms }) => [main, ...symptoms].map(bugOf)),
    [["wrong-accepted no-keys"], ["wrong-included no-notes", "wrong-accepted no-notes"]],
  );
});

test("a slow chain is a symptom of a node that has stopped leading, but an earlier gap isn't", () => {
  const idle = failure("leadership", { bug: "idle", rule: "stopped-leading", node: "a", atMs: 90_000 });
  const bugs = (rule: string) =>
    bundlesOf([idle, failure("liveness", { bug: "slow", role: "symptom", rule, atMs: 0 })]).length;
  assert.deepEqual(["too-few-blocks", "gap-too-long"].map(bugs), [1, 2]);
});

test("a node's unanswered requests count as a symptom of its missing blocks only if the node has made no block since its restart", () => {
  const story = { triggers: [], timeline: [], isAfterRestart: true, restartedAt: 9_000 };
  const broken = (rule: string, node: string, atMs: number) => failure(rule, { bug: rule, rule, node, atMs, story });
  const [idle, hang] = [broken("stopped-leading", "a", 9_000), broken("no-answer", "a", 90_000)];
  const bugs = (...all: Failure[]) => bundlesOf(all).length;
  assert.deepEqual([bugs(hang, idle), isSymptomOf(hang, idle)], [1, true]);
  assert.equal(bugs(broken("no-answer", "b", 90_000), idle), 2);
  assert.equal(bugs(hang, broken("stopped-leading", "a", 30_000)), 2);
});

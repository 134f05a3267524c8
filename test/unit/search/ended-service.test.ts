import assert from "node:assert/strict";
import test from "node:test";
import type { Failure } from "../../../lib/search/triage/failure.ts";
import { bundlesOf } from "../../../lib/search/triage/symptoms.ts";
import { caused, type Script } from "../../support/failures.ts";

function failure(expectation: string, trace: Script, restartedAt = 300_000): Failure {
  const story = { triggers: [], timeline: [], isAfterRestart: true, restartedAt };
  return {
    expectation,
    finding: "",
    summary: "",
    ...caused({ bug: expectation, node: "validator-1", story, ...trace }),
  };
}

test("a search attributes a node's unanswered requests to the exit of one of its internal services, until the node restarts", () => {
  const ended = failure("log-errors", { atMs: 320_000, endsService: true });
  const findings = (later: Failure, first = ended) => bundlesOf([first, later]).length;
  const unanswered = { atMs: 400_000, rule: "no-answer" };
  assert.equal(findings(failure("odd-requests", unanswered)), 1);
  assert.deepEqual(
    [
      findings(failure("odd-requests", unanswered, 380_000)),
      findings(failure("odd-requests", { ...unanswered, node: "validator-2" })),
      findings(failure("odd-requests", { ...unanswered, atMs: 310_000 })),
      findings(failure("odd-requests", { ...unanswered, rule: "status-5xx" })),
      findings(failure("odd-requests", unanswered), failure("log-errors", { atMs: 320_000 })),
    ],
    [2, 2, 2, 2, 2],
  );
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { isAlikeButForWords, Wording, wordsIn } from "../../../../lib/search/compare/wording.ts";
import type { LoggedError } from "../../../../lib/search/observed.ts";
import { answerName, type Failure } from "../../../../lib/search/triage/failure.ts";
import { findingOf, leadNamed } from "../../../../lib/search/triage/observations.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const runWith = (observed: object) => ({ failures: [], run: { observed } }) as unknown as Trial;
const old = (stem: string, module = "chain"): LoggedError => ({ isNew: false, module, stem });
const mine = (stem: string, module = "chain"): LoggedError => ({ isNew: true, module, stem });
const failureWith = (trace: object): Failure => ({
  expectation: "odd-requests",
  finding: "",
  summary: "",
  trace: { bug: "bug", role: "proof", ...trace },
});

/** @param elsewhere the errors of runs of other scenarios */
function isReworded(stem: string, here: readonly LoggedError[], elsewhere: readonly LoggedError[] = []) {
  const wording = new Wording();
  for (const errors of [here, elsewhere]) wording.add(runWith({ errors }), "mixed");
  const lead = leadNamed({ id: stem, kind: "error", text: "", count: 1, stem });
  return wording.isReworded(lead, () => [runWith({ errors: here })]);
}

test("an error is reworded if the other build's module logs another one in its place", () => {
  const both = [old("no parent"), mine("parent is missing")];
  assert.deepEqual([isReworded("parent is missing", both), isReworded("no parent", both)], [true, true]);
});

test("an error is new unless it replaces one of the same module in the same scenario", () => {
  const error = mine("bad proof");
  assert.equal(isReworded("bad proof", [error]), false);
  assert.equal(isReworded("bad proof", [error, old("no peer", "network")]), false);
  assert.equal(isReworded("bad proof", [error], [old("no parent")]), false);
  assert.equal(isReworded("bad proof", [error, old("no parent")], [mine("no parent")]), false);
  assert.equal(isReworded("bad proof", [{ ...error, isGrave: true }, old("no parent")]), false);
});

test("a failure is old if the old build gives each of its requests the same status, in whatever words", () => {
  const run = new Recording(planOf({ validators: 2, executors: 0 }));
  const request = { route: "GET /x", field: "id", oddity: "unknown" };
  for (const [node, name, statuses] of [
    ["validator-0", "old", [500, 404]],
    ["validator-1", "new", [500, 500]],
  ] as const) {
    run.at(0, "node.started", { node, start: 1, handle: "", by: "run", program: { name, version: "0.0.0" } });
    for (const [i, oddity] of ["unknown", "empty"].entries()) {
      const answer = { status: statuses[i] ?? null, said: `the words of ${name}`, isUpAfter: true };
      run.at(1, "request.answered", { node, ...request, oddity, request: "", sentAt: 0, ...answer });
    }
  }
  const wording = new Wording();
  wording.add(runWith(wordsIn(run.events)), "mixed");
  const isOld = (oddities: readonly string[], status = 500, kind = "status-5xx") => {
    const answers = oddities.map((oddity) => answerName({ kind, fields: { ...request, oddity, status } }));
    return wording.hasAnswered("old", findingOf(failureWith({ answers })));
  };
  assert.equal(isOld(["unknown"]), true);
  assert.equal(isOld(["unknown", "empty"]), false);
  assert.deepEqual([isOld(["unknown"], 503), isOld(["unknown"], 500, "exit-on-request")], [false, false]);
});

test("the warnings in the names of two symptoms tell them apart only if one node has logged both", () => {
  const astray = (...signs: string[]) => failureWith({ key: "a node goes astray", warning: signs[0], signs });
  assert.equal(isAlikeButForWords(astray("no parent"), astray("parent is missing")), true);
  assert.equal(isAlikeButForWords(astray("no parent"), astray("bad proof", "no parent")), false);
  assert.equal(isAlikeButForWords(astray("no parent"), astray()), false);
});

import assert from "node:assert/strict";
import test from "node:test";
import { conclude, summarise } from "../../../lib/expectations/judging/judgements.ts";
import { reasonOf } from "../../../lib/search/generate/coverage.ts";

test("a search groups inconclusive checks by their reason, whatever else the summary says", () => {
  for (const judged of [
    conclude(false, "validator-0 and validator-1 missed 3 blocks", "the chain grew"),
    summarise("inconclusive", ["validator-2, executor-0 missed 4 blocks", "the chain stalled"]),
    { summary: "other words", doubt: "nodes missed 5 blocks" },
    { summary: "nodes missed 6 blocks" },
  ]) {
    assert.equal(reasonOf({ expectation: "liveness", ...judged }), "liveness: nodes missed N blocks");
  }
});

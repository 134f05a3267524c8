import assert from "node:assert/strict";
import test from "node:test";
import { bench } from "../../../lib/expectations/bench.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

test("a limit on response times doesn't pass on the rounds that a timeout has spared", () => {
  const judge = (failedRounds: number, p95Ms: number | null) => {
    const recording = new Recording(planOf({ validators: 1, executors: 0 })).boot().block(1).opened(2, 1);
    for (const phase of ["load", "idle"] as const) {
      for (let round = 0; round < 10; round++) {
        const failure = round < failedRounds ? "it took longer than 5s" : null;
        const samplesMs = failure ? [] : Array<number>(20).fill(2);
        recording.at(5_000, "bench.measured", { node: "validator-0", endpoint: "info", phase, samplesMs, failure });
      }
    }
    return bench.judge(recording.closed(12, 1).evidence(), optionsOf(bench, { p95Ms })).outcome;
  };
  assert.deepEqual(
    [judge(0, 50), judge(2, 50), judge(2, 1), judge(2, null)],
    ["passed", "inconclusive", "failed", "passed"],
  );
});

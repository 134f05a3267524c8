import assert from "node:assert/strict";
import test from "node:test";
import { operations } from "../../../lib/expectations/operations.ts";
import { planOf, Recording } from "../../support/recording.ts";

test("a wallet that gives one note to two payments at once fails", () => {
  const kinds = (...notes: string[][]) => {
    const run = new Recording(planOf({ validators: 1, executors: 0 })).boot().opened(1, 0).block(1);
    run.at(3_000, "operation.funded", { node: "validator-0", notes });
    return operations.judge(run.closed(2, 1).evidence(), {}).violations?.map(({ kind }) => kind);
  };
  assert.deepEqual(kinds(["a", "b"], ["b"]), ["funded-twice"]);
  assert.equal(kinds(["a", "b"], ["c"]), undefined);
});

import assert from "node:assert/strict";
import test from "node:test";
import type { StepTools } from "../../../../lib/workloads/steps/tools.ts";
import { Claims } from "../../../../lib/workloads/steps/wallets/claims.ts";

test("outOfTurn sends each node at most four requests at a time", async () => {
  // `outOfTurn` uses none of a run's tools, so an empty object is enough.
  const claims = new Claims({} as StepTools);
  const ask = (node: string) => claims.outOfTurn(node, async () => node);
  const answers = await Promise.all(["a", "a", "a", "a", "a", "b"].map(ask));
  assert.deepEqual(answers, ["a", "a", "a", "a", undefined, "b"]);
  assert.equal(await ask("a"), "a");
});

import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { logosChain } from "../../../../lib/nodes/logos/chain.ts";

test("logos nodes fill fewer slots than the active slot coefficient f, especially with few nodes and a high f", () => {
  const occupancy = (f: number, stakes: readonly number[]) =>
    logosChain.occupancy({ ...must(logosChain.consensus, "the defaults"), f }, stakes, stakes.length).toFixed(4);
  assert.equal(occupancy(0.2, [1, 1, 1, 1, 1]), "0.1999");
  assert.equal(occupancy(0.5, [1]), "0.4529");
});

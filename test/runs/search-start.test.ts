import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { scenario } from "../../lib/index.ts";
import { Exploration } from "../../lib/search/explore/exploring.ts";
import { exploreResult } from "../../lib/search/explore/results.ts";
import { openSearch } from "../support/search-session.ts";

/**
 * Runs a search on nodes that all stall at `fromSlot`. The network forms only if a node makes a block before that slot.
 */
async function searched(t: TestContext, fromSlot: number) {
  const written = scenario("stalling")
    .topologyWith((nodes) => {
      nodes.validators(3).activeSlotCoeff(0.2);
      for (const i of [0, 1, 2]) nodes.nodeConfigPatch(i, { misbehave: { kind: "stall", fromSlot } });
    })
    .exploreWith({ nodes: 3, faultCount: 0 })
    .build();
  const limits = { trials: 4, shard: { index: 1, count: 1 }, untilFailure: false, budgetMs: Infinity, shrinkMs: 0 };
  const search = new Exploration({ ...(await openSearch(t, written)), ...limits, seed: "1" });
  await search.search();
  return exploreResult(search);
}

test("a network that fails to form is a finding if the search's other networks do form", async (t) => {
  const { failures, firstError } = await searched(t, 12);
  const start = failures.find(({ expectation }) => expectation === "start");
  assert.deepEqual([start?.page, firstError], ["found/find-no-common-block-start.md", null]);
});

test("nodes that never form a network end the search with an error", async (t) => {
  const { verdict, verdicts, failures } = await searched(t, 0);
  assert.deepEqual([verdict, verdicts, failures], ["error", { error: 3 }, []]);
});

import assert from "node:assert/strict";
import test from "node:test";
import { METRIC_NAMES } from "../../../lib/nodes/embedded/kind.ts";
import { DASHBOARDS } from "../../../lib/tasks/observability/graphs.ts";
import real from "./recorded/metric-names.json" with { type: "json" };

const GRAPHS = Object.values(DASHBOARDS).flat();
const KNOWN: Readonly<Record<string, readonly string[]>> = {
  embedded: METRIC_NAMES,
  logos: real.logos,
  nomos: real.nomos,
};

test("each graph uses the name that its metric has on each kind of node", () => {
  const unknown = GRAPHS.flatMap(({ names }) => Object.entries(names)).filter(
    ([kind, name]) => !KNOWN[kind]?.some((known) => known === name || known === `${name}_sum`),
  );
  assert.deepEqual(unknown, []);
});

test("every metric of the embedded node has a graph, except one that means something else on real nodes", () => {
  const without = METRIC_NAMES.filter((name) => !GRAPHS.some(({ names }) => names.embedded === name));
  // This metric has no graph because real nodes add up all its values. For embedded nodes, mempool_transactions_pending
  // shows the same information.
  assert.deepEqual(without, ["tx_mempool_pending_items"]);
});

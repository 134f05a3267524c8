import { sumBy } from "../../core/statistics/sum.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { CallOptions } from "../../model/node/node-client.ts";
import type { RunContext } from "../../model/run-context.ts";
import { parseExposition, parseSelector } from "../../model/telemetry/parse-exposition.ts";

/** The polling interval is a second, or longer in large networks. Polling one node takes less than a millisecond. */
const INTERVAL_MS = 1_000;
const INTERVAL_PER_NODE_MS = 20;

/** Records the resource use of all running nodes at regular intervals, if the backend can measure it. */
export async function recordUsage(
  { cluster, clock, events, plan, signal }: RunContext,
  everyMs?: number,
): Promise<void> {
  if (!cluster.usage) return;
  while (!signal.aborted) {
    for (const { planned, start } of cluster.running()) {
      const usage = await cluster.usage(planned.name);
      // The node may have restarted during the measurement.
      const now = cluster.node(planned.name);
      if (usage && now.state === "running" && now.start === start)
        events.emit("node.usage", { node: planned.name, start, ...usage });
    }
    await clock.sleep(everyMs ?? interval(plan.topology.nodes.length), signal);
  }
}

/** Records these metrics of all running nodes at regular intervals. */
export function recordMetrics(ctx: RunContext, metrics: readonly string[]): Promise<void> {
  return poll(ctx, interval(ctx.plan.topology.nodes.length), async ({ client, planned }, options) => {
    const text = await client.metrics(options).catch(() => null);
    if (text !== null) ctx.events.emit("node.metrics", { node: planned.name, values: valuesOf(text, metrics) });
  });
}

/** Records the size of each running node's mempool twice a slot. */
export function recordMempools(ctx: RunContext): Promise<void> {
  return poll(ctx, ctx.plan.consensus.slotMs / 2, async ({ client, planned }, options) => {
    const mempool = await client.mempool({ ...options, watchMs: ctx.plan.consensus.slotMs / 2 }).catch(() => null);
    if (mempool) ctx.events.emit("node.mempool", { node: planned.name, pending: mempool.pendingItems });
  });
}

/** Polls all running nodes concurrently. `read` should ignore failed requests, because faults make nodes unreachable. */
async function poll(
  { cluster, clock, signal }: RunContext,
  intervalMs: number,
  read: (node: RunningNode, options: CallOptions) => Promise<void>,
): Promise<void> {
  while (!signal.aborted) {
    await Promise.all(cluster.running().map((node) => read(node, { signal, timeoutMs: intervalMs })));
    await clock.sleep(intervalMs, signal);
  }
}

function interval(nodes: number): number {
  return Math.max(INTERVAL_MS, INTERVAL_PER_NODE_MS * nodes);
}

/**
 * Sums each metric's samples that have the requested labels, and omits metrics that the node doesn't export. If no
 * sample has these labels the value is 0, because nodes only export a label's value once they have counted something
 * for it. A filter on a label that the metric lacks can never match, so that metric is omitted too.
 */
function valuesOf(text: string, metrics: readonly string[]): Record<string, number> {
  const samples = parseExposition(text);
  const values: Record<string, number> = {};
  for (const metric of metrics) {
    const wanted = parseSelector(metric);
    const named = samples.filter(({ name }) => name === wanted?.name);
    const own = named.filter(({ labels }) =>
      Object.entries(wanted?.labels ?? {}).every(([label, value]) => labels[label] === value),
    );
    const sum = sumBy(own, ({ value }) => value);
    const canMatch = named.some(({ labels }) => Object.keys(wanted?.labels ?? {}).every((label) => label in labels));
    if (canMatch && Number.isFinite(sum)) values[metric] = sum;
  }
  return values;
}

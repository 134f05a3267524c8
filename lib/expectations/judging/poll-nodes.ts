import { sumBy } from "../../core/statistics/sum.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { CallOptions } from "../../model/node/node-client.ts";
import type { RunContext } from "../../model/run-context.ts";
import { parseExposition, parseSelector } from "../../model/telemetry/parse-exposition.ts";
import { sampleIntervalMs } from "./node-figures.ts";

/** Records the resource use of all running nodes at regular intervals, if the backend can measure it. */
export async function recordUsage(ctx: RunContext, everyMs?: number): Promise<void> {
  const { cluster, clock, plan, signal } = ctx;
  while (cluster.usage && !signal.aborted) {
    await sampleUsage(ctx);
    await clock.sleep(everyMs ?? sampleIntervalMs(plan.topology.nodes.length), signal);
  }
}

export async function sampleUsage({ cluster, events }: RunContext): Promise<void> {
  for (const { planned, start } of cluster.running()) {
    const usage = await cluster.usage?.(planned.name);
    // The node may have restarted during the measurement.
    const now = cluster.node(planned.name);
    if (usage && now.state === "running" && now.start === start)
      events.emit("node.usage", { node: planned.name, start, ...usage });
  }
}

/** Records these metrics of all running nodes at regular intervals. */
export async function recordMetrics(ctx: RunContext, metrics: readonly string[]): Promise<void> {
  while (!ctx.signal.aborted) {
    await sampleMetrics(ctx, metrics);
    await ctx.clock.sleep(sampleIntervalMs(ctx.plan.topology.nodes.length), ctx.signal);
  }
}

export function sampleMetrics(ctx: RunContext, metrics: readonly string[]): Promise<void> {
  return askAll(ctx, sampleIntervalMs(ctx.plan.topology.nodes.length), async ({ client, planned }, options) => {
    const text = await client.metrics(options).catch(() => null);
    if (text !== null) ctx.events.emit("node.metrics", { node: planned.name, values: valuesOf(text, metrics) });
  });
}

/** Records the size of each running node's mempool twice a slot. */
export async function recordMempools(ctx: RunContext): Promise<void> {
  const watchMs = ctx.plan.consensus.slotMs / 2;
  while (!ctx.signal.aborted) {
    await askAll(ctx, watchMs, async ({ client, planned }, options) => {
      const mempool = await client.mempool({ ...options, watchMs }).catch(() => null);
      if (mempool) ctx.events.emit("node.mempool", { node: planned.name, pending: mempool.pendingItems });
    });
    await ctx.clock.sleep(watchMs, ctx.signal);
  }
}

/** Asks all running nodes concurrently. `read` should ignore failed requests, because faults make nodes unreachable. */
async function askAll(
  { cluster, signal }: RunContext,
  timeoutMs: number,
  read: (node: RunningNode, options: CallOptions) => Promise<void>,
): Promise<void> {
  await Promise.all(cluster.running().map((node) => read(node, { signal, timeoutMs })));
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

import { Bench } from "tinybench";
import { errorText } from "../../core/errors.ts";
import type { EventData } from "../../model/events/events.ts";
import type { CallOptions, NodeClient } from "../../model/node/node-client.ts";
import type { RunContext } from "../../model/run-context.ts";

/** The endpoints that can be benchmarked. Every node kind with a blockchain has them. */
export const ENDPOINTS = {
  info: (client, options) => client.info(options),
  headers: (client, options) => client.headers({}, options),
  block: (client, options, id) => client.outline(id, options),
  network: (client, options) => client.networkInfo(options),
  mempool: (client, options) => client.mempool(options),
} as const satisfies Readonly<
  Record<string, (client: NodeClient, options: CallOptions, block: string) => Promise<unknown>>
>;
export type Endpoint = keyof typeof ENDPOINTS;
export type Phase = EventData<"bench.measured">["phase"];

/** Each phase spreads its requests over this many rounds, so that they hit different points in a slot. */
export const ROUNDS = 10;

/** Measures one round of requests, one at a time. A failed request ends the round for that endpoint. */
export async function measureRound(
  ctx: RunContext,
  phase: Phase,
  asked: { readonly nodes: readonly string[]; readonly endpoints: readonly Endpoint[]; readonly samples: number },
): Promise<void> {
  const { clock, cluster, events, feed, signal } = ctx;
  for (const { client, planned } of cluster.running()) {
    const node = planned.name;
    if (!asked.nodes.includes(node)) continue;
    const block = feed.views().find((view) => view.node === node)?.tip ?? feed.head().id;
    // Use the run's clock, because time is virtual in a simulation.
    const bench = new Bench({
      now: () => clock.now(),
      time: 0,
      iterations: Math.ceil(asked.samples / ROUNDS),
      warmup: false,
      retainSamples: true,
    });
    for (const endpoint of new Set(asked.endpoints))
      bench.add(endpoint, async () => void (await ENDPOINTS[endpoint](client, { signal }, block)), { async: true });
    const tasks = await bench.run();
    signal.throwIfAborted();
    for (const { name: endpoint, result } of tasks) {
      const samplesMs =
        result.state === "completed" ? (result.latency.samples ?? []).map((ms) => Number(ms.toFixed(3))) : [];
      const failure = result.state === "errored" ? errorText(result.error) : null;
      events.emit("bench.measured", { node, endpoint, phase, samplesMs, failure });
    }
  }
}

import type { Clock } from "../core/clock.ts";
import { CodedError } from "../core/errors.ts";
import { pause } from "../core/wait.ts";
import { type Cluster, isLinked, type RunningNode } from "../model/backend/cluster.ts";
import type { EventSink } from "../model/events/events.ts";
import type { BoundNodes } from "../model/node/node-program.ts";

const LOOK_MS = 500;
/**
 * The polling interval on a fast clock while all nodes are connected and no fault changes. Requests slow that clock
 * down.
 */
const CALM_MS = 4_000;
const CALL_TIMEOUT_MS = 2_000;
/** The timeout for connecting two nodes. It is a little longer than the 5 s after which a node gives up a handshake. */
const DIAL_TIMEOUT_MS = 6_000;

/**
 * Reconnects neighbours after a partition, pause or restart, for nodes that don't do that themselves. It first waits
 * until both have dropped the old connection, because a node does its handshake only on a peer's first connection. Each
 * dial is recorded as a repair.
 */
export async function keepConnected(
  cluster: Cluster,
  { contactOf }: Pick<BoundNodes, "contactOf">,
  { clock, events, isFast }: { readonly clock: Clock; readonly events: EventSink; readonly isFast: boolean },
  signal: AbortSignal,
): Promise<void> {
  if (!contactOf) return;
  const dialling = new Map<string, Promise<unknown>>();
  const links = cluster
    .nodes()
    .flatMap(({ planned: { name: from, neighbours } }) =>
      neighbours
        .filter((to) => from < to)
        .map((to) => ({ from, to, key: `${from}>${to}`, there: contactOf(from, to), back: contactOf(to, from) })),
    );
  let calmUntil = 0;
  let lastFaults = "";
  while (!signal.aborted) {
    // On a fast clock, poll at the same moments as the block feed, so that this process wakes only once for both.
    await pause(clock, isFast ? LOOK_MS - (clock.now() % LOOK_MS) : LOOK_MS, signal);
    const faults = JSON.stringify([
      cluster.running().map(({ planned, start }) => [planned.name, start]),
      cluster.links?.(),
    ]);
    if (faults === lastFaults && clock.now() < calmUntil) continue;
    lastFaults = faults;
    if (isFast) calmUntil = clock.now() + CALM_MS;
    const peers = await peersOf(cluster.running(), signal);
    const cuts = new Set(cluster.links?.().flatMap(({ from, to, loss }) => (loss === 1 ? [`${from}>${to}`] : [])));
    for (const { from, to, key, there, back } of links) {
      const node = cluster.node(from);
      const isCut = cuts.has(key) || cuts.has(`${to}>${from}`);
      if (node.state === "stopped" || cluster.node(to).state === "stopped" || isCut || !isLinked(cluster, from, to))
        continue;
      const knows = [peers.get(from)?.has(there.id), peers.get(to)?.has(back.id)];
      if (!knows.every(Boolean)) calmUntil = 0;
      if (!knows.every((known) => known === false) || dialling.has(key)) continue;
      events.emit("peer.redialled", { node: from, peer: to });
      const dialled = orNothing(node.client.dial?.(there.address, { timeoutMs: DIAL_TIMEOUT_MS, signal }), signal);
      dialling.set(
        key,
        dialled.finally(() => dialling.delete(key)),
      );
    }
  }
  await Promise.all(dialling.values());
}

/** Returns the ids of the peers of each node that answers. */
async function peersOf(nodes: readonly RunningNode[], signal: AbortSignal): Promise<Map<string, ReadonlySet<string>>> {
  const answers = nodes.map(async ({ planned, client }) => {
    const ids = await orNothing(client.peerIds?.({ timeoutMs: CALL_TIMEOUT_MS, watchMs: LOOK_MS / 2, signal }), signal);
    return ids ? [[planned.name, new Set(ids)] as const] : [];
  });
  return new Map((await Promise.all(answers)).flat());
}

/**
 * Ignore a node that doesn't answer, because it may be starting, paused or exiting. The next poll tries again, and
 * other checks report a node that is stuck.
 */
async function orNothing<T>(call: Promise<T> | undefined, signal: AbortSignal): Promise<T | undefined> {
  try {
    return await call;
  } catch (thrown) {
    if (thrown instanceof CodedError || signal.aborted) return undefined;
    throw thrown;
  }
}

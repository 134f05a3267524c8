import type { Clock } from "../core/clock.ts";
import { CodedError } from "../core/errors.ts";
import { pause } from "../core/wait.ts";
import { type Cluster, isLinked, type RunningNode } from "../model/backend/cluster.ts";
import type { EventSink } from "../model/events/events.ts";
import type { BoundNodes } from "../model/node/node-program.ts";

const LOOK_MS = 500;
const CALL_TIMEOUT_MS = 2_000;
/** A node gives up a handshake after 5 s. */
const DIAL_TIMEOUT_MS = 6_000;

/**
 * Reconnects neighbours after a partition, pause or restart, for nodes that don't do that themselves. It first waits
 * until both have dropped the old connection, because a node does its handshake only on a peer's first connection. Each
 * dial is recorded as a repair.
 */
export async function keepConnected(
  cluster: Cluster,
  { contactOf }: Pick<BoundNodes, "contactOf">,
  { clock, events }: { readonly clock: Clock; readonly events: EventSink },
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
  while (!signal.aborted) {
    await pause(clock, LOOK_MS, signal);
    const peers = await peersOf(cluster.running(), signal);
    const cuts = new Set(cluster.links?.().flatMap(({ from, to, loss }) => (loss === 1 ? [`${from}>${to}`] : [])));
    for (const { from, to, key, there, back } of links) {
      const node = cluster.node(from);
      const isLost = peers.get(from)?.has(there.id) === false && peers.get(to)?.has(back.id) === false;
      const isCut = cuts.has(key) || cuts.has(`${to}>${from}`);
      if (!isLost || !isLinked(cluster, from, to) || isCut || dialling.has(key) || node.state === "stopped") continue;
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

/** A node may be starting, paused or ending. The next look tries again, and other checks report a node that is stuck. */
async function orNothing<T>(call: Promise<T> | undefined, signal: AbortSignal): Promise<T | undefined> {
  try {
    return await call;
  } catch (thrown) {
    if (thrown instanceof CodedError || signal.aborted) return undefined;
    throw thrown;
  }
}

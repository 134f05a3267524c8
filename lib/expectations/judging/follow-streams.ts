import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { AppliedBlock, TxHash } from "../../model/chain/types.ts";
import type { BlockFeed } from "../../model/feed.ts";
import type { RunContext } from "../../model/run-context.ts";

/** The interval for polling whether a stream can be opened, or has caught up. */
export const LOOK_MS = 250;
/** A stream that broke while its node ran on is opened again after this time. */
const REOPEN_MS = 5_000;
/**
 * A stream is closed after this many lines with a repeated or unknown block, because each line is stored as an event.
 */
export const MOST_ODD_LINES = 1_000;
/** The run disconnects from a stream of new blocks after this many transactions, so that load tests aren't slowed. */
export const MOST_STREAMED_TRANSACTIONS = 5_000;

/** Reads a stream until its connection ends. It returns `left` if the stream shouldn't be opened again. */
type Reader = (node: RunningNode) => Promise<"ended" | "left">;

/** Reads a stream of a node until the signal aborts, and opens it again after each restart. */
export async function follow({ clock, cluster, feed, signal }: RunContext, name: string, read: Reader): Promise<void> {
  while (!signal.aborted) {
    const node = cluster.node(name);
    if (node.state === "running") {
      // Skip a node that is watched from inside its pod. That avoids traffic through the cluster's API server, which a
      // stream would bring back.
      if (node.client.transport.changed) return;
      if (feed.views().some((view) => view.node === name && view.start === node.start)) {
        if ((await read(node)) === "left") return;
        const isSame = () =>
          cluster.running().some(({ planned, start }) => planned.name === name && start === node.start);
        for (let ms = 0; ms < REOPEN_MS && !signal.aborted && isSame(); ms += LOOK_MS)
          await pause(clock, LOOK_MS, signal);
      }
    }
    await pause(clock, LOOK_MS, signal);
  }
}

/** The runs whose streams are being recorded. Several checks may ask for them. */
const recording = new WeakSet<BlockFeed>();

/**
 * Records when each node applies each block. That costs an event for each node and block, so only a run with a limit
 * that depends on these times does it.
 */
export async function recordApplied(ctx: RunContext): Promise<void> {
  if (recording.has(ctx.feed)) return;
  recording.add(ctx.feed);
  await Promise.all(ctx.cluster.nodes().map(({ planned }) => follow(ctx, planned.name, (node) => read(ctx, node))));
}

type Opener = (signal: AbortSignal) => Promise<AsyncIterable<AppliedBlock & { readonly txs?: readonly TxHash[] }>>;

async function read({ events, feed, plan, signal }: RunContext, { client, planned }: RunningNode) {
  const open: Opener | undefined = client.newBlocks ?? client.appliedBlocks;
  if (!open) return "left";
  const closing = new AbortController();
  let [lines, transactions] = [0, 0];
  try {
    for await (const line of await open(AbortSignal.any([signal, closing.signal]))) {
      events.emit("block.applied", { node: planned.name, block: line.block, parent: line.parent, tip: line.tip });
      transactions += line.txs?.length ?? 0;
      const mostLines = MOST_ODD_LINES + plan.topology.nodes.length * feed.head().height;
      if (++lines > mostLines || transactions > MOST_STREAMED_TRANSACTIONS) return "left";
    }
  } catch {
    // Ignore the error: polls still show the blocks that a stream has missed, and their times then get wider bounds.
  } finally {
    closing.abort();
  }
  return "ended";
}

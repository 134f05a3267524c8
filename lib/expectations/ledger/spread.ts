/**
 * Finds the transactions that steps sent and that are stuck in a mempool at the end. Traffic workloads trace their own
 * transactions.
 */

import { CodedError } from "../../core/errors.ts";
import { isLinked, type RunningNode } from "../../model/backend/cluster.ts";
import type { TxHash } from "../../model/chain/types.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { ChainLedger } from "../../model/node/chain-ledger.ts";
import type { RunContext } from "../../model/run-context.ts";

const TIMEOUT_MS = 2_000;
/** Limits on the nodes to ask, and on the transactions and neighbours to check for each node. */
const MOST = { nodes: 8, txs: 4, peers: 3 };

interface Stuck {
  readonly node: string;
  readonly peer: string;
  readonly tx: TxHash;
}

/** Records each node whose pending transaction doesn't reach a neighbour, although no fault explains that. */
export async function lookForStuck(
  ctx: RunContext,
  ledger: ChainLedger,
  nodes: readonly RunningNode[],
  signal: AbortSignal,
): Promise<void> {
  const { clock, events, nodeKind, plan, recorded = [] } = ctx;
  const rules = nodeKind.chain?.mempool;
  if (!rules || recorded.some(({ type }) => type === "mempool.rules")) return;
  // Ask the most often restarted nodes first, because a restart is the likeliest cause of a stuck transaction.
  const asked = nodes.toSorted((a, b) => b.start - a.start).slice(0, MOST.nodes);
  const look = async () => (await Promise.all(asked.map((node) => stuckOn(ctx, ledger, node, nodes, signal)))).flat();
  const since = clock.now();
  const isCalm = () => new Timeline({ events: recorded, plan }).isCalmSince(since);
  const first = isCalm() ? await look() : [];
  if (first.length === 0) return;
  await clock.sleep(rules.spreadMs, signal);
  const still = (await look()).filter((one) =>
    first.some(({ node, peer, tx }) => node === one.node && peer === one.peer && tx === one.tx),
  );
  for (const [stuck] of isCalm() ? Map.groupBy(still, ({ node }) => node).values() : []) {
    if (stuck) events.emit("ledger.stuck", { ...stuck, ms: rules.spreadMs });
  }
}

async function stuckOn(
  { cluster, recorded = [] }: RunContext,
  ledger: ChainLedger,
  node: RunningNode,
  nodes: readonly RunningNode[],
  signal: AbortSignal,
): Promise<Stuck[]> {
  const options = { signal, timeoutMs: TIMEOUT_MS };
  const { name, neighbours } = node.planned;
  const peers = nodes.filter(
    ({ planned }) => neighbours.includes(planned.name) && isLinked(cluster, name, planned.name),
  );
  try {
    const listed = (peers.length > 0 && (await ledger.readerOf(node).pending?.(options))) || [];
    if (listed.length === 0) return [];
    // Skip transactions that are in some block: nodes remove those from their mempools, and no longer pass them on.
    const inBlocks = new Set(recorded.flatMap((event) => (event.type === "block.seen" ? event.txs : [])));
    // A leader drops an invalid transaction, but the other nodes keep it until they lead.
    const wrong = new Set(
      recorded.flatMap((event) => (event.type === "operation.made" && event.role === "wrong" ? event.tx : [])),
    );
    const txs = listed.filter((tx) => !inBlocks.has(tx) && !wrong.has(tx)).slice(0, MOST.txs);
    const found: Stuck[] = [];
    for (const { client, planned } of txs.length > 0 ? peers.slice(0, MOST.peers) : []) {
      const statuses = await client.txStatus(txs, options);
      const unknown = txs.filter((_, index) => statuses[index]?.type === "unknown");
      found.push(...unknown.map((tx) => ({ node: name, peer: planned.name, tx })));
    }
    return found;
  } catch (thrown) {
    // Ignore a node that doesn't answer, because the final audit has already reported it.
    if (thrown instanceof CodedError && !signal.aborted) return [];
    throw thrown;
  }
}

import { CodedError } from "../../core/errors.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { TxHash } from "../../model/chain/types.ts";
import { tracedFromMs } from "../../model/evidence/folds/traces.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Offered } from "./scheduled.ts";
import type { WorkloadStage } from "./stage.ts";

/**
 * The run asks the nodes about at most this many pending transactions at a time, so that these requests don't add to an
 * overload.
 */
const MOST_TRANSACTIONS = 64;
const MOST_NODES = 12;
/** In a larger network, this many neighbours of a transaction's node are asked. */
const WITNESSES = 3;
const CALL_TIMEOUT_MS = 2_000;

/** A transaction outside the canonical chain. */
interface Pending extends Offered {
  readonly tx: TxHash | undefined;
}

/** Records the rules of the nodes' mempools. The checks need these rules to tell which losses are allowed. */
export function recordMempoolRules({ events, nodeKind }: RunContext): void {
  if (nodeKind.chain?.mempool) events.emit("mempool.rules", nodeKind.chain.mempool);
}

/**
 * Finds out which nodes have the transactions that a block left out. Call it before they are resent, because a resend
 * hides their loss. A healthy network has hardly any such transactions.
 * @param pending the oldest first
 */
export function traceWaiting({ ctx, tasks }: WorkloadStage, pending: readonly Pending[]): void {
  if (!ctx.nodeKind.chain?.mempool) return;
  const before = ctx.clock.now() - tracedFromMs(ctx.plan.consensus.slotMs);
  const waiting = pending.flatMap(({ tx, node, acceptedAt = Number.POSITIVE_INFINITY }) =>
    tx !== undefined && node !== undefined && acceptedAt <= before ? [{ tx, node }] : [],
  );
  if (waiting.length === 0) return;
  const chosen = waiting.slice(0, MOST_TRANSACTIONS);
  const nodes = nodesToAsk(
    ctx,
    chosen.map(({ node }) => node),
  );
  tasks.add(
    trace(
      ctx,
      chosen.map(({ tx }) => tx),
      nodes,
      waiting.length,
    ),
  );
}

function nodesToAsk({ cluster }: RunContext, takers: readonly string[]): readonly RunningNode[] {
  const running = cluster.running();
  if (running.length <= MOST_NODES) return running;
  const near = takers.flatMap((name) => [name, ...cluster.node(name).planned.neighbours.slice(0, WITNESSES)]);
  const names = new Set([...new Set(near)].slice(0, MOST_NODES));
  return running.filter(({ planned }) => names.has(planned.name));
}

async function trace(ctx: RunContext, txs: readonly TxHash[], nodes: readonly RunningNode[], waiting: number) {
  const { clock, events, signal } = ctx;
  const askedAt = clock.now();
  const answers = await Promise.all(
    nodes.map(({ client }) =>
      client.txStatus(txs, { timeoutMs: CALL_TIMEOUT_MS, signal }).catch((thrown: unknown) => {
        signal.throwIfAborted();
        // Faults make nodes unreachable, and a node that doesn't answer gives no evidence.
        if (thrown instanceof CodedError) return [];
        throw thrown;
      }),
    ),
  );
  for (const [i, tx] of txs.entries()) {
    const saying = (...types: readonly (string | undefined)[]) =>
      nodes.filter((_, n) => types.includes(answers[n]?.[i]?.type)).map(({ planned }) => planned.name);
    // A node proposes no transaction that it only retains.
    const unknown = saying("unknown", "retained");
    events.emit("tx.traced", { tx, askedAt, waiting, pending: saying("pending"), unknown });
  }
}

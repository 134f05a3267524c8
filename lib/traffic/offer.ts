import type { SignedTx } from "../chain/types.ts";
import { CodedError } from "../core/errors.ts";
import type { Random } from "../core/random.ts";
import type { Cluster, RunningNode } from "../model/cluster.ts";
import type { RunContext } from "../model/run-context.ts";

/** A transaction counts as refused once every running node has been tried this many times. */
const ROUNDS = 5;
/** How long to wait for a node's response before trying the next node. */
const CALL_TIMEOUT_MS = 2_000;

type Network = Pick<RunContext, "clock" | "cluster" | "plan">;

/** The reason why a node didn't accept a transaction. Network errors and timeouts count as refusals. */
export interface Refusal {
  readonly refused: string;
  /** Set if the request failed before the node answered. */
  readonly isUnanswered?: true;
}

/** The delivery state of a transaction that may have to be resent. */
export interface Offered {
  /** True while the transaction is being offered to nodes. */
  offering: boolean;
  /** Height of the canonical chain when the transaction was last offered. */
  offeredAt: number;
  /** The last node that accepted the transaction; undefined if none has. */
  node: string | undefined;
}

interface Offer {
  /** The node to try last, because it accepted the transaction before and lost it. */
  readonly avoid?: string | undefined;
  /** Called before each attempt. */
  submitting(node: string): void;
  /** Called for each refusal. `final` is true if no other node will be tried. */
  refused(node: string, reason: string, final: boolean): void;
}

/**
 * Tries the running nodes in random order until one accepts: up to five rounds, a quarter of a slot apart.
 * @returns the node that accepted, with its response; null if none did
 */
export async function offerToNodes<Accepted extends object>(
  { clock, cluster, plan }: Network,
  random: Random,
  offer: Offer,
  signal: AbortSignal,
  submit: (node: RunningNode) => Promise<Accepted | Refusal>,
): Promise<{ readonly node: string; readonly answer: Accepted } | null> {
  for (let round = 1; round <= ROUNDS; round++) {
    const nodes = inRandomOrder(cluster, random, offer.avoid);
    for (let i = 0; i < nodes.length; i++) {
      const node = nodes[i] as RunningNode;
      const { name } = node.planned;
      offer.submitting(name);
      const answer = await submit(node);
      if (!("refused" in answer)) return { node: name, answer };
      offer.refused(name, answer.refused, round === ROUNDS && i === nodes.length - 1);
    }
    if (round < ROUNDS) await clock.sleep(plan.consensus.slotMs / 4, signal);
  }
  return null;
}

function inRandomOrder(cluster: Cluster, random: Random, avoid: string | undefined): readonly RunningNode[] {
  const nodes = random.shuffle(cluster.running());
  const at = avoid === undefined ? -1 : nodes.findIndex(({ planned }) => planned.name === avoid);
  if (at >= 0) nodes.push(...nodes.splice(at, 1));
  return nodes;
}

/** Offers a signed transaction with {@link offerToNodes}. A node that already has it counts as accepting it. */
export function offerTx(ctx: Network, random: Random, offer: Offer & { readonly tx: SignedTx }, signal: AbortSignal) {
  return offerToNodes(ctx, random, offer, signal, (node) => submitTo(node, offer.tx, signal));
}

export async function submitTo(
  node: RunningNode,
  tx: SignedTx,
  signal: AbortSignal,
): Promise<{ readonly duplicate: boolean } | Refusal> {
  try {
    const answer = await node.client.submit(tx, { timeoutMs: CALL_TIMEOUT_MS, signal });
    return answer.accepted ? { duplicate: answer.duplicate } : { refused: `${answer.status}: ${answer.reason}` };
  } catch (thrown) {
    return { refused: requestError(thrown, signal), isUnanswered: true };
  }
}

/** Describes the error of a failed request. Rethrows aborts and unexpected errors. */
export function requestError(thrown: unknown, signal: AbortSignal): string {
  signal.throwIfAborted();
  if (!(thrown instanceof CodedError)) throw thrown;
  return `${thrown.code}: ${thrown.message}`;
}

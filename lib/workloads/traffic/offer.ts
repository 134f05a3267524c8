import { CodedError } from "../../core/errors.ts";
import type { Random } from "../../core/random.ts";
import type { Cluster, RunningNode } from "../../model/backend/cluster.ts";
import type { SignedTx } from "../../model/chain/types.ts";
import type { RunContext } from "../../model/run-context.ts";

/** A transaction counts as refused after this many rounds. */
const ROUNDS = 5;
/** Asking every node of a large network would multiply an overload. */
const NODES_PER_ROUND = 3;
/** How long to wait for a node's response before trying the next node. */
const CALL_TIMEOUT_MS = 2_000;

type Network = Pick<RunContext, "clock" | "cluster" | "plan">;

/** The reason why a node didn't accept a transaction. Network errors and timeouts count as refusals. */
export interface Refusal {
  readonly refused: string;
  /** Set if the request failed before the node answered. */
  readonly isUnanswered?: true;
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
 * Tries running nodes in random order until one accepts: up to five rounds of three, a quarter of a slot apart.
 * @returns the node that accepted, with its response; null if none did
 */
export async function offerToNodes<Accepted extends object>(
  { clock, cluster, plan }: Network,
  random: Random,
  offer: Offer,
  signal: AbortSignal,
  submit: (node: RunningNode) => Promise<Accepted | Refusal>,
): Promise<{ readonly node: string; readonly answer: Accepted } | null> {
  const refusers: string[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    const nodes = nextFew(inRandomOrder(cluster, random, offer.avoid), refusers);
    for (let i = 0; i < nodes.length; i++) {
      const node = nodes[i] as RunningNode;
      const { name } = node.planned;
      offer.submitting(name);
      const answer = await submit(node);
      if (!("refused" in answer)) return { node: name, answer };
      refusers.push(name);
      offer.refused(name, answer.refused, round === ROUNDS && i === nodes.length - 1);
    }
    if (round < ROUNDS) await clock.sleep(plan.consensus.slotMs / 4, signal);
  }
  return null;
}

/** Prefers the nodes that have refused least often, so that a few bad nodes can't use up all rounds. */
function nextFew(nodes: readonly RunningNode[], refusers: readonly string[]): readonly RunningNode[] {
  if (nodes.length <= NODES_PER_ROUND) return nodes;
  const refusals = ({ planned }: RunningNode) => refusers.filter((name) => name === planned.name).length;
  return (refusers.length === 0 ? nodes : nodes.toSorted((a, b) => refusals(a) - refusals(b))).slice(
    0,
    NODES_PER_ROUND,
  );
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

/**
 * Returns one node for each other program in the run, among the nodes that have the same tip as this one. If a request
 * has no single correct outcome, the caller can then send it to every program and compare the answers.
 */
export function counterpartsOf({ cluster, feed }: RunContext, { planned }: RunningNode): RunningNode[] {
  const others = cluster.running().filter((node) => node.planned.program !== planned.program);
  const tipOf = (name: string) => feed.views().find(({ node, silence }) => node === name && silence === undefined)?.tip;
  const level = others.filter((node) => tipOf(node.planned.name) === tipOf(planned.name));
  return [...new Map(level.map((node) => [node.planned.program, node])).values()];
}

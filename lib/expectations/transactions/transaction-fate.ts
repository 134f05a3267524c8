import { getOrMake } from "../../core/get-or-make.ts";
import { binomialAtLeast } from "../../core/statistics/binomial.ts";
import { MAX_BLOCK_TXS } from "../../model/chain/encoding.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { type ChainEvidence, foldChain, type SeenEvent } from "../../model/evidence/folds/chain.ts";
import { foldStakeAlive } from "../../model/evidence/folds/reach.ts";
import type { TxLife } from "../../model/evidence/folds/transactions.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { smallestPassing } from "../../model/evidence/judgement/bisect.ts";
import type { Span } from "../../model/evidence/span.ts";
import { atTime, counted, names } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { countFilling, isEraBetween } from "../../model/node/chain-definition.ts";
import { percentOf, percentText } from "../judging/judgements.ts";
import { casesToProve } from "../judging/limits.ts";

export function txName({ tx, workload, n }: TxLife): string {
  return `transaction ${tx} (${workload} ${n})`;
}

/**
 * Explains why an accepted transaction is not in the chain at the end of the settle stage, as far as the events show.
 * @param ends all node exits before the window closed
 */
export function explainLoss(life: TxLife, ends: readonly EventOf<"node.ended">[], chain: ChainEvidence): string {
  const nodes = life.acceptances.map(({ node }) => node);
  const acceptedAt = life.acceptances[0]?.t ?? life.intended;
  const accepted = `${txName(life)} was accepted by ${names(nodes)} ${atTime(acceptedAt)}`;
  if (life.orphanedIn.length > 0) {
    const blocks = life.orphanedIn.map((id) => `${id} at height ${chain.blocks.get(id)?.height}`);
    return `${accepted} and included in ${names(blocks)}, which left the chain; no later block has it`;
  }
  const lostBy = life.acceptances.flatMap(({ node, t }) => ends.find((end) => end.node === node && end.t >= t) ?? []);
  if (lostBy.length === life.acceptances.length) {
    const when = lostBy.map(({ node, t }) => `${node} ended ${atTime(t)}`);
    return `${accepted} and lost from memory: ${names(when)} before any block had it`;
  }
  const since = chain.canonical.filter(({ t }) => t > acceptedAt).length;
  return `${accepted} but is still in no block, ${counted(since, "block")} later`;
}

/** Explains why no node accepted a transaction. */
export function explainRefusal(life: TxLife): string {
  const answers = [...Map.groupBy(life.refusals, ({ reason }) => reason)].map(
    ([reason, refusals]) => `${names(refusals.map(({ node }) => node))}: ${reason}`,
  );
  if (answers.length === 0) answers.push(`${names(life.askedOf)} gave no answer`);
  return `${txName(life)} was never accepted; ${answers.join("; ")}`;
}

/** Maximum probability of blaming a node whose true drop rate is within the limit. */
export const FALSE_ALARM = 1e-6;

/** A node that seems to have dropped transactions that it had accepted. */
interface Dropper {
  readonly node: string;
  /** True if it dropped significantly more than is allowed. */
  readonly isProven: boolean;
  /** Set if it dropped more than is allowed, but that may be chance. Says what would decide. */
  readonly doubt: string | undefined;
  readonly summary: string;
  /** One finding for each dropped transaction. */
  readonly findings: readonly string[];
  /**
   * For each dropped transaction, the period from its acceptance until the next acceptance or the end of the window.
   */
  readonly spans: readonly Span[];
}

/**
 * Finds nodes that accepted transactions and dropped them. A transaction is due when the node makes a block with room
 * for it and no block contains it yet.
 *
 * A due transaction counts as dropped only if two observations confirm it: the node's block doesn't contain it, and
 * later another node accepts it as new, or no block ever contains it. No fault may have affected either node in that
 * time, and no other block may contain the transaction.
 */
export function droppersOf(
  evidence: Evidence,
  window: Window,
  accepted: readonly TxLife[],
  maxPercent: number,
  falseAlarm = FALSE_ALARM,
): readonly Dropper[] {
  const chain = foldChain(evidence.events, window.closedSeq);
  const led = Map.groupBy(
    [...chain.blocks.values()]
      .filter(({ txs, slot }) => txs.length < Math.min(MAX_BLOCK_TXS / 2, countFilling(evidence.plan, slot)))
      .toSorted((a, b) => a.slot - b.slot || a.t - b.t),
    ({ leader }) => leader,
  );
  const { isUndisturbed } = foldStakeAlive(evidence, window);
  const isOnOtherBranch = otherBranchFinder(chain);
  const rises = findPriceRises(evidence.events, chain);
  const due = new Map<string, number>();
  const dropped = new Map<string, (Span & { readonly text: string })[]>();
  for (const life of accepted) {
    for (const [i, { node, t, duplicate }] of life.acceptances.entries()) {
      // Skip the current slot: its block may have been made before the transaction arrived.
      const from = (t - window.chainStart) / window.slotMs;
      const block = firstAfter(led.get(node) ?? [], from);
      const again = life.acceptances[i + 1];
      const until = again?.t ?? window.closedAt;
      if (duplicate || !block || block.t >= until || (life.block && life.block.slot < block.slot)) continue;
      const signedAt = Math.min(from, chain.blocks.get(block.parent)?.slot ?? from);
      if (isEraBetween(evidence.plan, signedAt, block.slot)) continue;
      // A higher price can make the fee of an earlier transaction too low.
      if (rises.some((rise) => (life.startedAt ?? t) <= rise.t && rise.slot <= block.slot)) continue;
      due.set(node, (due.get(node) ?? 0) + 1);
      const lost = again ? !again.duplicate && again.node !== node : life.block === null;
      if (!lost || block.txs.includes(life.tx ?? "") || !isUndisturbed(node, t, until)) continue;
      // A second node's acceptance proves nothing if that node was down or cut off, because gossip couldn't have
      // reached it.
      if (again && !isUndisturbed(again.node, t, until)) continue;
      // The transaction may follow a message or spend a note that the leader's branch lacks.
      if (isOnOtherBranch(block, life.acceptances[0]?.t ?? t)) continue;
      // Another block included the transaction, so the node did forward it.
      if (life.orphanedIn.some((id) => (chain.blocks.get(id)?.t ?? until) < until)) continue;
      getOrMake(dropped, node, () => []).push({
        from: t,
        to: until,
        text: explainDrop(life, node, block, again?.node),
      });
    }
  }
  return [...dropped].map(([node, spans]) => {
    const findings = spans.map(({ text }) => text);
    const all = due.get(node) ?? 0;
    const [share, limit] = [findings.length / all, maxPercent / 100];
    const isProven = binomialAtLeast(all, limit, findings.length) <= falseAlarm;
    const part = percentText(percentOf(findings.length, all));
    const summary = `${node} dropped ${findings.length} of ${all} transactions that it had accepted and should have included in its blocks (${part}, at most ${maxPercent} % allowed)`;
    const doubt = `${summary}; about ${casesToProve(share, limit, falseAlarm)} such transactions would tell that from chance`;
    return { node, isProven, doubt: !isProven && share > limit ? doubt : undefined, summary, findings, spans };
  });
}

/** Returns the blocks that have a higher gas price than the block before them whose prices are known. */
function findPriceRises(events: readonly RunEvent[], { blocks }: ChainEvidence) {
  const prices = new Map(events.flatMap((one) => (one.type === "block.priced" ? [[one.block, one] as const] : [])));
  const priced = [...blocks]
    .flatMap(([id, { slot, t }]) => {
      const own = prices.get(id);
      return own ? { ...own, slot, t } : [];
    })
    .sort((a, b) => a.slot - b.slot);
  return priced.filter(({ storage, execution }, i) => {
    const before = priced[i - 1];
    return before !== undefined && (storage > before.storage || execution > before.execution);
  });
}

/** Returns a function that tells whether a block's branch lacks the highest block that the run had seen by a time. */
function otherBranchFinder({ blocks }: ChainEvidence): (block: SeenEvent, t: number) => boolean {
  const heads: SeenEvent[] = [];
  for (const block of blocks.values()) {
    const head = heads.at(-1);
    if (!head || block.height > head.height || (block.height === head.height && block.block < head.block))
      heads.push(block);
  }
  return (block, t) => {
    const head = heads[smallestPassing((n) => (heads[n - 1]?.t ?? Number.POSITIVE_INFINITY) > t) - 2];
    let at: SeenEvent | undefined = block;
    while (head && at && at.height > head.height) at = blocks.get(at.parent);
    return head !== undefined && at !== undefined && at.block !== head.block;
  };
}

/** Returns the first block of a later slot. `blocks` must be sorted by slot. */
function firstAfter(blocks: readonly SeenEvent[], slot: number): SeenEvent | undefined {
  const position = smallestPassing((n) => (blocks[n - 1]?.slot ?? Number.POSITIVE_INFINITY) > slot);
  return blocks[position - 1];
}

/** @param nextNode the node that later accepted the transaction as new, if any */
function explainDrop(life: TxLife, node: string, block: SeenEvent, nextNode: string | undefined): string {
  const at = life.acceptances.find((one) => one.node === node)?.t ?? life.intended;
  const after = nextNode === undefined ? "no other node ever accepted it" : `it was new to ${nextNode} afterwards`;
  return `${txName(life)} was accepted by ${node} ${atTime(at)} and is not in its block ${block.block} of slot ${block.slot}; ${after}`;
}

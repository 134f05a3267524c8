/** Checks from a node's own blocks that it returns the transactions of an abandoned branch to its mempool. */

import { sumBy } from "../../core/statistics/sum.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { SeenEvent } from "../../model/evidence/folds/chain.ts";
import { foldProposals } from "../../model/evidence/folds/leaders.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import { blockLimitsAt, epochSlots } from "../../model/node/chain-definition.ts";
import type { Violation } from "../../model/verdict.ts";
import { ROOMY } from "../judging/resends.ts";
import { breach, type Facts, isOnlineAt, moves, short } from "./facts.ts";

/** A node returns the transactions to its mempool within this time after it changes its tip, in ms. */
const RETURN_MS = 500;
/** The run's view of a node can be this old, in ms. */
const STALE_MS = 2_000;

/** A leader's next block must contain the transactions of its abandoned blocks, minus as many as it logs as removed. */
export function* abandonedTransactionsReturn(facts: Facts): Iterable<Violation> {
  if (!facts.protocol.isPlanned) return;
  const proposals = foldProposals(facts.events);
  for (const life of facts.lives.filter(({ isAltered }) => !isAltered)) {
    const own = proposals.get(life.node);
    // A mempool can't store anything on a full disk.
    if (!own || facts.all("node.disk").some(({ node }) => node === life.node)) continue;
    for (const [before, after] of moves(life)) {
      const ofBranch = onlyBelow(facts, before.tip, after.tip);
      if (ofBranch.length === 0 || !isOnlineAt(life, before)) continue;
      const next = own.find(({ at }) => at >= after.t + RETURN_MS && at < (life.ended?.t ?? Infinity));
      const made = next && facts.blocks.get(next.block);
      if (!made || !hadRoom(facts, made)) continue;
      const abandoned = ofBranch.filter((tx) => !mayBeOfEarlierEra(facts, tx, made));
      const since = own.filter(({ at, block }) => block !== before.tip && at >= before.t - STALE_MS && at <= next.at);
      // The log gives only the number of removed transactions, so any of the abandoned ones may be among them.
      const removed = sumBy(since, ({ evicted = Infinity }) => evicted);
      if (abandoned.length <= removed) continue;
      // Skip this case if the node switched branches again just before its block, because the transactions may not have
      // been back in its mempool yet.
      const settled = life.views.findLast(({ t }) => t <= next.at - RETURN_MS) ?? after;
      if (onlyBelow(facts, settled.tip, made.block).length > 0) continue;
      facts.tally();
      const lost = onlyBelow(facts, before.tip, made.block).filter((tx) => abandoned.includes(tx));
      if (lost.length <= removed) continue;
      const did = `left a branch ${atTime(after.t)}, but its next block ${short(made.block)} lacks ${counted(lost.length, "transaction")} that only that branch had, such as ${lost[0]}${removed > 0 ? `, and it has removed only ${removed}` : ""}`;
      const found = breach("abandoned-transaction-lost", { node: life.node, t: next.at }, did, { block: made.block });
      yield { ...found, lateSinceMs: after.t };
    }
  }
}

/**
 * Returns true if a transaction may have been signed before the era of a block. Such a transaction soon becomes invalid,
 * because it names the fork of its era.
 */
function mayBeOfEarlierEra({ plan, blocks }: Facts, tx: string, { slot }: SeenEvent): boolean {
  const firstSlot = plan.chain?.eras?.map(({ epoch }) => epoch * epochSlots(plan)).findLast((first) => first <= slot);
  if (firstSlot === undefined) return false;
  return [...blocks.values()].some(
    ({ txs, parent }) => txs.includes(tx) && (blocks.get(parent)?.slot ?? 0) < firstSlot,
  );
}

/** Returns true if a block is known to have had room for more transactions. */
export function hadRoom(facts: Facts, { block, slot, txs }: SeenEvent): boolean {
  const bytes = facts.all("block.used").find((used) => used.block === block)?.bytes ?? Infinity;
  const limits = blockLimitsAt(facts.plan, slot);
  const mostTxs = Math.min(ROOMY.txs, limits.txs);
  // Half of an era's limit leaves room for any transaction that is as large as those which the block has.
  const mostBytes = Math.min(ROOMY.bytes, limits.bytes / 2);
  return txs.length === 0 || (txs.length < mostTxs && bytes < mostBytes);
}

/** Returns the transactions in the chain of `tip` that aren't in that of `otherTip`; none if a block is unknown. */
function onlyBelow({ blocks }: Facts, tip: HeaderId, otherTip: HeaderId): string[] {
  const ours = { id: tip, txs: new Set<string>() };
  const theirs = { id: otherTip, txs: new Set<string>() };
  const height = ({ id }: typeof ours) => blocks.get(id)?.height ?? 0;
  while (ours.id !== theirs.id) {
    const higher = height(ours) >= height(theirs) ? ours : theirs;
    const block = blocks.get(higher.id);
    if (!block) return [];
    for (const tx of block.txs) higher.txs.add(tx);
    higher.id = block.parent;
  }
  return [...ours.txs].filter((tx) => !theirs.txs.has(tx));
}

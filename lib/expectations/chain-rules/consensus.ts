/** Rules for how one node's tip and last final block may move. */

import { largest } from "../../core/statistics/extremes.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import {
  ancestorAt,
  breach,
  cameWithOnline,
  type Facts,
  isOnlineAt,
  type Life,
  lastStored,
  loadOf,
  moves,
  short,
  type View,
} from "./facts.ts";

/** A final block stays final, also over a restart. */
export function* finalBlocksStay(facts: Facts): Iterable<Violation> {
  for (const life of facts.lives) {
    const [first] = life.views;
    const stored = storedView(facts, life);
    if (stored && first) yield* finalMove(facts, stored, first, life.previous);
    for (const [before, after] of steadyMoves(facts, life)) yield* finalMove(facts, before, after);
  }
}

/**
 * Checks one change of a node's last final block.
 * @param ended if the node restarted between the two views, the process that `before` belongs to
 */
function* finalMove(facts: Facts, before: View, after: View, ended?: Life): Iterable<Violation> {
  const overRestart = ended !== undefined;
  const [from, to] = [before.libHeight, after.libHeight];
  if (from === null || to === null || before.lib === after.lib) return;
  facts.tally();
  const when = `${overRestart ? "over a restart " : ""}${atTime(after.t)}`;
  if (to < from) {
    const did = `took back final blocks ${when}: its last one fell from height ${from} to ${to}`;
    const onGoingOnline =
      overRestart && cameWithOnline(ended, before) && ended.views[ended.views.indexOf(before) - 1]?.lib === after.lib;
    const which = onGoingOnline ? "; they had become final when it went online" : "";
    yield breach("final-block-fell-back", after, did + which, { from, to, overRestart, onGoingOnline });
  } else if ((ancestorAt(facts, after.lib, from) ?? before.lib) !== before.lib) {
    const did = `left its final block ${short(before.lib)} at height ${from} for another branch ${when}`;
    yield breach("final-block-changed-branch", after, did, { block: before.lib, height: from, overRestart });
  }
}

/** A block becomes final when k blocks follow it: never sooner, and no later once the node is online. */
export function* finalBlocksAreDeep(facts: Facts): Iterable<Violation> {
  const { k } = facts.plan.consensus;
  for (const life of facts.lives.filter((one) => keepsPlan(facts, one))) {
    for (const [i, view] of life.views.entries()) {
      const { height, lib, libHeight, t } = view;
      if (libHeight === null) {
        const did = `named ${short(lib)} as its last final block ${atTime(t)}, which isn't in its chain`;
        yield breach("final-block-unknown", view, did, { block: lib });
        continue;
      }
      const depth = height - libHeight;
      // Check the depth only when the final block moves. A node that has lost blocks keeps its final block, and another
      // rule reports that loss.
      const hasMoved = lib !== (life.views[i - 1] ?? view).lib;
      if (hasMoved) facts.tally();
      const isEarly = hasMoved && libHeight > 0 && depth < k;
      if (!isEarly && !(depth > k && isOnlineAt(life, view))) continue;
      const did = `had its last final block ${counted(depth, "block")} below its tip ${atTime(t)}, but finality takes ${k}`;
      yield breach(isEarly ? "final-too-early" : "final-too-late", view, did, { height, depth, k });
    }
  }
}

/** A restarted node goes on with all the blocks that it had stored. */
export function* restartsKeepBlocks(facts: Facts): Iterable<Violation> {
  for (const life of facts.lives) {
    const stored = storedView(facts, life);
    const [first] = life.views;
    if (!stored || !first) continue;
    facts.tally();
    // A node may get its lost blocks back from its peers before it is first asked. Only its log shows the loss then.
    const { height = first.height, refusedFor = null } = loadOf(facts, life) ?? {};
    const to = Math.min(first.height, height);
    if (to >= stored.height) continue;
    const did = `lost blocks over a restart ${atTime(first.t)}: its height fell from ${stored.height} to ${to}`;
    const why = refusedFor === null ? "" : `; it refused a stored block with ${refusedFor}`;
    const fields = { from: stored.height, to, refusedFor, ...uncleAbove(facts, stored.tip, to) };
    yield breach("height-fell-over-restart", first, did + why, fields);
  }
}

/** A node that is restored from a snapshot must continue from the snapshot's blocks. */
export function* restoredStatesLoad(facts: Facts): Iterable<Violation> {
  const renewals = [...facts.all("node.restored"), ...facts.all("node.wiped")];
  for (const { node, seq, snapshot, stored } of facts.all("node.restored")) {
    const life = facts.lives.find((one) => one.node === node && (one.views[0]?.seq ?? 0) > seq);
    const first = life?.views[0];
    if (!stored || !life || !first || life.isAltered) continue;
    if (renewals.some((later) => later.node === node && seq < later.seq && later.seq < first.seq)) continue;
    facts.tally();
    // If peers are running, the node catches up at once, so only its log may show that it started with fewer blocks.
    const { height = first.height, refusedFor = null } = loadOf(facts, life) ?? {};
    const to = Math.min(first.height, height);
    const when = `from the snapshot ${snapshot} ${atTime(first.t)}`;
    if (to < stored.height) {
      const did = `lost its state when it started ${when}: it loaded height ${to}, but at least ${stored.height} was saved`;
      const why = refusedFor === null ? "" : `; it refused a stored block with ${refusedFor}`;
      yield breach("height-fell-over-restart", first, did + why, { from: stored.height, to, refusedFor, snapshot });
    } else if (stored.libHeight && (ancestorAt(facts, first.tip, stored.libHeight) ?? stored.lib) !== stored.lib) {
      const did = `lacked the saved final block ${short(stored.lib)} at height ${stored.libHeight} when it started ${when}`;
      const fields = { block: stored.lib, height: stored.libHeight, overRestart: true, snapshot };
      yield breach("final-block-changed-branch", first, did, fields);
    }
  }
}

/** A running node leaves its chain only for a better one. */
export function* chainsImprove(facts: Facts): Iterable<Violation> {
  const { tieBreak } = facts.plan.consensus;
  for (const life of facts.lives) {
    for (const [before, after] of steadyMoves(facts, life)) {
      if (after.tip === before.tip) continue;
      facts.tally();
      if (after.height > before.height) continue;
      // While it bootstraps, a node judges forks that are deeper than k by their density, not by their length.
      if (!isOnlineAt(life, before) && (!keepsPlan(facts, life) || mayBeDeep(facts, before, after))) continue;
      const fields = { from: before.height, to: after.height, left: before.tip, block: after.tip };
      if (after.height < before.height) {
        const did = `moved to a shorter chain ${atTime(after.t)}: its height fell from ${before.height} to ${after.height}`;
        yield breach("moved-to-worse-chain", after, did, fields);
      } else if (keepsPlan(facts, life) && (tieBreak === "first-seen" || after.tip > before.tip)) {
        const did = `left its tip ${short(before.tip)} for ${short(after.tip)} at the same height ${after.height} ${atTime(after.t)}, but ties go by ${tieBreak}`;
        yield breach("moved-to-worse-chain", after, did, fields);
      }
    }
  }
}

/**
 * Returns true if a node may have rolled back more than k blocks. Its old branch may have grown between the two views.
 */
function mayBeDeep(facts: Facts, before: View, after: View): boolean {
  const { blocks, plan, slots } = facts;
  const grown = [...blocks.values()]
    .filter(({ height, slot }) => height > before.height && slots.chainStart + slot * slots.slotMs <= after.t)
    .filter(({ block }) => ancestorAt(facts, block, before.height) === before.tip);
  const depth =
    largest(
      grown.map(({ height }) => height),
      before.height,
    ) - plan.consensus.k;
  const atFork = ({ tip }: View) => ancestorAt(facts, tip, Math.min(depth, before.height));
  return atFork(before) !== atFork(after);
}

/** Each block has a later slot than its parent. */
export function* slotsRise({ blocks, tally }: Facts): Iterable<Violation> {
  for (const seen of blocks.values()) {
    const { block, height, slot } = seen;
    const parentSlot = blocks.get(seen.parent)?.slot;
    if (parentSlot !== undefined) tally();
    if (parentSlot === undefined || slot > parentSlot) continue;
    const did = `accepted block ${short(block)} of slot ${slot} at height ${height}, although its parent has slot ${parentSlot}`;
    yield breach("slot-did-not-rise", seen, did, { block, slot, parentSlot });
  }
}

/** Returns true if this start has the plan's consensus settings and clock. */
export function keepsPlan({ protocol }: Facts, life: Life): boolean {
  return protocol.isPlanned && !life.isAltered;
}

/**
 * Yields pairs of a node's consecutive views. Skips a pair if an attached node was unreachable in between, because its
 * operator may have replaced its state.
 */
function* steadyMoves(facts: Facts, life: Life): Iterable<readonly [View, View]> {
  const silences = facts.isAttached ? facts.all("node.reachable").filter(({ node }) => node === life.node) : [];
  for (const [before, after] of moves(life)) {
    if (!silences.some(({ seq }) => before.seq < seq && seq < after.seq)) yield [before, after];
  }
}

/** Tells whether the first block that a node has lost names an uncle. */
function uncleAbove(facts: Facts, tip: string, height: number): { readonly lostAtUncle?: true } {
  const lost = ancestorAt(facts, tip, height + 1);
  const hasUncle = facts.all("block.used").some(({ block, uncleSlots }) => block === lost && !!uncleSlots?.length);
  return hasUncle ? { lostAtUncle: true } : {};
}

/** Returns the last chain state that the node reported before this restart, and had time to write to its disk. */
function storedView({ protocol: { storesWithinMs } }: Facts, { previous, isAltered }: Life): View | undefined {
  return previous && !isAltered && storesWithinMs !== undefined ? lastStored(previous, storesWithinMs) : undefined;
}

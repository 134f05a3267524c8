/** Rules that compare the chain with the time. */

import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import { viewAt } from "../../model/evidence/folds/leading.ts";
import { foldStakeAlive } from "../../model/evidence/folds/reach.ts";
import { foldStakeless } from "../../model/evidence/folds/restores.ts";
import { findWindow, slotAt, slotStart, slotsOf } from "../../model/evidence/folds/window.ts";
import { GRACES, NOTICE_MS } from "../../model/evidence/graces.ts";
import { LATE_SLOTS } from "../../model/evidence/judgement/natural-conflict.ts";
import { atTime, seconds } from "../../model/evidence/text.ts";
import { blendDelaySlots } from "../../model/node/chain-definition.ts";
import { stakeOf } from "../../model/stake.ts";
import { hasSteps } from "../../model/steps.ts";
import { nodeKindHas } from "../../model/traits.ts";
import type { Violation } from "../../model/verdict.ts";
import { keepsPlan } from "./consensus.ts";
import { breach, type Facts, isOnlineAt, type Life, moves, short } from "./facts.ts";

/** The clock of a container or a pod may be another machine's, and differ from the runner's by this much. */
const OTHER_CLOCK_MS = 2_000;
/**
 * The tolerated clock difference on one machine: the runner reads the time of day only once, while a time server keeps
 * correcting the nodes.
 */
const SAME_CLOCK_MS = 250;
/**
 * A node adds half of the round trip to the time server's answer. So if a starved machine delays its request, its clock
 * runs ahead by up to half of its timeout, until it asks again.
 */
const DELAYED_REQUEST = { aheadMs: 2_500, forMs: 20_000 };
/** A real node asks its time server this often, unless the plan says otherwise. */
const TIME_REQUEST_MS = 1_000;

/** A node takes no block into its chain before its own clock has reached that block's slot. */
export function* tipsAreNotAhead(facts: Facts): Iterable<Violation> {
  const { slots } = facts;
  const allowedMs = clockErrorMs(facts);
  if (allowedMs === null) return;
  const clockOf = clocksOf(facts);
  for (const life of facts.lives.filter((one) => keepsPlan(facts, one))) {
    const latestAt = clockOf(life.node);
    for (const [before, view] of moves(life)) {
      const aheadMs = Math.round(slotStart(slots, view.slot) - latestAt(view.t));
      if (view.tip !== before.tip) facts.tally();
      if (view.tip === before.tip || aheadMs <= allowedMs) continue;
      const did = `had block ${short(view.tip)} as its tip ${atTime(view.t)}, ${seconds(aheadMs)} before its clock reached that block's slot ${view.slot}`;
      const finding = breach("tip-ahead-of-clock", view, did, { block: view.tip, slot: view.slot, aheadMs });
      yield orDelayedRequest(finding, view.t, aheadMs - allowedMs);
    }
  }
}

/**
 * Marks a violation as excusable by an overloaded machine, if a delayed time request can put a clock this far ahead.
 */
function orDelayedRequest(finding: Violation, t: number, aheadMs: number): Violation {
  if (aheadMs > DELAYED_REQUEST.aheadMs) return finding;
  return { ...finding, lateSinceMs: t - DELAYED_REQUEST.forMs, lateByMs: 2 * aheadMs };
}

/** Returns by how much a node's clock may differ from the runner's without a fault; null if nobody can tell. */
function clockErrorMs({ all, slots }: Facts): number | null {
  if (all("machine.clock").length > 0 || all("machine.stalled").some(({ asleep }) => asleep)) return null;
  const isElsewhere = all("node.started").some(({ machine, process }) => machine ?? process?.kind === "container");
  return Math.max(slots.slotMs / 2, SAME_CLOCK_MS) + (isElsewhere ? OTHER_CLOCK_MS : 0);
}

/** A leader's block must be higher than the tip that the leader reported before the block's slot. */
export function* leadersBuildOnTheirTips(facts: Facts): Iterable<Violation> {
  const { all, blocks, events, slots } = facts;
  const errorMs = clockErrorMs(facts);
  if (errorMs === null) return;
  const made = foldLeaders(events);
  const shifted = new Set(all("node.clock").map(({ node }) => node));
  const lives = Map.groupBy(facts.lives, ({ node }) => node);
  for (const { block, height, slot, t } of blocks.values()) {
    const [node, ...others] = made.get(block)?.leaders ?? [];
    if (node === undefined || others.length > 0 || shifted.has(node)) continue;
    const before = slotStart(slots, slot) - errorMs;
    // Compare only within one process of the node, because a restart may lose blocks. Another rule reports that.
    const life = lives.get(node)?.findLast(({ online }) => online && online.t < before);
    if (!life || !keepsPlan(facts, life) || (life.ended?.t ?? t) < t) continue;
    const view = viewAt(life.views, before);
    const tip = view && isOnlineAt(life, view) ? blocks.get(view.tip) : undefined;
    if (tip) facts.tally();
    if (!view || !tip || tip.height < height || tip.slot >= slot) continue;
    const did = `made block ${short(block)} of slot ${slot} at height ${height}, although its tip was already at height ${tip.height} before that slot`;
    const finding = breach("built-on-old-block", { node, t }, did, { block, height, slot, tipHeight: tip.height });
    const reached = life.views.find((one) => one.height >= height) ?? view;
    yield orDelayedRequest(finding, t, before - reached.t);
  }
}

/** Returns a function that gives the latest time that a node's clock may have shown by time `t` of the run. */
function clocksOf({ all, plan, timeline }: Facts): (node: string) => (t: number) => number {
  const changes = Map.groupBy(all("node.clock"), ({ node }) => node);
  // A real node learns of a clock change with its next time request, and one request may get lost.
  const lagMs = nodeKindHas(plan.nodeKind, "isEmbedded")
    ? 0
    : 2 * (plan.chain?.settings?.timeRequestMs ?? TIME_REQUEST_MS);
  return (node) => {
    const own = [{ t: Number.NEGATIVE_INFINITY, offsetMs: 0 }, ...(changes.get(node) ?? [])];
    const absences = timeline.absencesOf(node).filter(({ cause }) => cause !== "clock");
    // A node that is down or unreachable learns of a clock change only when it is back.
    const learnt = (t: number) =>
      absences.reduce((at, { from, to }) => (from <= at && at < to ? to + NOTICE_MS : at), t);
    const spans = own.map(({ t, offsetMs }, i) => ({
      from: t - GRACES.clockChange.ms,
      to: learnt(own[i + 1]?.t ?? Number.POSITIVE_INFINITY) + lagMs,
      offsetMs,
    }));
    return (t) =>
      Math.max(...spans.filter(({ from }) => from <= t).map(({ to, offsetMs }) => Math.min(t, to) + offsetMs));
  };
}

/** On a busy machine, a block may take this long to be made and seen. */
const BUSY_MS = 5_000;
/** While their estimate of the total stake is too high, nodes still win at least this share of their usual slots. */
const LEAST_PACE = 0.5;

/** While nodes with stake are running, no gap between blocks is longer than chance explains. */
export function* chainMoves(facts: Facts): Iterable<Violation> {
  const { events, lives, plan, slots } = facts;
  const search = findWindow(events);
  if (!("window" in search) || !lives.some((life) => keepsPlan(facts, life))) return;
  const { openedAt, closedAt } = search.window;
  const growths = lives
    .flatMap((life) => [...growthsOf(facts, life)])
    .filter((t) => openedAt < t && t < closedAt)
    .sort((a, b) => a - b);
  // Judge the gap at the end of the run only with steps. Otherwise the check `keep-up` extends the run and judges that
  // gap.
  const times = [openedAt, ...growths, ...(hasSteps(plan) ? [closedAt] : [])];
  facts.tally(times.length - 1);
  // Divide the false-alarm probability among all slots, because a long gap between blocks can begin in any of them.
  const limit = facts.falseAlarm / Math.max(1, (closedAt - openedAt) / slots.slotMs);
  let chanceOfNone: ((slot: number) => number) | undefined;
  for (const [i, to] of times.entries()) {
    const from = times[i - 1] ?? to;
    const toSlot = slotAt(slots, to - BUSY_MS) - 1 - blendDelaySlots(plan);
    const empty = slotsOf({ fromSlot: Math.max(1, slotAt(slots, from) + 2), toSlot });
    if (LATE_SLOTS ** empty.length > limit) continue;
    chanceOfNone ??= emptySlotChances(facts, foldStakeAlive({ events, plan }, search.window).counts);
    const chance = empty.map(chanceOfNone).reduce((product, one) => product * one, 1);
    if (chance > limit || facts.isPaceReported()) continue;
    const fields = { slots: empty.length, chance: Number(chance.toPrecision(2)) };
    const text = `no node's chain grew for ${seconds(to - from)}, beginning ${atTime(from)}; with the stake that was up, that has a probability of ${chance.toExponential(1)}`;
    yield { kind: "chain-stood-still", text, atMs: to, lateSinceMs: from, fields };
  }
}

/**
 * Yields the times at which a node's chain grew. The runner sees growth late if it reads earlier blocks over a slow
 * path, or if a pod's answers are delayed. In those cases, this also yields the start of each new block's slot.
 */
function* growthsOf({ all, blocks, slots }: Facts, life: Life): Iterable<number> {
  const isInPod = all("node.started").some(({ node, machine }) => node === life.node && machine !== undefined);
  for (const [before, after] of moves(life)) {
    if (after.height <= before.height) continue;
    yield after.t;
    if (!isInPod && before.askedAt === undefined && after.askedAt === undefined) continue;
    for (let block = blocks.get(after.tip); block && block.height > before.height; block = blocks.get(block.parent))
      yield Math.min(slotStart(slots, block.slot), after.t);
  }
}

/** Returns the probability that a slot has no block. @param counts shows whether a node was up and connected */
function emptySlotChances(facts: Facts, counts: (slot: number, node: string) => boolean): (slot: number) => number {
  const { events, lives, occupancy, plan, protocol, slots } = facts;
  const { nodes } = plan.topology;
  const isStakeless = foldStakeless(events);
  const byNode = Map.groupBy(lives, ({ node }) => node);
  const leads = (life: Life, t: number) =>
    keepsPlan(facts, life) &&
    (life.online?.t ?? t) <= t - GRACES.warmUp.ms &&
    t < (life.ended?.t ?? Number.POSITIVE_INFINITY);
  return (slot) => {
    const t = slotStart(slots, slot);
    const up = nodes.filter(
      ({ name }) => counts(slot, name) && !isStakeless(name, t) && byNode.get(name)?.some((life) => leads(life, t)),
    );
    const stakes = up.map(({ stake }) => stake * (protocol.epochs ? LEAST_PACE : 1));
    return Math.max(LATE_SLOTS, 1 - occupancy(stakes, stakeOf(nodes)));
  };
}

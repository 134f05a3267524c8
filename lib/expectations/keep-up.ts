/**
 * Decides whether every running node follows the chain:
 *
 * 1. The check fails if a node stays more than `blocks` behind for longer than `withinMs`, outside the time that faults
 *    excuse.
 * 2. It fails if no chain has grown for longer than chance explains. That test needs nodes that the run itself started.
 * 3. Trouble of the machine makes either failure inconclusive if it explains the delay.
 * 4. The check is inconclusive if the stage `heal` gave up on the nodes, unless a node has finalised another branch.
 * 5. Nodes without a chain only have to be ready at the end of the stage `heal`.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { largest } from "../core/statistics/extremes.ts";
import type { RunEvent } from "../model/events/events.ts";
import { foldLags, type Lag, type Lags, lagMs, longestOfEachNode } from "../model/evidence/folds/lags.ts";
import { excused, foldMachineTrouble } from "../model/evidence/folds/machine-trouble.ts";
import { foldStakeAlive } from "../model/evidence/folds/reach.ts";
import { slotAt, slotsOf, type Window } from "../model/evidence/folds/window.ts";
import { GRACES } from "../model/evidence/graces.ts";
import { Excuses, unexplainedMs, wasClockSet } from "../model/evidence/judgement/excuses.ts";
import { LATE_SLOTS } from "../model/evidence/judgement/natural-conflict.ts";
import { between } from "../model/evidence/measured.ts";
import { atTime, counted, names, seconds } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { blendDelaySlots } from "../model/node/chain-definition.ts";
import { stakeOf } from "../model/stake.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { notNegative, positive } from "../plan/bounds.ts";
import { slownessMs } from "../workloads/faults/slowness.ts";
import { inWindow, listed, notJudged, resultWith, suspectsIn, switchedOffBy } from "./judging/judgements.ts";
import { knownFaultsFor } from "./judging/known-faults.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { blurText, judgeLimit } from "./judging/limits.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import { KEEP_UP_RULES } from "./keep-up.rules.ts";
import type { BuiltInExpectation } from "./kind.ts";

/** Busy nodes miss requests and messages for a few seconds. The default limit on a lag is this time plus some slots. */
const BUSY_MS = 30_000;
const LAG_SLOTS = 5;
const RECOVERY_SLOTS = 20;

/** Limits on how far a node may fall behind the others. */
const schema = v.strictObject({
  /** Number of blocks by which a node may always lag behind the others. */
  blocks: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0)), 2),
  /**
   * Longest time that a node may lag by more than `blocks` without catching up. `--profile` leaves this time unchanged.
   */
  withinMs: v.optional(positive, 40_000),
  /** Time after a fault during which the affected nodes may still lag. `--profile` leaves this time unchanged. */
  afterFaultMs: v.optional(notNegative, 70_000),
});
type Options = v.InferOutput<typeof schema>;

/** The chain counts as stalled if a healthy chain has such a long gap between blocks with at most this probability. */
const STANDSTILL = 1e-9;
/** If the run ends during a gap between blocks whose probability is at most this, it waits for another block. */
const SUSPECT_GAP = 1e-3;
/** Findings name all nodes, but the summary only this many. */
const MOST_NAMED = 5;

/**
 * The name of the failure in which a node lags too far behind. Unlike a standstill, this failure is final even if the
 * chain grows again.
 */
export const NODE_BEHIND = "node behind";

const OFF = switchedOffBy("keep-up");

/**
 * Expects that every node that should be running follows the chain. A lag is measured first in blocks and then in time.
 * That is fair to slow chains too, because a node may learn of a block only from the next one.
 */
export const keepUp: BuiltInExpectation<typeof schema> = {
  kind: "keep-up",
  rule: "every node that should be running follows the chain",
  rules: KEEP_UP_RULES,
  options: schema,
  comes: "always",
  needsChain: false,
  // `judge` itself decides what an overloaded machine excuses, because it excuses a lag only while the overload lasts.
  dependsOnPace: false,
  traits: ["limitsLag", "seesSymptoms"],

  planning: {
    falseAlarm: () => STANDSTILL,
    describe: ({ blocks, withinMs }, plan) => [
      plan.customNodeKind
        ? "every node is ready at the end"
        : `unless a fault affects it, no node is more than ${counted(blocks, "block")} behind for more than ${formatDuration(withinMs)}`,
    ],

    defaults(plan, nodeKind) {
      const { slotMs } = plan.consensus;
      const withinMs = BUSY_MS + (LAG_SLOTS + blendDelaySlots(plan)) * slotMs + (nodeKind.chain?.unheardMs ?? 0);
      const afterFaultMs = GRACES.catchUp.ms + RECOVERY_SLOTS * slotMs + slownessMs(plan, nodeKind);
      // Invalid chain settings get no defaults here. The plan's own checks report them.
      return nodeKind.chain && slotMs > 0 && Number.isFinite(afterFaultMs) ? { withinMs, afterFaultMs } : {};
    },

    isMachineTime: () => true,
  },

  observing: {
    suspects: suspectsIn((evidence, window, options) => {
      const found = foldLags(evidence, window, options);
      const isBroken =
        judgeLimit(found.longest, "<=", options.withinMs) === "failed" || hasStalled(evidence, window, found, options);
      // If a known bug may excuse the failure, the other nodes still need watching.
      if (isBroken && knownFaultsFor(evidence, "keep-up").length === 0) return null;
      const isStill = chanceOfNoBlock(evidence, window, found.grewAt) <= SUSPECT_GAP;
      const nodes = isStill ? [...found.running.keys()] : found.behind;
      return nodes.length === 0 ? null : { nodes, forMs: options.afterFaultMs + 2 * options.withinMs };
    }),
  },

  judge: withViolations(
    inWindow((evidence, window, options) =>
      evidence.plan.customNodeKind ? judgeServices(evidence) : judgeChains(evidence, window, options),
    ),
  ),

  results: {
    toJudge: "let two connected nodes run for some blocks",
    figures: () => ["nodes", "behind", "longestLagMs"],
    measure: (evidence, window, options) => ({ longestLagMs: foldLags(evidence, window, options).longest }),
    topics: ["stalls"],
    kindsOfViolation({ figures: { behind }, violations }) {
      if (behind === undefined) return [];
      return [behind && violations?.[0]?.kind !== "chain-stalled" ? NODE_BEHIND : "standstill"];
    },
  },
};

function judgeChains(evidence: Judging, window: Window, options: Options): Judgement {
  const { events } = evidence;
  const { blocks, withinMs } = options;
  const found = foldLags(evidence, window, options);
  const isBroken = judgeLimit(found.longest, "<=", withinMs) === "failed";
  const tooLong = isBroken ? found.lags.filter((lag) => lagMs(lag) > withinMs) : [];
  const late = longestOfEachNode(tooLong.filter((lag) => evidence.fails(lagViolation(lag))));
  const figures = {
    nodes: found.compared.size,
    behind: longestOfEachNode(tooLong).length,
    longestLagMs: Math.round(found.longest.value),
  };
  const result = resultWith({ figures, limits: { blocks, withinMs }, findings: listed(late.map(lagText)) });
  const far = `more than ${counted(blocks, "block")} behind`;
  const allowed = `at most ${formatDuration(withinMs)} allowed`;
  const [worst] = late;
  if (worst) {
    const others = late.length === 1 ? "" : `; ${some(late.slice(1).map(({ node }) => node))} fell behind too`;
    const failed = result("failed", `${lagText(worst)}, ${allowed}${others}; ${OFF}`);
    const isCertain = !wasClockSet(events) && late.some((lag) => unexplainedMs(events, lag) > withinMs);
    return isCertain ? failed : excused(failed, foldMachineTrouble(events));
  }
  if (hasStalled(evidence, window, found, options)) {
    const still = `${some([...found.running.keys()])} stalled: no chain grew in the last ${seconds(window.closedAt - found.grewAt)}`;
    const findings = listed([...found.running].map(([node, height]) => `${node} stayed at height ${height}`));
    const fields = { ms: window.closedAt - found.grewAt, height: largest([...found.running.values()]) };
    const stall = violation("chain-stalled", still, lateIn({ from: found.grewAt, to: window.closedAt }), fields);
    const failed = { ...result("failed", `${still}; ${OFF}`), findings };
    if (evidence.fails(stall)) return new Excuses(events).weigh(failed, true, [stall]);
  }
  // A late recovery makes the run inconclusive, unless a node has forked. A forked node may have too little stake to
  // make a block in time.
  if (healOf(events) === "late" && found.forked.length === 0) {
    return result("inconclusive", "not every node was seen to follow the chain after the drive", OFF);
  }
  const forked = found.forked.length === 0 ? "" : `; ${some(found.forked)} finalised another branch`;
  if (figures.nodes === 0)
    return notJudged(`no two nodes could be compared, and the chain didn't stall${forked}`, figures);
  const longest = isBroken ? longestWithin(found, withinMs) : found.longest;
  const outcome = judgeLimit(longest, "<=", withinMs);
  if (outcome === "inconclusive")
    return result(outcome, `the longest lag was ${seconds(longest.value)}, ${blurText(longest, seconds)}`, allowed);
  const lag =
    figures.longestLagMs === 0
      ? `none stayed ${far}`
      : `one was ${far} for ${seconds(figures.longestLagMs)}, ${allowed}`;
  return result("passed", `${counted(figures.nodes, "node")} kept up: ${lag}${forked}`);
}

/** Measures the longest of the lags that kept the limit. It is as uncertain as the longest of all. */
function longestWithin({ lags, longest }: Lags, withinMs: number) {
  const ms = largest(
    lags.map(lagMs).filter((one) => one <= withinMs),
    0,
  );
  return between(ms, ms, ms + longest.most - longest.value, "polled");
}

/** Nodes without a chain have no height, so this checks only whether all were ready in the `heal` stage. */
function judgeServices({ events, fails }: Judging): Judgement {
  const result = resultWith({ figures: {}, limits: {}, findings: [] });
  const heal = healOf(events);
  if (heal === undefined) return notJudged("the run has no stage heal, so no node had to be ready at the end");
  const text = "not every node was ready after the drive";
  if (heal !== "late" || !fails(violation("not-ready", text)))
    return result("passed", "every running node was ready after the drive");
  return excused(result("failed", `${text}; ${OFF}`), foldMachineTrouble(events));
}

function healOf(events: readonly RunEvent[]) {
  return events.filter((event) => event.type === "stage.ended").find(({ stage }) => stage === "heal")?.outcome;
}

/** If all nodes stall, no node is behind another. Only an improbably long gap between blocks shows the stall then. */
function hasStalled(evidence: Evidence, window: Window, { grewAt, excusedUntil, running }: Lags, options: Options) {
  const from = Math.max(grewAt + options.withinMs, excusedUntil);
  return running.size > 0 && chanceOfNoBlock(evidence, window, from) <= STANDSTILL;
}

/** Returns the probability that a healthy chain makes no block from this time to the end of the window. */
function chanceOfNoBlock({ events, plan, occupancy }: Evidence, window: Window, from: number): number {
  const slots = slotsOf({ fromSlot: slotAt(window, from) + 2, toSlot: window.toSlot });
  // If the run didn't start the nodes, their block rate is unknown, so any gap is plausible.
  if (slots.length === 0 || !events.some((event) => event.type === "node.started" && event.by === "run")) return 1;
  const { nodes } = plan.topology;
  const alive = foldStakeAlive({ events, plan }, window);
  const total = stakeOf(nodes);
  // Give each slot a minimum chance of looking empty: even with f = 1, its block can be late.
  return slots.reduce((chance, slot) => chance * Math.max(LATE_SLOTS, 1 - occupancy(alive.stakes(slot), total)), 1);
}

function lagViolation(lag: Lag): Violation {
  const { node, from, fromHeight, height, isOpen } = lag;
  const fields = { ms: lagMs(lag), height, stuck: height === fromHeight, untilEnd: isOpen };
  return violation("node-behind", lagText(lag), { node, atMs: from }, fields);
}

function lagText(lag: Lag): string {
  const { node, from, fromHeight, height, othersHeight, isOpen } = lag;
  const what = height === fromHeight ? `stayed at height ${height}` : `fell behind, and got only to height ${height}`;
  const time = `${seconds(lagMs(lag))} behind, ${isOpen ? "until the end" : `beginning ${atTime(from)}`}`;
  return `${node} ${what} while others reached ${othersHeight}: ${time}`;
}

function some(nodes: readonly string[]): string {
  if (nodes.length <= MOST_NAMED) return names(nodes);
  return names([...nodes.slice(0, MOST_NAMED - 1), `${nodes.length - MOST_NAMED + 1} more`]);
}

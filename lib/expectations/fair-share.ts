/**
 * Decides whether each node made its share of the chain's blocks:
 *
 * 1. From the stakes and the rule for ties, it calculates the fewest and the most blocks that chance allows each node.
 * 2. The check fails if a node is outside its range, even when all blocks of unknown leaders count in the node's
 *    favour.
 * 3. It is inconclusive if those blocks could put a node outside its range, or if a node's range includes 0.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { must } from "../core/errors.ts";
import { getOrMake } from "../core/get-or-make.ts";
import { CountDistribution } from "../core/statistics/count-distribution.ts";
import { foldChain, type SeenEvent } from "../model/evidence/folds/chain.ts";
import { foldLeaders, NO_LEADER } from "../model/evidence/folds/leaders.ts";
import { foldStakeAlive } from "../model/evidence/folds/reach.ts";
import { slotsOf, type Window } from "../model/evidence/folds/window.ts";
import { GRACES } from "../model/evidence/graces.ts";
import { counted, names } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Plan } from "../model/plan.ts";
import { fullOccupancy, stakeOf } from "../model/stake.ts";
import type { Judgement } from "../model/verdict.ts";
import type { Forecast } from "../model/workload.ts";
import { runMs } from "../plan/forecast.ts";
import { FAIR_SHARE_RULES } from "./fair-share.rules.ts";
import { conclude, inWindow, listed, undecided } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

/** Options for checking that each leader's share of the blocks matches its stake. */
const schema = v.strictObject({
  /** Highest probability that a fair network fails. */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1)), 1e-6),
});
type Options = v.InferOutput<typeof schema>;

/** A leader's block count, and the range in which it should be. */
interface Led extends ShareLimits {
  readonly name: string;
  readonly blocks: number;
}

/** Expects that each node leads a share of the blocks that matches its stake. */
export const fairShare: BuiltInExpectation<typeof schema> = {
  kind: "fair-share",
  rule: "each node made its share of the blocks",
  rules: FAIR_SHARE_RULES,
  options: schema,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  planning: {
    falseAlarm: ({ falseAlarm }) => falseAlarm,
    describe({ falseAlarm }, plan, forecast) {
      const slots = fairShareSlots(plan, forecast, falseAlarm);
      return [
        `each of ${counted(plan.topology.nodes.length, "node")} leads a share of the blocks that matches its stake (overall false-alarm probability ${falseAlarm})`,
        `a node that never leads is detected after about ${slots} slots; the run judges ${forecast.windowSlots}`,
      ];
    },

    object(_options, { topology }) {
      if (!topology.sharedStake) return [];
      const message = "two nodes with a shared stake have no fair shares: each of their blocks has a rival";
      return [{ code: "NR-PLAN-EXPECTATION", path: "", message, hint: "Remove expectFairShare or sharedStake." }];
    },

    warn({ falseAlarm }, plan, forecast, _nodeKind, asWritten) {
      const slots = fairShareSlots(plan, forecast, falseAlarm);
      if (forecast.windowSlots >= slots) return [];
      const least = asWritten(runMs(slots, plan, forecast));
      const message = `fair shares will be inconclusive: detecting a node that never leads takes about ${slots} slots, but only ${forecast.windowSlots} are judged`;
      const hint = `Use a run of ${formatDuration(least)} or more, fewer nodes, or remove expectFairShare.`;
      return [{ code: "NR-PLAN-WINDOW", path: "durationMs", message, hint }];
    },
  },

  observing: {
    countsSlots: true,
  },

  judge: withViolations(inWindow(judge)),

  results: {
    figures: () => ["blocks", "fewest", "most"],
    topics: ["stalls", "unheard-nodes"],
  },
};

function judge(evidence: Judging, window: Window, { falseAlarm }: Options): Judgement {
  const { canonical } = foldChain(evidence.events, window.closedSeq);
  const blocks = canonical.filter(({ slot }) => slot >= window.fromSlot && slot <= window.toSlot);
  const made = foldLeaders(evidence.events);
  const anonymous = blocks.filter(({ block }) => !made.has(block)).length;
  if (blocks.length === 0) return undecided("no block of the canonical chain was seen in the window");

  const { consensus, topology } = evidence.plan;
  const alpha = fairShareAlpha(evidence.plan, falseAlarm);
  const ranges =
    consensus.tieBreak === "smaller-id"
      ? evenTieLimits(evidence, window, alpha)
      : firstSeenLimits(evidence, window, blocks, alpha);
  const led = topology.nodes.map(({ name }, i): Led => {
    const own = blocks.filter(({ block }) => made.get(block)?.leaders.includes(name));
    return { name, blocks: own.length, ...must(ranges[i], `the limits of ${name}`) };
  });
  const unnamed = undecided(
    `${anonymous} of ${counted(blocks.length, "block")} don't name their leader (${NO_LEADER})`,
  );
  if (anonymous === blocks.length) return unnamed;
  const whole = lateIn({ from: window.openedAt, to: window.closedAt });
  // Add the blocks with an unknown leader when testing a node's minimum, because that node may have made them.
  const outside = led.filter((one) => one.blocks + anonymous < one.minimum || one.blocks > one.maximum);
  const unfair = outside.filter((one) => {
    const fields = { blocks: one.blocks, tooMany: one.blocks > one.maximum };
    return evidence.fails(violation("unfair-share", ledText(one), { node: one.name, ...whole }, fields));
  });
  const isOpen = ({ blocks: own, minimum, maximum }: Led) => own < minimum || own + anonymous > maximum;
  if (unfair.length === 0 && led.some((one) => isOpen(one) && !outside.includes(one))) return unnamed;
  const undecidable = led.filter(({ minimum }) => minimum === 0);
  const figures = {
    blocks: blocks.length,
    fewest: Math.min(...led.map(({ blocks: own }) => own)),
    most: Math.max(...led.map(({ blocks: own }) => own)),
  };
  const limits = {
    falseAlarm,
    lowestMinimum: Math.min(...led.map((one) => one.minimum)),
    highestMaximum: Math.max(...led.map((one) => one.maximum)),
  };
  const all = `${counted(blocks.length, "block")} by ${counted(led.length, "leader")}`;
  if (unfair.length > 0) {
    const summary = `${unfair.map(ledText).join("; ")}; ${all}`;
    return { outcome: "failed", summary, figures, limits, findings: listed(unfair.map(ledText)) };
  }
  if (undecidable.length > 0) {
    const who = names(undecidable.map(({ name }) => name));
    const doubt = `the window is too short to tell whether ${who} ever ${undecidable.length === 1 ? "leads" : "lead"}`;
    return { ...conclude(false, doubt, all), figures, limits, findings: listed(led.map(ledText)) };
  }
  const summary = `${all}, each with a share that matches its stake (overall false-alarm probability ${falseAlarm})`;
  return { outcome: "passed", summary, figures, limits, findings: [] };
}

/** Returns each node's limits if the smaller id wins a tie, so that all who tie have the same chance. */
function evenTieLimits(evidence: Evidence, window: Window, alpha: number): readonly ShareLimits[] {
  const { nodes } = evidence.plan.topology;
  const slots = slotsOf(window);
  const alive = foldStakeAlive(evidence, window);
  const together = slots.filter((slot) => alive.stakes(slot).length === nodes.length).length;
  const wins = winsOf(evidence);
  const fair = shares(wins);
  const known = new Map<number, ShareLimits>();
  return wins.map((own, i) =>
    getOrMake(known, own, (win) => {
      const certain = repeated(together, fair[i] ?? 0);
      return shareLimits(certain, [...certain, ...repeated(slots.length - together, win)], alpha);
    }),
  );
}

/**
 * Returns each node's limits if the first block to arrive wins a tie. A node may then lose all its ties, or win them
 * all. The minimum is a share of the blocks and not of the slots, so that a slow chain doesn't count as an unfair one.
 */
function firstSeenLimits(evidence: Evidence, window: Window, blocks: readonly SeenEvent[], alpha: number) {
  const { nodes } = evidence.plan.topology;
  const alive = foldStakeAlive(evidence, window);
  const disturbed = slotsOf(window).filter((slot) => nodes.some(({ name }) => !alive.counts(slot, name)));
  const isAfterFault = ({ slot }: SeenEvent) =>
    disturbed.some((other) => other <= slot && (slot - other) * window.slotMs <= GRACES.unheard.ms);
  const calm = blocks.filter((block) => !isAfterFault(block)).length;
  const wins = winsOf(evidence);
  const known = new Map<number, ShareLimits>();
  return wins.map((own, i) =>
    getOrMake(known, own, (win) => {
      const alone = wins.toSpliced(i, 1).reduce((chance, other) => chance * (1 - other), win);
      const share = Math.min(1, alone / fullOccupancy(evidence));
      return shareLimits(repeated(calm, share), repeated(slotsOf(window).length, win), alpha);
    }),
  );
}

/** Returns each node's probability to win a slot. */
function winsOf({ plan, occupancy }: Evidence): readonly number[] {
  const total = stakeOf(plan.topology.nodes);
  return plan.topology.nodes.map(({ stake }) => occupancy([stake], total));
}

function repeated(times: number, chance: number): readonly number[] {
  return new Array<number>(times).fill(chance);
}

function ledText({ name, blocks, minimum, maximum, expected }: Led): string {
  return `${name} led ${counted(blocks, "block")}, ${minimum} to ${maximum} would be fair (${expected.toFixed(1)} expected)`;
}

/** Returns the false-alarm probability of one limit: each node has two, and `falseAlarm` covers all of them. */
function fairShareAlpha({ topology }: Plan, falseAlarm: number): number {
  return falseAlarm / (2 * topology.nodes.length);
}

/**
 * Returns how many slots it takes to detect that the node with the least stake never leads. By then, `(1 -
 * share)^slots` is below the false-alarm probability of one limit.
 */
function fairShareSlots(plan: Plan, { p }: Forecast, falseAlarm: number): number {
  const stakes = plan.topology.nodes.map(({ stake }) => stake);
  const part = Math.min(...stakes) / stakeOf(plan.topology.nodes);
  // If the first block to arrive wins a tie, the node can count only on the slots in which it is the sole winner.
  const share = plan.consensus.tieBreak === "smaller-id" ? p * part : (1 - p) ** (1 - part) - (1 - p);
  return Math.ceil(Math.log(fairShareAlpha(plan, falseAlarm)) / Math.log1p(-share));
}

/** The range of block counts that is statistically plausible for one leader. */
interface ShareLimits {
  readonly expected: number;
  readonly minimum: number;
  readonly maximum: number;
}

/**
 * Returns, for each leader, the probability that a slot's canonical block is its own when all leaders take part. The
 * leader must win the slot and have the smallest header id of all winners, which is equally likely for each of them.
 * With `N` other winners, that is `win x E[1 / (1 + N)]`.
 * @param win each leader's probability to win a slot
 */
export function shares(win: readonly number[]): readonly number[] {
  const known = new Map<number, number>();
  return win.map((own, i) => getOrMake(known, own, () => own * meanPart(win.toSpliced(i, 1))));
}

/** Returns E[1 / (1 + N)], where N is the number of winners, given each leader's probability to win. */
function meanPart(win: readonly number[]): number {
  let mass = [1];
  for (const p of win) {
    const next = new Array<number>(mass.length + 1).fill(0);
    for (const [n, chance] of mass.entries()) {
      next[n] = (next[n] ?? 0) + chance * (1 - p);
      next[n + 1] = (next[n + 1] ?? 0) + chance * p;
    }
    mass = next;
  }
  return mass.reduce((sum, chance, n) => sum + chance / (1 + n), 0);
}

/**
 * Returns the bounds of a fair leader's block count. It crosses each bound with a probability of at most `alpha`.
 * @param certain the least that its chance of a canonical block can be, for each opportunity
 * @param possible the most that this chance can be, for each slot
 */
function shareLimits(certain: readonly number[], possible: readonly number[], alpha: number): ShareLimits {
  const least = new CountDistribution(certain);
  const most = new CountDistribution(possible);
  let maximum = Math.floor(most.mean);
  while (most.atLeast(maximum + 1) > alpha) maximum += 1;
  return { expected: least.mean, minimum: least.lowerQuantile(alpha), maximum };
}

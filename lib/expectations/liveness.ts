/**
 * Decides whether the chain grew fast enough:
 *
 * 1. For each slot, the stake that was up and connected gives the probability of a block.
 * 2. The check fails if the chain has fewer blocks, or a longer gap, than these probabilities allow.
 * 3. It is inconclusive if the run missed the first blocks, or was too short to catch a chain at half speed.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import type { RunEvent } from "../model/events/events.ts";
import { foldChain } from "../model/evidence/folds/chain.ts";
import { foldStakeAlive } from "../model/evidence/folds/reach.ts";
import { slotStart, slotsOf, type Window } from "../model/evidence/folds/window.ts";
import { type ChainBlock, gapsOf, judgeLiveness } from "../model/evidence/judgement/liveness.ts";
import { LIVENESS_PROMISE, livenessLimits, shortestWindow } from "../model/evidence/judgement/liveness-limits.ts";
import { shortfallOf } from "../model/evidence/judgement/shortfall.ts";
import { counted } from "../model/evidence/text.ts";
import { fullOccupancy, stakeOf } from "../model/stake.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { shortestRunMs } from "../plan/forecast.ts";
import { chance } from "../plan/shown.ts";
import { inWindow, listed, percentText, suspectsIn, undecided } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { marginsOf } from "./judging/margins.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { LIVENESS_RULES } from "./liveness.rules.ts";

/** The error probabilities of the liveness tests. */
const schema = v.strictObject({
  /** Highest probability that a healthy chain has too few blocks by chance, and likewise that it has too long a gap. */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1)), LIVENESS_PROMISE.falseAlarm),
  /**
   * Lowest probability that a chain at half speed is caught. Runs that are too short to reach this probability are
   * `inconclusive`.
   */
  power: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1)), LIVENESS_PROMISE.power),
});

/**
 * Expects that the chain grows as fast as its stake allows, from the baseline to the end of the settle stage. There
 * must be enough blocks, and no gap may be longer than chance explains. For each slot, the expected growth follows from
 * the stake that was alive and connected.
 */
export const liveness: BuiltInExpectation<typeof schema> = {
  kind: "liveness",
  rule: "the chain grew as fast as its stake allows",
  rules: LIVENESS_RULES,
  options: schema,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  planning: {
    // There are two tests: the number of blocks, and the longest gap between them.
    falseAlarm: ({ falseAlarm }) => 2 * falseAlarm,
    describe({ falseAlarm, power }, _plan, forecast) {
      return [
        `at least ${forecast.minimumBlocks} of about ${Math.round(forecast.expectedBlocks)} expected blocks in ${forecast.windowSlots} slots, ` +
          `and no gap that is too long for chance (false-alarm probability ${falseAlarm})`,
        `a chain at half speed is detected in ${percentText(100 * forecast.powerAtHalfSpeed)} of runs; ${100 * power} % needs ${forecast.shortestWindowSlots} slots`,
      ];
    },

    /** A window that is too short for the required power is allowed, but makes the run inconclusive. */
    warn({ power }, plan, forecast, _nodeKind, asWritten) {
      if (forecast.windowSlots >= forecast.shortestWindowSlots) return [];
      const message =
        `the run may be inconclusive: its window of ${forecast.windowSlots} slots detects a chain at half speed with a probability of ${chance(forecast.powerAtHalfSpeed)}; ` +
        `${chance(power)} needs at least ${forecast.shortestWindowSlots} slots`;
      const hint = `Use a run of ${formatDuration(asWritten(shortestRunMs(plan, forecast)))} or more.`;
      return [{ code: "NR-PLAN-WINDOW", path: "durationMs", message, hint }];
    },
    pacePromise: (options) => options,
  },

  observing: {
    /**
     * Extends the run by a few slots if it is slightly too short to judge. That can happen when faults, steps or
     * requests that crash a node take stake offline.
     */
    suspects: suspectsIn((evidence, window, promise) => {
      const isPlanned = (one: RunEvent) =>
        one.type === "fault.started" || one.type === "control.called" || (one.type === "node.ended" && one.expected);
      if (!evidence.events.some(isPlanned)) return null;
      const { nodes } = evidence.plan.topology;
      const alive = foldStakeAlive(evidence, window);
      const slots = slotsOf(window);
      const limits = livenessLimits(
        slots.map((slot) => evidence.occupancy(alive.stakes(slot), stakeOf(nodes))),
        promise,
      );
      if (limits.conclusive || slots.length < shortestWindow(fullOccupancy(evidence), promise)) return null;
      return { nodes: [], forMs: (window.closedAt - window.openedAt) / 3 };
    }),
  },

  judge: withViolations(
    inWindow((evidence, window, promise) => {
      const { nodes } = evidence.plan.topology;
      const alive = foldStakeAlive(evidence, window);
      const chain = foldChain(evidence.events, window.closedSeq);
      const { canonical } = chain;
      const lowest = canonical[0];
      if (lowest && lowest.height > window.fromHeight + 1) {
        return undecided(
          `blocks of the chain from height ${window.fromHeight + 1} to ${lowest.height - 1} were not seen`,
        );
      }
      const total = stakeOf(nodes);
      const occupancy = (slot: number) => evidence.occupancy(alive.stakes(slot), total);
      const growth = { window, blocks: canonical, occupancy };
      const strict = judgeLiveness(growth, promise);
      const violations = strict.outcome === "failed" ? violationsOf(strict, canonical, window) : [];
      const isKnownBug = violations.length > 0 && violations.filter(evidence.fails).length === 0;
      const judgement = isKnownBug ? judgeLiveness(growth, promise, isKnownBug) : strict;
      const down = nodes
        .map(({ name }) => ({ name, slots: alive.slotsWithout(name) }))
        .filter(({ slots }) => slots > 0)
        .sort((a, b) => b.slots - a.slots)
        .map(
          ({ name, slots }) =>
            `${name} was down, unresponsive or cut off in ${slots} of ${judgement.figures.slots} slots`,
        );
      // Mention the slots in which no node with stake was up. No blocks are expected then, so a pass says nothing about
      // them.
      const empty = slotsOf(window).filter((slot) => alive.stakes(slot).length === 0).length;
      const without = empty === 0 ? "" : `; in ${counted(empty, "slot")} no node could make a block`;
      const findings = listed([...judgement.findings, ...down]);
      const shortfall = shortfallOf(evidence, chain, alive, window);
      const summary = judgement.summary + without + (shortfall?.text ? `; ${shortfall.text}` : "");
      const figures = { ...judgement.figures, ...shortfall?.figures };
      return { ...judgement, summary, figures, findings };
    }),
  ),

  results: {
    figures: () => [
      ...["slots", "blocks", "blocksUnseen", "expectedBlocks", "longestGap", "powerAtHalfSpeed"],
      ...["proposals", "expectedProposals"],
    ],
    margins: marginsOf([
      ["longestGap", "at most", "longestGap", "gaps"],
      ["blocks", "at least", "minimumBlocks", "gaps", "expectedBlocks"],
    ]),
  },
};

function violationsOf({ figures, limits }: Judgement, chain: readonly ChainBlock[], window: Window): Violation[] {
  const [blocks, needed, allowed] = [
    Number(figures["blocks"]),
    Number(limits["minimumBlocks"]),
    Number(limits["longestGap"]),
  ];
  const whole = { from: window.openedAt, to: window.closedAt };
  const missingMs = ((needed - blocks) / Number(figures["expectedBlocks"])) * (whole.to - whole.from);
  const tooFew = violation(
    "too-few-blocks",
    `${counted(blocks, "block")}, at least ${needed} needed`,
    lateIn(whole, missingMs),
    { blocks, missing: needed - blocks },
  );
  const gaps = gapsOf(window, chain).filter(({ slots, unseen }) => unseen === 0 && slots > allowed);
  return [
    ...(blocks < needed ? [tooFew] : []),
    ...gaps.map(({ fromSlot, slots }) => {
      const span = { from: slotStart(window, fromSlot), to: slotStart(window, fromSlot + slots) };
      const text = `no block in ${counted(slots, "slot")} from slot ${fromSlot} on`;
      return violation("gap-too-long", text, lateIn(span, (slots - allowed) * window.slotMs), { slots, fromSlot });
    }),
  ];
}

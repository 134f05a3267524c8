/**
 * Decides whether the nodes come back to one chain:
 *
 * 1. The check fails if a node that no fault affects is further behind than chance explains.
 * 2. It fails if the nodes don't share a chain within `withinMs` after a fault has ended. A fault that a later fault
 *    overtook isn't timed.
 * 3. It is inconclusive if the scenario has faults but none took effect and ended, or if the run ended before a fault's
 *    time limit, or if the delay of polling may explain why the nodes were late.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import type { Behind } from "../model/evidence/folds/climb.ts";
import { type Apart, type Convergence, foldConvergence } from "../model/evidence/folds/convergence.ts";
import { FALSE_ALARM, foldStaleness, stalenessLimitMs } from "../model/evidence/folds/staleness.ts";
import { between, pollGapMs, untilPolled } from "../model/evidence/measured.ts";
import { atTime, counted, duration, names } from "../model/evidence/text.ts";
import type { Plan } from "../model/plan.ts";
import { isWorkloadThat } from "../model/traits.ts";
import { positive } from "../plan/bounds.ts";
import { USUAL_SLOTS } from "../plan/forecast.ts";
import { hasWrittenLimit } from "../plan/request.ts";
import { aftermathOf } from "../workloads/faults/aftermath.ts";
import { slownessMs } from "../workloads/faults/slowness.ts";
import { CONVERGENCE_RULES } from "./convergence.rules.ts";
import { inWindow, listed, notJudged, resultWith } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { blurText, judgeLimit } from "./judging/limits.ts";
import { marginsOf } from "./judging/margins.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

const USUAL_MS = 10_000;
/** Nodes get this many slots to exchange their blocks, if that is longer than `USUAL_MS`. */
const EXCHANGE_SLOTS = 5;

/** The time that nodes get to converge on one chain after a fault. */
const schema = v.strictObject({
  /** Longest time from the end of a fault until all running nodes share one chain: at least two slots. */
  withinMs: v.optional(positive, USUAL_MS),
  /** Highest probability that a healthy node counts as fallen behind; 1e-6 if it is left out. */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1))),
});

/** The time limit must be at least two slots: one for nodes to exchange blocks, and one to report them. */
const MIN_SLOTS = 2;

/**
 * Expects that all nodes share one chain again within a time limit after each fault, and that no node lags behind the
 * others unless a fault affects it.
 */
export const convergence: BuiltInExpectation<typeof schema> = {
  kind: "convergence",
  rule: "all nodes soon share one chain after each fault",
  rules: CONVERGENCE_RULES,
  options: schema,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  planning: {
    lenientDefault: "withinMs",
    falseAlarm: ({ falseAlarm = FALSE_ALARM }, { topology }) => topology.nodes.length * falseAlarm,
    describe({ withinMs, falseAlarm }, plan, forecast) {
      const { slotMs } = plan.consensus;
      const lag = slotsText(stalenessLimitMs(forecast.windowSlots, slotMs, falseAlarm), slotMs);
      const ties = keepsTies(plan) ? ", not counting the time in which their chains are equally long" : "";
      return [
        ...(makesFaults(plan)
          ? [`all nodes share one chain again at most ${formatDuration(withinMs)} after each fault ended${ties}`]
          : []),
        `unless a fault affects it, no node is more than ${lag} behind the others`,
      ];
    },

    object({ withinMs }, plan) {
      const { slotMs } = plan.consensus;
      if (withinMs >= MIN_SLOTS * slotMs) return [];
      const message = `convergence within ${formatDuration(withinMs)} is less than ${MIN_SLOTS} slots of ${formatDuration(slotMs)}, which nodes need to exchange their blocks`;
      const hint = `Use at least ${formatDuration((MIN_SLOTS * slotMs) / plan.timeScale)}.`;
      return [{ code: "NR-PLAN-VALUE", path: "options.withinMs", message, hint }];
    },

    defaults(plan, nodeKind) {
      const { missesBlocks, backlogMs } = aftermathOf(plan);
      const usualMs = Math.max(USUAL_MS, (missesBlocks ? USUAL_SLOTS : EXCHANGE_SLOTS) * plan.consensus.slotMs);
      const withinMs = usualMs + backlogMs + slownessMs(plan, nodeKind);
      return withinMs > USUAL_MS || keepsTies(plan) ? { withinMs } : {};
    },
  },

  judge: withViolations(
    inWindow((evidence, window, { withinMs, falseAlarm }) => {
      const all = foldConvergence(evidence.events, withinMs, window.closedSeq, keepsTies(evidence.plan));
      const own = all.filter(({ isOvertaken }) => !isOvertaken);
      const outcomeOf = (one: Convergence) => judgeLimit(untilPolled(took(one), evidence.plan), "<=", withinMs);
      const late = own.filter(
        (one) => outcomeOf(one) === "failed" && window.closedAt >= one.endedAt + one.tiedMs + withinMs,
      );
      const open = own.filter((one) => one.sharedAt === null && !late.includes(one));
      const shared = own.filter(({ sharedAt }) => sharedAt !== null);
      const slowest = Math.max(0, ...shared.map(took));
      const slots = Math.max(1, window.toSlot - window.fromSlot + 1);
      const lagMs = stalenessLimitMs(slots, window.slotMs, falseAlarm);
      const { stale, longestLagMs } = foldStaleness(evidence, window, { limitMs: lagMs, graceMs: withinMs });
      const inSlots = (ms: number) => slotsText(ms, window.slotMs);
      const figures = {
        faults: all.length,
        overtaken: all.length - own.length,
        converged: own.length - late.length - open.length,
        late: late.length,
        slowestMs: shared.length === 0 ? null : slowest,
        stale: stale.length,
        longestLagMs: Math.round(longestLagMs),
      };
      // Don't blame a fault for nodes that also fell behind without any fault.
      const isStale = ({ node }: Apart) => stale.some((one) => one.node === node);
      const unconverged = [...late, ...open].filter(({ apart }) => apart.length === 0 || !apart.every(isStale));
      const findings = listed([...stale.map((one) => staleText(one, inSlots)), ...unconverged.map(convergenceText)]);
      const strays = stale.filter((one) => {
        const span = lateIn({ from: one.seenAt, to: one.reachedAt ?? window.closedAt }, one.lagMs - lagMs);
        // This is only the node's worst lag. It has no fields, because a known bug must match the node's other lags too.
        return evidence.fails(violation("node-fell-behind", staleText(one, inSlots), { node: one.node, ...span }));
      });
      const failing = late.filter((one) => {
        const span = { from: one.endedAt, to: one.sharedAt ?? window.closedAt };
        const ms = span.to - span.from - one.tiedMs;
        const fields = { fault: one.fault.kind, target: one.fault.target, ms, untilEnd: one.sharedAt === null };
        return evidence.fails(violation("not-converged", convergenceText(one), lateIn(span, ms - withinMs), fields));
      });
      const result = resultWith({ figures, limits: { withinMs, lagMs }, findings });
      const behind = `${inSlots(longestLagMs)} behind the others, at most ${inSlots(lagMs)} allowed`;
      const limit = `at most ${formatDuration(withinMs)} allowed`;
      const faults = counted(own.length, "fault");
      if (strays.length > 0) {
        return result(
          "failed",
          `${names(strays.map(({ node }) => node))} fell behind without a fault: up to ${behind}`,
        );
      }
      if (failing.length > 0) {
        const who = failing.flatMap(({ fault, apart }) =>
          apart.length > 0 ? apart.map(({ node }) => node) : fault.target,
        );
        const summary = `after ${failing.length} of ${faults}, nodes did not converge in time: ${names(who)}; ${limit}`;
        return result("failed", summary);
      }
      if (all.length === 0 && !makesFaults(evidence.plan)) {
        if (evidence.plan.topology.nodes.length === 1)
          return notJudged("one node has no other to converge with", figures);
        return result("passed", `no node was more than ${behind}`);
      }
      if (own.length === 0) return result("inconclusive", "no fault took effect and ended");
      if (open.length > 0) {
        const summary = `the window closed before ${counted(open.length, "fault")} had been over for ${formatDuration(withinMs)}`;
        return result("inconclusive", summary);
      }
      const facts = `all nodes shared a chain again after each of ${faults}, the slowest after ${duration(slowest)}`;
      // A late recovery that gets this far is a known bug.
      const unexcused = Math.max(0, ...shared.filter((one) => !late.includes(one)).map(took));
      if (unexcused <= withinMs) return result("passed", `${facts}; ${limit}`);
      return result("inconclusive", `${facts}, ${blurText(untilPolled(unexcused, evidence.plan), duration)}`, limit);
    }),
  ),

  results: {
    toJudge: "use at least two nodes, and a fault if you set within",
    isPartial: ({ figures }, plan) => figures["faults"] === 0 && hasWrittenLimit(plan, "convergence"),
    figures: () => ["faults", "overtaken", "converged", "late", "slowestMs", "stale", "longestLagMs"],
    measure({ plan, judgementOf }) {
      const { slowestMs, longestLagMs, faults, overtaken, converged } = judgementOf("convergence")?.figures ?? {};
      const [lagMs, gapMs] = [Number(longestLagMs), pollGapMs(plan)];
      // The slowest recovery is unknown if the nodes weren't seen to converge after some fault.
      const isWhole = Number(faults) === Number(overtaken) + Number(converged);
      return {
        slowestMs: { ...untilPolled(Number(slowestMs), plan), ...(!isWhole && { most: Infinity }) },
        // A poll shows both the start and the end of a lag late.
        longestLagMs: between(Math.max(0, lagMs - gapMs), lagMs, lagMs + gapMs, "polled"),
      };
    },
    margins: marginsOf([
      ["slowestMs", "at most", "withinMs", "lag"],
      ["longestLagMs", "at most", "lagMs"],
    ]),
    topics: ["stalls"],
  },
};

/**
 * Returns true if nodes keep the block that they saw first in a tie. Healthy nodes then stay on different branches
 * until one is longer.
 */
function keepsTies({ consensus }: Plan): boolean {
  return consensus.tieBreak === "first-seen";
}

function makesFaults({ workloads }: Plan): boolean {
  return workloads.some((component) => component.custom || isWorkloadThat("injectsFaults")(component));
}

/** Formats a time in slots: `5.2 slots`. */
function slotsText(ms: number, slotMs: number): string {
  return `${Math.round((10 * ms) / slotMs) / 10} slots`;
}

function staleText({ node, height, seenAt, reachedAt, lagMs }: Behind, inSlots: (ms: number) => string): string {
  const then = reachedAt === null ? "but it had not by the end of the window" : `and it did ${atTime(reachedAt)}`;
  return `${node} was ${inSlots(lagMs)} behind: the others reached height ${height} ${atTime(seenAt)}, ${then}`;
}

function took({ sharedAt, endedAt, tiedMs }: Convergence): number {
  return Math.max(0, (sharedAt ?? Number.POSITIVE_INFINITY) - endedAt - tiedMs);
}

function convergenceText(one: Convergence): string {
  const { fault, endedAt, sharedAt, tiedMs, apart } = one;
  const what = `${fault.fault} (${fault.kind} of ${fault.target}), ended ${atTime(endedAt)}`;
  const ties = tiedMs > 0 ? `, not counting ${duration(tiedMs)} of ties` : "";
  if (sharedAt !== null) return `${what}: all nodes shared a chain ${duration(took(one))} later${ties}`;
  return `${what}: ${apart.length === 0 ? "nodes were not seen to share a chain" : apart.map(apartText).join(", ")}`;
}

function apartText({ node, tip, height }: Apart): string {
  return tip === null
    ? `${node} reported no chain`
    : `${node} had not converged: it was at height ${height} on block ${tip.slice(0, 8)}`;
}

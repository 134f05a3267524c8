/**
 * Decides what the search of `findLimit` has shown:
 *
 * 1. Each rate that the search tried is judged again from the events. A rate stays undecided if the traffic fell behind
 *    its schedule.
 * 2. The rates give an interval for the limit. The check is inconclusive if they contradict each other.
 * 3. With `atLeast`, the check fails if the interval lies below that rate, and passes if it lies above. Without
 *    `atLeast`, it passes once the interval is narrow enough.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import { MAX_UNHEALTHY_PERCENT, measureLatency } from "../model/evidence/folds/start.ts";
import { foldTransactions, type TxLife } from "../model/evidence/folds/transactions.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import {
  type LimitInterval,
  limitInterval,
  nextRate,
  oneOfEachSlot,
  type ProbeOutcome,
  probeOutcome,
} from "../model/evidence/judgement/limit-search.ts";
import type { Plan } from "../model/plan.ts";
import type { Judgement, Outcome } from "../model/verdict.ts";
import { positive } from "../plan/bounds.ts";
import { metric } from "../plan/shown.ts";
import { type LimitOptions, type RateUnit, transactionsIn } from "../workloads/traffic/transactions/options.ts";
import { inWindow, listed, percentText, summarise, undecided } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { TRANSACTION_LIMIT_RULES } from "./transaction-limit.rules.ts";

/** Options for judging the result of `findLimit`. They default to the search's settings. */
const schema = v.strictObject({
  /** Percentage of transactions that must be included in time; null means as in `findLimit`. */
  percentile: v.optional(v.nullable(v.pipe(v.number(), v.minValue(1), v.maxValue(99.9))), null),
  /** Time limit for inclusion; null means as in `findLimit`. */
  withinMs: v.optional(v.nullable(positive), null),
  /** Lowest rate that the network must sustain, in the same unit as the rates of `findLimit`; null means none. */
  atLeast: v.optional(v.nullable(positive), null),
});
type Options = v.InferOutput<typeof schema>;

/** The plan's search, with this expectation's options applied. */
type Search = LimitOptions & { readonly per: RateUnit; readonly atLeast: number | null };

/** Judges the search of `findLimit` for the highest rate that the network sustains. */
export const transactionLimit: BuiltInExpectation<typeof schema> = {
  kind: "transaction-limit",
  rule: "the highest sustained rate was found",
  rules: TRANSACTION_LIMIT_RULES,
  options: schema,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,

  planning: {
    describe(options, plan) {
      const search = searchIn(plan, options);
      if (search === null) return ["no search to judge"];
      const { withinMs, per, atLeast } = search;
      const least = atLeast === null ? "" : `, at least ${metric(atLeast)} per ${per}`;
      return [
        `the highest rate at which ${metric(search.percentile)} % are included within ${formatDuration(withinMs)}, known to ${metric(100 * search.precision)} % with ${metric(100 * search.confidence)} % confidence${least}`,
      ];
    },

    object(options, plan) {
      const search = searchIn(plan, options);
      if (search === null) {
        const message = "transaction-limit has nothing to judge: the plan doesn't search for a limit";
        const hint = "Call findLimit on the transactions, or remove the expectation.";
        return [{ code: "NR-PLAN-EXPECTATION", path: "options", message, hint }];
      }
      const { per, atLeast } = search;
      if (atLeast === null || atLeast <= search.to) return [];
      const message = `the search tries ${metric(search.to)} transactions per ${per} at most, so it can't show that ${metric(atLeast)} are sustained`;
      const hint = `Extend the search to ${metric(atLeast)} or more, or lower atLeast to ${metric(search.to)}.`;
      return [{ code: "NR-PLAN-EXPECTATION", path: "options.atLeast", message, hint }];
    },

    dependsOnLoad: () => true,
  },

  judge: withViolations(inWindow(judge)),

  results: {
    figures: () => ["low", "high", "probes"],
  },
};

function searchIn(plan: Plan, { percentile, withinMs, atLeast }: Options): Search | null {
  const load = transactionsIn(plan);
  if (!load?.limit) return null;
  const { limit, per } = load;
  return { ...limit, percentile: percentile ?? limit.percentile, withinMs: withinMs ?? limit.withinMs, per, atLeast };
}

function judge(evidence: Judging, window: Window, options: Options): Judgement {
  const search = searchIn(evidence.plan, options);
  if (search === null) return undecided("the plan doesn't search for a limit");
  const { percentile, withinMs, precision, confidence, per, atLeast } = search;
  // The search chose its rates by the times at which polls showed the blocks.
  const probes = foldProbes(evidence.events, window, search, ({ block, intended }) => (block?.t ?? 0) - intended);
  const interval = limitInterval(search, probes);
  const found = outcomeOf(interval, probes, search);
  const failsAtBest = () => {
    const best = foldProbes(evidence.events, window, search, (life) => measureLatency(life, evidence, window).least);
    const { high } = limitInterval(search, best);
    return high !== null && high <= (atLeast ?? 0);
  };
  const { outcome, why } =
    found.outcome === "failed" && !failsAtBest()
      ? ({
          outcome: "inconclusive",
          why: `${found.why}; the delay of polling may explain that, and a longer time limit would decide`,
        } as const)
      : found;
  const isKnownBug =
    outcome === "failed" && !evidence.fails(violation("limit-too-low", why, {}, { rate: interval.high }));
  const aim = `${metric(percentile)} % included within ${formatDuration(withinMs)}`;
  return {
    ...summarise(isKnownBug ? "passed" : outcome, [why, `${aim}, ${probes.length} rates tried`]),
    figures: { low: interval.low, high: interval.high, per, closed: interval.closed, probes: probes.length },
    limits: { percentile, withinMs, precision, confidence, atLeast },
    findings: listed(probes.map((probe) => finding(probe, per))),
  };
}

function outcomeOf(
  interval: LimitInterval,
  probes: readonly ProbeEvidence[],
  search: Search,
): { readonly outcome: Outcome; readonly why: string } {
  const { per, atLeast } = search;
  const { low, high, closed, contradictory } = interval;
  const between = `${boundsText(low, high)} transactions per ${per}`;
  if (contradictory) {
    const why = `${metric(low ?? 0)} transactions per ${per} were sustained and ${metric(high ?? 0)} were not: the network changed in between`;
    return { outcome: "inconclusive", why };
  }
  if (atLeast !== null && high !== null && high <= atLeast) {
    return { outcome: "failed", why: `${between}, but at least ${metric(atLeast)} are required` };
  }
  if (atLeast !== null && low !== null && low >= atLeast) return { outcome: "passed", why: between };
  if (closed && atLeast === null) return { outcome: "passed", why: between };
  return { outcome: "inconclusive", why: `${between}: ${whyInconclusive(interval, probes, search)}` };
}

function boundsText(low: number | null, high: number | null): string {
  if (low === null)
    return high === null ? "the search found no bound for the limit in" : `the limit lies below ${metric(high)}`;
  return high === null
    ? `the limit lies above ${metric(low)}`
    : `the limit lies between ${metric(low)} and ${metric(high)}`;
}

/** Explains why the search did not find the limit precisely enough. */
function whyInconclusive(
  { low, high, closed }: LimitInterval,
  probes: readonly ProbeEvidence[],
  search: Search,
): string {
  const { per } = search;
  if (closed) return "the required rate is within this range";
  const late = probes.find(
    ({ generatorPercent, outcome }) => outcome === "undecided" && generatorPercent > MAX_UNHEALTHY_PERCENT,
  );
  if (probes.length === 0) return "the run ended while the first rate was being tried";
  if (late) return `the generator could not sustain ${metric(late.rate)} per ${per}`;
  const stuck = probes.find(({ event }) => !event.drained);
  if (stuck) return `the network did not recover from ${metric(stuck.rate)} per ${per}, so no other rate was tried`;
  if (low === null) return `not even ${metric(search.from)}, the lowest rate, was shown to be sustained`;
  if (high === null)
    return `${metric(search.to)}, the highest rate, was not shown to overload the network; search up to a higher rate`;
  return nextRate(search, probes) === null
    ? "the rates within this range were inconclusive; search with a lower precision"
    : "the drive ended before the search did";
}

function finding({ event, rate, of, inTime, generatorPercent, outcome }: ProbeEvidence, per: RateUnit): string {
  const late =
    generatorPercent === 0
      ? ""
      : `, the generator itself was late with ${percentText(generatorPercent)} of the transactions`;
  const drained = event.drained ? "" : ", and the network did not recover";
  return `${metric(rate)} per ${per}: ${outcome}, ${inTime} of ${of} in time${late}${drained}`;
}

/** The result of trying one rate during a search. */
interface ProbeEvidence {
  readonly event: EventOf<"limit.probe">;
  readonly rate: number;
  /** Number of judged transactions, one for each slot. */
  readonly of: number;
  /** Number of judged transactions that were included in time. */
  readonly inTime: number;
  /** Percentage of the counted transactions that the generator itself skipped or sent more than a slot late. */
  readonly generatorPercent: number;
  readonly outcome: ProbeOutcome;
}

/** Judges the probes of every search in the stream, by the given settings. */
function foldProbes(
  events: readonly RunEvent[],
  window: Window,
  search: Search,
  latencyOf: (life: TxLife) => number,
): readonly ProbeEvidence[] {
  const lives = Map.groupBy(
    foldTransactions(events, window.closedSeq).filter(({ invalid }) => invalid === null),
    ({ workload }) => workload,
  );
  const probes = events.filter((event) => event.type === "limit.probe");
  return probes.map((event) => {
    const counted = (lives.get(event.workload) ?? []).filter(
      ({ intended }) => intended >= event.countFrom && intended < event.countUntil,
    );
    const asked = oneOfEachSlot(counted, window);
    const inTime = asked.filter((life) => life.block !== null && latencyOf(life) <= search.withinMs).length;
    const late = counted.filter((life) => isGeneratorLate(life, window.slotMs)).length;
    const generatorPercent = counted.length === 0 ? 0 : (100 * late) / counted.length;
    const seen = probeOutcome(search, inTime, asked.length);
    const outcome = generatorPercent <= MAX_UNHEALTHY_PERCENT ? seen : "undecided";
    return { event, rate: event.rate, of: asked.length, inTime, generatorPercent, outcome };
  });
}

function isGeneratorLate({ startedAt, intended, missed, missedByGenerator }: TxLife, slotMs: number): boolean {
  if (missed !== null) return missedByGenerator;
  return startedAt !== null && startedAt - intended > slotMs;
}

import * as v from "valibot";
import { firstSeenAt, timeMade } from "../model/evidence/folds/applied.ts";
import { foldTransactions } from "../model/evidence/folds/transactions.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { between } from "../model/evidence/measured.ts";
import { counted } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { fullOccupancy } from "../model/stake.ts";
import type { Judgement } from "../model/verdict.ts";
import { positive } from "../plan/bounds.ts";
import { metric } from "../plan/shown.ts";
import { intendedWithin, loadStages, sendingMs } from "../workloads/traffic/transactions/load.ts";
import { RATE_UNIT, transactionsIn } from "../workloads/traffic/transactions/options.ts";
import { inWindow, summarise, undecided } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { blurText, judgeLimit } from "./judging/limits.ts";
import { marginsOf } from "./judging/margins.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { TRANSACTION_THROUGHPUT_RULES } from "./transaction-throughput.rules.ts";

/** The minimum rate at which transactions must be included in the chain. */
const schema = v.strictObject({
  /** Minimum rate of included transactions, averaged over the time in which traffic is sent. */
  atLeast: positive,
  /** Unit of the rate: `"block"`, at the pace of a healthy chain, or `"second"`. */
  per: v.optional(RATE_UNIT.entries.per, "block"),
});
type Options = v.InferOutput<typeof schema>;

/** Expects the chain to include transactions at a minimum rate during the drive. */
export const transactionThroughput: BuiltInExpectation<typeof schema> = {
  kind: "transaction-throughput",
  rule: "the chain includes enough transactions per block or second",
  rules: TRANSACTION_THROUGHPUT_RULES,
  options: schema,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: true,
  traits: ["limitsRate", "seesSymptoms"],

  planning: {
    describe({ atLeast, per }) {
      return [`at least ${metric(atLeast)} transactions included per ${per}, on average over the drive`];
    },

    object({ atLeast, per }, plan, { blockIntervalMs }) {
      const code = "NR-PLAN-EXPECTATION";
      const load = transactionsIn(plan);
      if (!load) {
        const message = "transaction-throughput has nothing to judge: the plan sends no transactions";
        return [{ code, path: "options", message, hint: "Call transactionsWith, or remove the expectation." }];
      }
      const stages = loadStages(load);
      const unitMs = per === "second" ? 1_000 : blockIntervalMs;
      const sent =
        (intendedWithin(stages, plan.durationMs, blockIntervalMs) * unitMs) / sendingMs(stages, plan.durationMs);
      if (sent >= atLeast) return [];
      const message = `the plan sends only ${metric(sent)} transactions per ${per} on average, so ${metric(atLeast)} can't be included`;
      return [
        {
          code,
          path: "options.atLeast",
          message,
          hint: `Raise the transaction rate, or set atLeast below ${metric(sent)}.`,
        },
      ];
    },

    dependsOnLoad: () => true,
  },

  judge: withViolations(inWindow(judge)),

  results: {
    figures: () => ["included", "rate"],
    measure(evidence, window, { per }) {
      const { included, rate } = measureRate(evidence, window, per) ?? {};
      return { included, rate };
    },
    margins: marginsOf([["rate", "at least", "atLeast", "slow-transactions"]]),
  },
};

/** Measures what was included while the traffic was sent. Returns null if there was no traffic. */
function measureRate(evidence: Evidence, window: Window, per: Options["per"]) {
  const { events } = evidence;
  const ended = events.find((event) => event.type === "stage.ended" && event.stage === "drive");
  const began = events.find((event) => event.type === "stage.started" && event.stage === "drive");
  const sent = foldTransactions(events, window.closedSeq).filter(({ invalid }) => invalid === null);
  if (!began || !ended || sent.length === 0) return null;

  const unitMs = per === "second" ? 1_000 : window.slotMs / fullOccupancy(evidence);
  const load = transactionsIn(evidence.plan);
  const until = load ? Math.min(ended.t, began.t + sendingMs(loadStages(load), Infinity)) : ended.t;
  const rateOf = (count: number) => (count * unitMs) / (until - began.t);
  // A block that was made just before the end may have been seen only after it.
  const blocks = sent.flatMap(({ block }) => block ?? []);
  const seen = blocks.filter((block) => firstSeenAt(events, block) <= until).length;
  const made = blocks.filter((block) => timeMade(evidence, window, block).least <= until).length;
  return {
    span: { from: began.t, to: until },
    included: between(seen, seen, made, "polled"),
    rate: between(rateOf(seen), rateOf(seen), rateOf(made), "polled"),
    unsent: sent.filter(({ missedByGenerator }) => missedByGenerator).length,
    rateOf,
  };
}

function judge(evidence: Judging, window: Window, { atLeast, per }: Options): Judgement {
  const measured = measureRate(evidence, window, per);
  if (!measured) return undecided("no transaction was sent");
  const { span, included, rate, unsent, rateOf } = measured;
  const facts = `${counted(included.value, "transaction")} included during the drive, ${metric(rate.value)} per ${per} (at least ${metric(atLeast)} needed)`;
  const found = judgeLimit(rate, ">=", atLeast);
  // The network might have reached the rate if the generator had sent everything on time.
  const wasLate = found === "failed" && rateOf(included.most + unsent) >= atLeast;
  const late = lateIn(span, (1 - rate.value / atLeast) * (span.to - span.from));
  const strict = wasLate ? "inconclusive" : found;
  const isKnownBug =
    strict === "failed" && !evidence.fails(violation("rate-too-low", facts, late, { rate: rate.value }));
  const outcome = isKnownBug ? "passed" : strict;
  const doubt = wasLate
    ? `the generator itself was late with ${counted(unsent, "transaction")}`
    : `the rate was ${metric(rate.value)}, ${blurText(rate, metric)}`;
  return {
    ...summarise(outcome, outcome === "inconclusive" ? [doubt, facts] : [facts]),
    figures: { included: included.value, rate: Number(rate.value.toPrecision(4)), per },
    limits: { atLeast },
    findings: [],
  };
}

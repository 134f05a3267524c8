/**
 * Decides whether the nodes included the transactions of the traffic:
 *
 * 1. It leaves out the transactions that couldn't be sent during a planned outage of all nodes.
 * 2. The check fails if more transactions were lost, refused or slow than the options allow.
 * 3. It fails if a node mishandled a transaction that was invalid on purpose, or dropped transactions that it had
 *    accepted.
 * 4. Without a failure, it is inconclusive if nothing was sent or accepted, if the traffic fell behind its schedule, or
 *    if a percentile has too few samples, or if a limit that the user wrote may have been broken.
 */

import * as v from "valibot";
import { foldChain } from "../model/evidence/folds/chain.ts";
import { MAX_UNHEALTHY_PERCENT, measureLatency } from "../model/evidence/folds/start.ts";
import { foldTransactions, type TxLife } from "../model/evidence/folds/transactions.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { Excuses } from "../model/evidence/judgement/excuses.ts";
import { LATENCY_METRICS, latencyMetrics } from "../model/evidence/latency.ts";
import { between } from "../model/evidence/measured.ts";
import { counted } from "../model/evidence/text.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { percent, positive } from "../plan/bounds.ts";
import { hasWrittenLimit } from "../plan/request.ts";
import { unhealthyGenerators } from "./generator-health.ts";
import { outsideOutages } from "./judging/fault-times.ts";
import { recordApplied } from "./judging/follow-streams.ts";
import { conclude, inWindow, listed, percentOf, percentText } from "./judging/judgements.ts";
import { lateIn, tooMany, violation } from "./judging/lateness.ts";
import { marginsOf } from "./judging/margins.ts";
import { minSamples } from "./judging/percentiles.ts";
import { type Judging, judgeViolations, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { TRANSACTION_INCLUSION_RULES } from "./transaction-inclusion.rules.ts";
import {
  hopelessLimits,
  inclusionSamples,
  LATENCY_BOUNDS,
  limitTexts,
  slowness,
} from "./transactions/inclusion-time.ts";
import { droppersOf, explainLoss, explainRefusal, FALSE_ALARM } from "./transactions/transaction-fate.ts";
import { judgeInvalid } from "./transactions/transaction-invalid.ts";
import { examineLosses } from "./transactions/transaction-losses.ts";
import { SPREAD_FALSE_ALARM } from "./transactions/transaction-spread.ts";

/** The default drop limit. Drops that are only inferred from blocks need this margin for error. */
const USUAL_DROPPED_PERCENT = 1;

/** An optional latency limit in ms. */
const latencyLimit = v.optional(v.nullable(positive), null);

/** Limits on lost, refused, dropped and slow transactions. */
const schema = v.strictObject({
  /** Minimum percentage of accepted transactions that must be in the chain. */
  minIncludedPercent: v.optional(percent, 100),
  /** Maximum percentage of transactions that may be refused by every node. */
  maxRefusedPercent: v.optional(percent, 1),
  /**
   * Maximum percentage of its accepted transactions that a node may drop. Unless you raise this limit, a single
   * transaction that a node provably lost fails the run. If you change it, a higher share never passes.
   */
  maxDroppedPercent: v.optional(percent, USUAL_DROPPED_PERCENT),
  /**
   * Highest probability that a node fails by chance although it stays within `maxDroppedPercent`; 1e-6 if it is left
   * out.
   */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1))),
  /**
   * Maximum percentage of transactions that the traffic generator may skip, or send more than a slot late. Above this
   * percentage, the run is `inconclusive`.
   */
  maxMissedOrLatePercent: v.optional(percent, MAX_UNHEALTHY_PERCENT),
  /** Limits on the time until inclusion; null means none. */
  p50Ms: latencyLimit,
  p90Ms: latencyLimit,
  // This option was added later. It has no default, so that the digests of existing plans don't change.
  p95Ms: v.optional(v.nullable(positive)),
  p99Ms: latencyLimit,
  p999Ms: latencyLimit,
  maxMs: latencyLimit,
  /** Minimum number of transactions for judging a percentile; null means automatic. */
  minSamples,
});
type Options = v.InferOutput<typeof schema>;

/** Expects that accepted transactions are in the chain by the end of the settle stage, and that few are refused. */
export const transactionInclusion: BuiltInExpectation<typeof schema> = {
  kind: "transaction-inclusion",
  rule: "accepted transactions are in the chain",
  rules: TRANSACTION_INCLUSION_RULES,
  options: schema,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,
  traits: ["judgesEachCase", "seesSymptoms"],

  planning: {
    lenientDefault: "maxDroppedPercent",
    // Each node is tested for drops and for slow gossip.
    falseAlarm: ({ falseAlarm = FALSE_ALARM }, { topology }) =>
      topology.nodes.length * (falseAlarm + SPREAD_FALSE_ALARM),
    describe(limits) {
      const { minIncludedPercent, maxRefusedPercent } = limits;
      const slowest = limitTexts(limits);
      return [
        `${minIncludedPercent} % of the accepted transactions included, at most ${maxRefusedPercent} % refused`,
        ...(slowest.length > 0 ? [`time until inclusion: ${slowest.join(", ")}`] : []),
      ];
    },

    warn(limits, plan, forecast) {
      const place = plan.expectations.findIndex(({ kind }) => kind === "transaction-inclusion");
      return hopelessLimits(limits, place, plan, forecast);
    },
    formerly: { minSamples: 1 },
    dependsOnLoad: (limits) => limitTexts(limits).length > 0,
  },

  observing: {
    async observe(ctx, limits) {
      if (limitTexts(limits).length > 0) await recordApplied(ctx);
    },
  },

  judge: withViolations(inWindow(judge)),

  results: {
    figures: () => [
      "planned",
      "started",
      "missed",
      "accepted",
      "refused",
      "refusedPercent",
      "included",
      "includedPercent",
      "final",
      "dropped",
      "resent",
      "lossesAllowed",
      "lossesNotAllowed",
      "inAbandonedBlocks",
      ...LATENCY_METRICS,
      "invalid",
      "invalidRefused",
      "invalidTaken",
      "invalidUnanswered",
      "invalidIncluded",
      "invalidNotRefused",
    ],
    latencies: inclusionSamples,
    measure(evidence, window, limits) {
      const accepted = foldTransactions(evidence.events, window.closedSeq).filter(
        (life) => life.invalid === null && isAccepted(life),
      );
      const all = droppersOf(evidence, window, accepted, limits.maxDroppedPercent, limits.falseAlarm);
      const count = (some: typeof all) => some.flatMap(({ findings }) => findings).length;
      const proven = count(all.filter(({ isProven }) => isProven));
      return { dropped: between(proven, proven, count(all), "inferred") };
    },
    margins: marginsOf([
      ["includedPercent", "at least", "minIncludedPercent", "lost-transactions"],
      ["refusedPercent", "at most", "maxRefusedPercent", "refusals"],
      ...LATENCY_BOUNDS,
    ]),
  },
};

function judge(evidence: Judging, window: Window, limits: Options): Judgement {
  const { minIncludedPercent, maxRefusedPercent, maxDroppedPercent, maxMissedOrLatePercent } = limits;
  const planned = outsideOutages(evidence, foldTransactions(evidence.events, window.closedSeq), isAccepted);
  const all = planned.judged;
  const lives = all.filter(({ invalid }) => invalid === null);
  const started = lives.filter(({ startedAt }) => startedAt !== null);
  const accepted = started.filter(isAccepted);
  const refused = started.filter((life) => !isAccepted(life));
  const included = accepted.filter(({ block }) => block !== null);
  const lost = accepted.filter(({ block }) => block === null);
  const includedPercent = percentOf(included.length, accepted.length);
  const refusedPercent = percentOf(refused.length, Math.max(1, started.length));
  const unhealthy = unhealthyGenerators(planned.paced, window.slotMs, maxMissedOrLatePercent, evidence.events);
  const times = included.map((life) => ({ ...measureLatency(life, evidence, window), from: life.intended }));
  const latencies = latencyMetrics(
    times.map(({ value }) => value),
    limits.p95Ms ? [95] : [],
  );
  const slow = slowness(times, latencies, limits);
  const forged = judgeInvalid(evidence, all, window);
  const chain = foldChain(evidence.events, window.closedSeq);
  const suspects = droppersOf(evidence, window, accepted, maxDroppedPercent, limits.falseAlarm);
  const droppers = suspects.filter(({ isProven }) => isProven);
  // Only the default limit has a margin for drops that may be chance.
  const isWritten =
    maxDroppedPercent !== USUAL_DROPPED_PERCENT || hasWrittenLimit(evidence.plan, transactionInclusion.kind);
  const excess = isWritten ? suspects.find(({ doubt }) => doubt)?.doubt : undefined;
  const drops = droppers.flatMap(({ findings }) => findings);

  const excuses = new Excuses(evidence.events);
  const inclusion = `${included.length} of ${accepted.length} accepted transactions included (${percentText(includedPercent)}, at least ${minIncludedPercent} % needed)`;
  const refusal = `${refused.length} of ${started.length} refused by every node asked (at most ${maxRefusedPercent} % allowed)`;
  const broken: Violation[] = [];
  if (includedPercent < minIncludedPercent) {
    const cases = lost.map(({ intended }) => lateIn({ from: intended, to: window.closedAt }));
    const allowed = (1 - minIncludedPercent / 100) * accepted.length;
    const fields = { percent: includedPercent };
    broken.push(tooMany(excuses, { kind: "transactions-not-included", text: inclusion, cases, allowed, fields }));
  }
  if (refusedPercent > maxRefusedPercent) {
    const cases = refused.map(({ intended, refusals }) =>
      lateIn({ from: intended, to: refusals.at(-1)?.t ?? window.closedAt }),
    );
    const allowed = (maxRefusedPercent / 100) * started.length;
    const fields = { percent: refusedPercent };
    broken.push(tooMany(excuses, { kind: "transactions-refused", text: refusal, cases, allowed, fields }));
  }
  for (const { text, limit, ms, allowedCount: allowed } of slow.filter(({ outcome }) => outcome === "failed")) {
    const cases = times
      .filter(({ value }) => value > ms)
      .map(({ from, value }) => lateIn({ from, to: from + value }, value - ms));
    broken.push(tooMany(excuses, { kind: "transactions-slow", text, cases, allowed, fields: { limit } }));
  }
  if (forged.failed) broken.push(...forged.facts.map((text) => violation("invalid-transaction-accepted", text)));
  for (const { node, summary: text, spans } of droppers) {
    const cases = spans.map((span) => lateIn(span));
    broken.push(
      tooMany(excuses, { kind: "transactions-dropped", text, cases, allowed: cases.length / 2, fields: { node } }),
    );
  }
  const tolerated = maxDroppedPercent > USUAL_DROPPED_PERCENT ? maxDroppedPercent : 0;
  const repairs = examineLosses(evidence, window, { accepted, chain }, tolerated);
  const losses = judgeViolations(evidence, repairs);
  const failing = broken.filter(evidence.fails);
  const failed = failing.length > 0 || losses.outcome === "failed";
  const repaired = repairs.facts === "" ? [] : [repairs.facts];
  const facts = [inclusion, refusal, ...repaired, ...planned.facts, ...slow.map(({ text }) => text), ...forged.facts];
  // A failure names only the limits that broke. The metrics have the rest.
  const summary = (
    failed
      ? [...failing.map(({ text }) => text), ...(losses.outcome === "failed" ? [losses.summary, ...repaired] : [])]
      : facts
  ).join("; ");
  const whyInconclusive = () => {
    if (started.length === 0) return "no transaction was sent";
    if (accepted.length === 0) return "no transaction was accepted";
    if (unhealthy.length > 0) return `${counted(unhealthy.length, "workload")} could not sustain the planned rate`;
    const open = slow.find(({ outcome }) => outcome === "inconclusive");
    if (open)
      return open.hasFewSamples ? "too few transactions for a percentile" : "a latency is too close to its limit";
    return excess ?? forged.undecided;
  };
  const ends = evidence.events
    .filter((event) => event.type === "node.ended")
    .filter((end) => end.seq < window.closedSeq);
  return {
    ...losses,
    ...conclude(failed, whyInconclusive(), summary),
    figures: {
      planned: all.length,
      started: started.length,
      missed: all.filter(({ missed }) => missed !== null).length,
      accepted: accepted.length,
      refused: refused.length,
      refusedPercent,
      included: included.length,
      includedPercent,
      final: included.filter(({ finalAt }) => finalAt !== null).length,
      dropped: drops.length,
      ...repairs.figures,
      inAbandonedBlocks: started.filter(({ orphanedIn }) => orphanedIn.length > 0).length,
      ...latencies,
      ...forged.figures,
    },
    limits: {
      minIncludedPercent,
      maxRefusedPercent,
      maxDroppedPercent,
      maxMissedOrLatePercent,
      ...Object.fromEntries(slow.map(({ limit, ms }) => [limit, ms])),
    },
    findings: listed([
      ...forged.findings,
      ...losses.findings,
      ...drops,
      ...lost.map((life) => explainLoss(life, ends, chain)),
      ...refused.map(explainRefusal),
      ...unhealthy,
    ]),
  };
}

/** Returns whether a node accepted the transaction. If the answer was lost, a block that contains it is proof. */
function isAccepted(life: TxLife): boolean {
  return life.acceptances.length > 0 || life.block !== null;
}

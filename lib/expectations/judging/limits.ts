/** The one rule by which every limit is compared with a figure. */

import type { Blur, Measured } from "../../model/evidence/measured.ts";
import type { Outcome } from "../../model/verdict.ts";

export const COMPARISONS = ["<", "<=", ">", ">=", "=="] as const;
export type Comparison = (typeof COMPARISONS)[number];

/** Returns true if the value is within the limit. */
export function keepsTo(value: number, op: Comparison, limit: number): boolean {
  if (op === "<") return value < limit;
  if (op === "<=") return value <= limit;
  if (op === ">") return value > limit;
  if (op === ">=") return value >= limit;
  return value === limit;
}

/** A limit passes if it holds wherever the truth lies, and fails if it holds nowhere. Otherwise it is inconclusive. */
export function judgeLimit({ least, most }: Pick<Measured, "least" | "most">, op: Comparison, limit: number): Outcome {
  const kept = [least, most].filter((bound) => keepsTo(bound, op, limit)).length;
  if (kept === 2) return "passed";
  return kept === 1 || (least < limit && limit < most) ? "inconclusive" : "failed";
}

const OUTSIDE = "a limit outside that range would decide";

/** For each reason, why the figure is inexact, and what would decide. */
const BLURS: Readonly<Record<Blur, readonly [why: string, remedy: string]>> = {
  polled: ["the nodes were polled for it", OUTSIDE],
  streamed: ["the nodes' streams arrive with a delay", OUTSIDE],
  sampled: ["it can change between two samples", "a threshold on a percentile of the samples would decide"],
  ended: ["a node ended or went silent after a sample", "a run in which that node stays up would decide"],
  ticks: ["the system counts CPU time in steps of 10 ms", OUTSIDE],
  unanswered: ["a failed request has no time", "a run without a fault on that node would decide"],
  inferred: ["some drops were only inferred from blocks", "a longer run would decide"],
  anonymous: ["the leaders of some blocks are unknown", "a log level that shows the nodes' proposals would decide"],
};

/** Says why a limit couldn't be judged, and what would decide. The text continues the figure's value. */
export function blurText({ least, most, blur }: Measured, shown: (value: number) => string): string {
  const [why, remedy] = blur ? BLURS[blur] : ["the figure is rounded", OUTSIDE];
  const range = Number.isFinite(most)
    ? Number.isFinite(least)
      ? `anything from ${shown(least)} to ${shown(most)}`
      : "lower"
    : "higher";
  return `but may have been ${range}, because ${why}; ${remedy}`;
}

/**
 * Returns about how many cases prove that a measured share is above its limit, by Chernoff's bound. Both are fractions
 * of 1.
 */
export function casesToProve(share: number, limit: number, falseAlarm: number): number {
  const part = (one: number, other: number) => (one === 0 ? 0 : one * Math.log(one / other));
  return Math.ceil(-Math.log(falseAlarm) / (part(share, limit) + part(1 - share, 1 - limit)));
}

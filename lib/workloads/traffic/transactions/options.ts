import * as v from "valibot";
import type { Plan } from "../../../model/plan.ts";
import { MAX_WALLETS, notNegative, percent, positive, wholeFromOne } from "../../../plan/bounds.ts";

/** Units of a rate: blocks at the pace of a healthy chain, or seconds of the run's clock. */
const RATE_UNITS = ["block", "second"] as const;
export type RateUnit = (typeof RATE_UNITS)[number];
/** Schema for a builder call that sets only the unit. */
export const RATE_UNIT = v.strictObject({ per: v.picklist(RATE_UNITS) });

/** A period of the load with its own rate. */
const StageSchema = v.strictObject({
  /** How long the stage lasts. */
  forMs: positive,
  /** Rate at the start of the stage, in the unit `per`. */
  rate: notNegative,
  /** Rate at the end of the stage, reached linearly; null keeps the rate constant. */
  to: v.optional(v.nullable(notNegative), null),
  per: v.optional(v.picklist(RATE_UNITS), "block"),
});

/** A search for the highest rate of transactions that the network sustains. */
export const LimitOptionsSchema = v.strictObject({
  /**
   * Percentage of transactions that must be included in time. Values above 99.9 would need impractically long searches.
   */
  percentile: v.pipe(v.number(), v.minValue(1), v.maxValue(99.9)),
  /** Time limit for inclusion, counted from the moment when the transaction was due. */
  withinMs: positive,
  /** Lowest and highest rate to try. */
  from: positive,
  to: positive,
  /** Largest width of the resulting interval, as a fraction of its lower end. */
  precision: v.optional(v.pipe(v.number(), v.minValue(0.01), v.maxValue(1)), 0.1),
  /** Probability that the limit lies in that interval. */
  confidence: v.optional(v.pipe(v.number(), v.minValue(0.5), v.maxValue(0.999)), 0.95),
  /** Warm-up time at each new rate; null, the default, means `withinMs / precision`. */
  warmUpMs: v.optional(v.nullable(notNegative), null),
});
export type LimitOptions = v.InferOutput<typeof LimitOptionsSchema>;

/** Kinds of transactions that no honest node may put into a block. */
export const INVALID_KINDS = ["wrong-signature", "overspend", "double-spend", "unknown-note"] as const;
export type InvalidKind = (typeof INVALID_KINDS)[number];

/** Transfers between wallets. They are sent on a fixed schedule, however fast the network responds. */
export const TransactionsOptionsSchema = v.strictObject({
  /** Rate for the whole network, in the unit `per`. It can be fractional, and is ignored if `stages` is set. */
  rate: v.optional(positive, 1),
  per: v.optional(v.picklist(RATE_UNITS), "block"),
  /** Consecutive periods of the load, each with its own rate. Nothing is sent after the last one. */
  stages: v.optional(v.array(StageSchema), []),
  /** A search for the highest rate, which replaces `rate` and `stages`. */
  limit: v.optional(v.nullable(LimitOptionsSchema), null),
  /** Number of wallets that take part, starting with the first; null means all. */
  users: v.optional(v.nullable(v.pipe(wholeFromOne, v.maxValue(MAX_WALLETS))), null),
  /** Percentage of transfers that go to another wallet; the rest go back to the sender. */
  othersPercent: v.optional(percent, 0),
  /** Groups of wallets with their own percentage, starting with the first wallet. All others use `othersPercent`. */
  groups: v.optional(v.array(v.strictObject({ users: wholeFromOne, othersPercent: percent })), []),
  /** Deliberately invalid transactions to mix in. */
  invalid: v.optional(
    v.strictObject({
      /** Percentage of all transactions that are invalid. */
      percent: v.optional(percent, 0),
      /** The kinds to send, in turn. */
      kinds: v.optional(v.pipe(v.array(v.picklist(INVALID_KINDS)), v.minLength(1)), [...INVALID_KINDS]),
    }),
    {},
  ),
});
export type TransactionsOptions = v.InferOutput<typeof TransactionsOptionsSchema>;

/** Returns the options of the plan's built-in transactions workload, if it has one. */
export function transactionsIn({ workloads }: Plan): TransactionsOptions | undefined {
  const workload = workloads.find(({ kind, custom }) => kind === "transactions" && !custom);
  return workload && v.parse(TransactionsOptionsSchema, workload.options);
}

/** Returns, for each wallet in a group, the percentage of its transfers that go to other wallets. */
export function groupedShares({ groups }: Pick<TransactionsOptions, "groups">): readonly number[] {
  return groups.flatMap(({ users, othersPercent }) => Array<number>(users).fill(othersPercent));
}

/** Returns true if wallets may pay each other. Then a note's owner can't be known in advance. */
export function paysOthers({ othersPercent, groups }: Pick<TransactionsOptions, "othersPercent" | "groups">): boolean {
  return othersPercent > 0 || groups.some((group) => group.othersPercent > 0);
}

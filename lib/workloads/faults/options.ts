import * as v from "valibot";
import { MAX_NODES, positive, wholeFromOne } from "../../plan/bounds.ts";
import { TIMES } from "./fields.ts";
import type { FaultKind } from "./kind.ts";
import { FAULT_KINDS, type FaultName } from "./kinds.ts";

/*
 * Options of the chaos workload, as plain JSON in the plan. A number whose key ends in `Ms` is a duration in
 * milliseconds: scenarios write it as a `Duration`, and a profile scales it.
 */

/** A fault's options as the plan stores them. */
export type FaultOptions = {
  readonly [K in FaultName]: { readonly kind: K } & ((typeof FAULT_KINDS)[K] extends FaultKind<infer Options>
    ? Options
    : never);
}[FaultName];

export const FaultSchema = v.variant(
  "kind",
  Object.entries(FAULT_KINDS).map(([kind, { fields }]) => {
    const options = Object.values({ ...TIMES, ...fields }).map(({ key, schema }) => [key, schema] as const);
    return v.strictObject({ kind: v.literal(kind), ...Object.fromEntries(options) });
  }),
) as unknown as v.GenericSchema<unknown, FaultOptions>;

export const RandomRestartsSchema = v.strictObject({
  /** Shortest time between two restarts. */
  minDelayMs: v.optional(positive, 10_000),
  /** Longest time between two restarts. */
  maxDelayMs: v.optional(positive, 30_000),
  /** Shortest time before the same node is restarted again. */
  targetCooldownMs: v.optional(positive, 60_000),
  includeValidators: v.optional(v.boolean(), true),
  includeExecutors: v.optional(v.boolean(), true),
});
export type RandomRestarts = v.InferOutput<typeof RandomRestartsSchema>;

/** Options of the chaos workload: random restarts, and scheduled faults of any kind. */
export const ChaosOptionsSchema = v.strictObject({
  restart: v.optional(v.nullable(RandomRestartsSchema), null),
  faults: v.optional(v.array(FaultSchema), []),
  /** The maximum number of nodes that faults may take down at the same time. */
  maxUnavailable: v.optional(v.pipe(wholeFromOne, v.maxValue(MAX_NODES)), 1),
  /** Set if faults may take down half of the stake or more. */
  allowsQuorumLoss: v.optional(v.literal(true)),
});
export type ChaosOptions = v.InferOutput<typeof ChaosOptionsSchema>;
/** The limits on how much of the network faults may take down. */
export type OutageLimits = Pick<ChaosOptions, "maxUnavailable" | "allowsQuorumLoss">;

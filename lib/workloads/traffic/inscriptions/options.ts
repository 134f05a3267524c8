import * as v from "valibot";
import { positive, wholeFromOne } from "../../../plan/bounds.ts";
import { ratePerBlock, SENDERS_PER_TX } from "../transactions/load.ts";
import { RATE_UNIT } from "../transactions/options.ts";

/** Maximum size of a message. Its hex encoding must fit into a request to a node. */
export const MAX_INSCRIPTION_BYTES = 1_000_000;

/** Options of the workload that writes messages to channels at a steady rate. */
export const InscriptionsOptionsSchema = v.strictObject({
  /** Rate across all channels, in the unit `per`. It can be fractional. */
  rate: v.optional(positive, 1),
  per: v.optional(RATE_UNIT.entries.per, "block"),
  /** Number of channels; null means twice as many as the rate needs. */
  channels: v.optional(v.nullable(v.pipe(wholeFromOne, v.maxValue(10_000))), null),
  /** Size of each message in bytes. */
  size: v.optional(v.pipe(wholeFromOne, v.maxValue(MAX_INSCRIPTION_BYTES)), 100),
});
export type InscriptionsOptions = v.InferOutput<typeof InscriptionsOptionsSchema>;

/**
 * Returns the number of channels to use. By default, it is twice as many as the rate needs: after a fault, some messages
 * arrive late and block their channels.
 */
export function channelCount({ channels, rate, per }: InscriptionsOptions, blockIntervalMs: number): number {
  return channels ?? 2 * channelsFor(ratePerBlock(rate, per, blockIntervalMs));
}

/** Returns the number of channels that this rate needs, given that each can have only one pending message. */
export function channelsFor(perBlock: number): number {
  return Math.ceil(perBlock * SENDERS_PER_TX);
}

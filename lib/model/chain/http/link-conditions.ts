import * as v from "valibot";

/**
 * Conditions that an embedded node applies to everything it sends to one peer. `blocked` cuts the link in both
 * directions: there is no connection while either end blocks the other.
 */
export const linkConditionsSchema = v.strictObject({
  delayMs: v.optional(v.pipe(v.number(), v.minValue(0)), 0),
  /** The maximum random delay added to each frame. Frames still arrive in order. */
  jitterMs: v.optional(v.pipe(v.number(), v.minValue(0)), 0),
  /** Probability that a frame is dropped. */
  loss: v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(1)), 0),
  blocked: v.optional(v.boolean(), false),
});
export type LinkConditions = v.InferOutput<typeof linkConditionsSchema>;

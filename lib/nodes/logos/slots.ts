import * as v from "valibot";
import { u64Schema } from "../../model/chain/json.ts";
import type { ReportedSlots } from "../../model/node/node-client.ts";

const inErasSchema = v.object({
  genesis_time: v.pipe(v.string(), v.transform(Date.parse), v.finite()),
  current_slot: u64Schema,
  current_epoch: u64Schema,
  /** The slot timing of each era, keyed by the era's first epoch. */
  era_timings: v.record(
    v.pipe(v.string(), v.digits()),
    v.object({ slot_duration_ms: u64Schema, slots_per_epoch: u64Schema }),
  ),
});

/**
 * Reads the slot timing of a chain with eras. If their slot lengths differ, it computes the time of slot 0 as if all
 * slots had the current length.
 */
function ofEras(time: v.InferOutput<typeof inErasSchema>): ReportedSlots {
  const eras = Object.entries(time.era_timings).filter(([first]) => Number(first) <= time.current_epoch);
  const slotMs = eras.at(-1)?.[1].slot_duration_ms ?? null;
  if (slotMs === null) return { slotMs, chainStartMs: time.genesis_time, slot: time.current_slot };
  const shifts = eras.map(([first, { slot_duration_ms, slots_per_epoch }], index) => {
    const epochs = Number(eras[index + 1]?.[0] ?? first) - Number(first);
    return epochs * slots_per_epoch * (slot_duration_ms - slotMs);
  });
  return { slotMs, chainStartMs: shifts.reduce((sum, shift) => sum + shift, time.genesis_time) };
}

/** Reads both forms of `/time/info`. */
export const slotsSchema: v.GenericSchema<unknown, ReportedSlots> = v.lazy((answer) =>
  v.is(v.object({ era_timings: v.unknown() }), answer)
    ? v.pipe(inErasSchema, v.transform(ofEras))
    : v.pipe(
        v.object({ slot_duration_ms: u64Schema, genesis_time_unix_ms: u64Schema }),
        v.transform(
          (time): ReportedSlots => ({ slotMs: time.slot_duration_ms, chainStartMs: time.genesis_time_unix_ms }),
        ),
      ),
);

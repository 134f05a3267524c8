import * as v from "valibot";

/** The maximum number of nodes. Each local node needs its own address from a range of 65,536. */
export const MAX_NODES = 65_000;
export const MAX_WALLETS = 1_000_000;
/** The most notes that all named wallets together can have in the genesis. */
export const MAX_NAMED_NOTES = 20_000;
/** The tokens that `wallets(n)` gives each wallet, as in the original Rust test framework. */
export const DEFAULT_FUNDS_PER_WALLET = 100;
/** The value of the note that gives a node its stake, as in the original Rust test framework. */
export const DEFAULT_STAKE = 1_000;
export const DEFAULT_RUN_MS = 60_000;
/** The minimum length of a run in slots, as in the original Rust test framework. */
export const MIN_RUN_SLOTS = 2;

/** The maximum number of peer links, which is enough for a full mesh of 1,000 nodes. */
export const MAX_LINKS = 500_000;
/**
 * The maximum number of slots that a run can check (55 hours of 2 s slots), because the checks' limits are computed
 * slot by slot.
 */
export const MAX_WINDOW_SLOTS = 100_000;
/** The maximum number of faults in a run, which is enough for one every 10 s of the longest run with 2 s slots. */
export const MAX_FAULTS = 20_000;
/** The minimum fraction of slots that must be expected to have a block. */
export const MIN_OCCUPANCY = 0.001;

/* Schemas that options of workloads, faults and expectations have in common. */

export const positive = v.pipe(v.number(), v.gtValue(0), v.finite());
export const notNegative = v.pipe(v.number(), v.minValue(0), v.finite());
export { wholeFromOne } from "../model/plan.ts";
export const percent = v.pipe(v.number(), v.minValue(0), v.maxValue(100));
export const noOptions = v.strictObject({});

/** The default limit on the time of all steps together. */
export const DEFAULT_STEPS_MS = 3_600_000;

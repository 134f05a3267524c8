import * as v from "valibot";

/** Most nodes in a network: each local node has its own address in a range of 65,536. */
export const MAX_NODES = 65_000;
/** Most wallets in a genesis. */
export const MAX_WALLETS = 1_000_000;
/** Tokens that `wallets(n)` gives each wallet, as in the Rust framework. */
export const DEFAULT_FUNDS_PER_WALLET = 100;
/** Value of a node's leader note, as in the Rust framework. */
export const DEFAULT_STAKE = 1_000;
/** Default duration of a run. */
export const DEFAULT_RUN_MS = 60_000;
/** Fewest slots in a run, as in the Rust framework. */
export const MIN_RUN_SLOTS = 2;

/** Most links between peers: a full mesh of 1,000 nodes. */
export const MAX_LINKS = 500_000;
/** Most slots in a judged window: 55 hours of 2 s slots. Limits are computed exactly, slot by slot. */
export const MAX_WINDOW_SLOTS = 100_000;
/** Lowest share of slots with a block that a plan may have. */
export const MIN_OCCUPANCY = 0.001;

/* Schemas that options of workloads, faults and expectations have in common. */

export const positive = v.pipe(v.number(), v.gtValue(0), v.finite());
export const notNegative = v.pipe(v.number(), v.minValue(0), v.finite());
export { wholeFromOne } from "../model/plan.ts";
export const percent = v.pipe(v.number(), v.minValue(0), v.maxValue(100));
export const noOptions = v.strictObject({});

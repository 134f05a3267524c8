import { resolve } from "node:path";

export const STAND_IN = resolve(import.meta.dirname, "../stand-in/logos-blockchain-node");

/**
 * The path of the real node, if `scripts/soak real-node` names one. The tests use a separate variable, so that a
 * developer's LOGOS_BLOCKCHAIN_NODE_BIN doesn't affect the other tests.
 */
export const REAL_NODE = process.env["NOMOS_RUN_TEST_NODE"] || undefined;

/** The program for tests that must pass with both the stand-in and the real node. */
export const LOGOS_NODE = REAL_NODE ?? STAND_IN;

/** The flags for a run that restarts a node. The stand-in imitates the races of restarts, but is no confirmed build. */
export const WITH_RACES: readonly string[] = ["--tolerate-bug", "all"];

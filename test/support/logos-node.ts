import { resolve } from "node:path";

export const STAND_IN = resolve(import.meta.dirname, "../stand-in/logos-blockchain-node");

/**
 * The path of the real node, if `scripts/soak real-node` names one. The tests use a separate variable, so that a
 * developer's LOGOS_BLOCKCHAIN_NODE_BIN doesn't affect the other tests.
 */
export const REAL_NODE = process.env["NOMOS_RUN_TEST_NODE"] || undefined;

/** The program for tests that must pass with both the stand-in and the real node. */
export const LOGOS_NODE = REAL_NODE ?? STAND_IN;

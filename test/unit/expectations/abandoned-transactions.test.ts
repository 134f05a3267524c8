import assert from "node:assert/strict";
import test from "node:test";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import { evictedIn } from "../../../lib/nodes/real/proposals.ts";
import { planOf, Recording } from "../../support/recording.ts";

const node = "validator-0";
const PLAN = planOf({ validators: 2, executors: 0 });

/** The node leaves a block with the `abandoned` transactions for a longer branch, and then leads. */
function isLost({
  abandoned = ["t"],
  inBranch = [] as string[],
  inNext = [] as string[],
  logged = "(0 removed)",
  plan = PLAN,
}) {
  const evicted = evictedIn(`proposed block HeaderId(b4) with 0 transactions ${logged}`);
  const run = new Recording(plan)
    .boot()
    .at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 })
    .at(100, "node.online", { node, start: 1 })
    .block(1)
    .at(4_000, "block.proposed", { node, block: "x2", evicted: 1 })
    .block(2, { branch: "x", parent: "b1", on: [node], txs: abandoned })
    .block(2, { on: ["validator-1"], txs: inBranch })
    .block(3)
    .at(10_000, "block.proposed", { node, block: "b4", ...(evicted !== undefined && { evicted }) })
    .block(4, { slot: 5, txs: inNext })
    .at(10_500, "block.used", { block: "b4", gas: 0, bytes: 100 * inNext.length, uncleSlots: [] });
  const { violations = [] } = chainRules.judge(run.evidence(), {});
  return violations.some(({ kind }) => kind === "abandoned-transaction-lost");
}

test("a leader fails if its next block lacks a transaction from a branch that it has abandoned", () => {
  assert.deepEqual([{}, { inNext: ["t"] }, { inBranch: ["t"] }].map(isLost), [true, false, false]);
});

test("a leader may omit an abandoned branch's transaction that may have been evicted or didn't fit", () => {
  const full = Array.from({ length: 1_024 }, (_, n) => `other${n}`);
  assert.deepEqual([{ logged: "(1 removed)" }, { logged: "" }, { inNext: full }].map(isLost), [false, false, false]);
});

test("a leader may omit an abandoned branch's transaction that was made before its block's era", () => {
  // An epoch has three slots, so the second one begins between the abandoned block and the leader's next.
  const withEraFrom = (first: number) => {
    const epoch = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
    return {
      plan: { ...PLAN, consensus: { ...PLAN.consensus, k: 1, f: 1 }, chain: { epoch, eras: [{ epoch: first }] } },
    };
  };
  assert.deepEqual([withEraFrom(1), withEraFrom(2)].map(isLost), [false, true]);
});

test("a leader fails if it has lost more transactions than it logs as removed", () => {
  const busy = { abandoned: ["t", "u", "v"], logged: "(1 removed)" };
  assert.deepEqual([busy, { ...busy, inNext: ["t"] }, { ...busy, inNext: ["t", "u"] }].map(isLost), [
    true,
    true,
    false,
  ]);
});

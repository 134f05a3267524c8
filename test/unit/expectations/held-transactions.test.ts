import assert from "node:assert/strict";
import test from "node:test";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import { planOf, Recording } from "../../support/recording.ts";

const node = "validator-0";

/**
 * Returns true if the leader is blamed for omitting a transaction that depends on another. The node accepts that
 * transaction at `acceptedAt`, and makes block 3 in the slot that begins at 10 s.
 */
function isLeftOut({
  acceptedAt = 9_000,
  inSecond = [] as string[],
  inThird = ["parent"],
  ledBetween = false,
  at = 10_100,
  isLogged = true,
  hasSecond = true,
}) {
  const run = new Recording(planOf({ validators: 2, executors: 0 }))
    .boot()
    .at(100, "chain.protocol", { isPlanned: true, storesWithinMs: 0 })
    .at(100, "node.online", { node, start: 1 })
    .block(1)
    .at(7_000, "operation.made", { n: 0, tx: "child", role: "valid", what: "a payment", after: "parent" })
    .at(acceptedAt, "operation.offered", { tx: "child", node, answer: "accepted" });
  if (ledBetween) run.at(8_100, "block.proposed", { node, block: "b2" });
  if (hasSecond) run.block(2, { slot: 4, txs: inSecond });
  const height = hasSecond ? 3 : 2;
  if (isLogged) run.at(10_100, "block.proposed", { node, block: `b${height}`, at });
  run
    .block(height, { slot: 5, txs: inThird, ...(!isLogged && { leader: node }) })
    .at(10_500, "block.used", { block: `b${height}`, gas: 0, bytes: 100 * inThird.length, uncleSlots: [] });
  const { violations = [] } = chainRules.judge(run.evidence(), {});
  return violations.some(({ kind }) => kind === "held-transaction-left-out");
}

test("a leader fails if its next block lacks a valid transaction that it has accepted", () => {
  assert.deepEqual([{}, { inSecond: ["parent"], inThird: [] }].map(isLeftOut), [true, true]);
  assert.deepEqual([{ inThird: ["parent", "child"] }, { inSecond: ["parent", "child"] }].map(isLeftOut), [
    false,
    false,
  ]);
});

test("a leader may omit a transaction if it arrived late, if its parent is missing, if the block is full, or if it arrived before the leader's previous block", () => {
  const full = ["parent", ...Array.from({ length: 1_023 }, (_, n) => `other${n}`)];
  const cases = [{ acceptedAt: 10_050 }, { inThird: [] }, { inThird: full }, { acceptedAt: 7_100, ledBetween: true }];
  assert.deepEqual(cases.map(isLeftOut), [false, false, false, false]);
});

test("a leader isn't blamed for omitting a transaction if its clock started the slot early", () => {
  assert.deepEqual([{ acceptedAt: 9_700 }, { acceptedAt: 9_400, at: 9_350 }].map(isLeftOut), [false, false]);
});

test("without its log, a leader is blamed for omitting a transaction only if it can't have put the transaction into an earlier block that lost a tie", () => {
  const cases = [false, true].map((hasSecond) => ({ isLogged: false, hasSecond }));
  assert.deepEqual(cases.map(isLeftOut), [true, false]);
});

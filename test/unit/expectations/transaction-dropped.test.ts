import assert from "node:assert/strict";
import test from "node:test";
import { transactionInclusion } from "../../../lib/expectations/transaction-inclusion.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 3, executors: 0 });
const judge = (recording: Recording) =>
  transactionInclusion.judge(recording.evidence(), optionsOf(transactionInclusion));

interface Story {
  /** Number of transactions that validator-1 accepts in slot 5. */
  readonly taken: number;
  /** Number of transactions that are resubmitted to validator-2 in slot 9, because no block has them. */
  readonly again: number;
  /** True if validator-2 already has the transactions. */
  readonly duplicate?: boolean;
  /** Leader of the blocks in slots 6 to 8, which contain none of these transactions. */
  readonly leader?: string;
  /** True if validator-1 is paused in the meantime. */
  readonly paused?: boolean;
  /** True if a longer branch than that of validator-1 existed when it accepted the transactions. */
  readonly forked?: boolean;
  /** True if the blocks of validator-1 have another transaction. */
  readonly full?: boolean;
  readonly chain?: Plan["chain"];
}

function run({
  taken,
  again,
  duplicate = false,
  leader = "validator-1",
  paused = false,
  forked = false,
  full = false,
  chain,
}: Story): Recording {
  const recording = new Recording({ ...plan, chain });
  recording.boot().opened(2, 0);
  const names = Array.from({ length: taken }, (_, n) => `tx${n}`);
  const ask = (t: number, node: string, tx: string, n: number, known: boolean) =>
    recording
      .at(t, "tx.submitted", { workload: "transactions", n, tx, node, intended: 10_000 })
      .at(t, "tx.accepted", known ? { tx, node, duplicate: true } : { tx, node });
  for (let height = 1; height <= 4; height++) recording.block(height, { leader: "validator-0" });
  if (forked) recording.block(5, { slot: 4, branch: "a", parent: "b4", on: ["validator-0"] });
  for (const [n, tx] of names.entries()) {
    recording.at(10_000, "tx.planned", { workload: "transactions", n, intended: 10_000 });
    ask(10_100, "validator-1", tx, n, false);
  }
  if (paused) recording.at(11_000, "node.paused", { node: "validator-1", paused: true });
  for (let height = 5; height <= 8; height++) {
    const txs = height === 6 ? names.slice(again) : full ? [`other${height}`] : [];
    recording.block(height, { leader: height === 6 ? "validator-0" : leader, txs });
  }
  for (const [n, tx] of names.slice(0, again).entries()) ask(18_000, "validator-2", tx, n, duplicate);
  recording.block(9, { leader: "validator-2", txs: names.slice(0, again) });
  for (let height = 10; height <= 30; height++) recording.block(height, { leader: "validator-0" });
  return recording.closed(30, 30);
}

test("the transaction-inclusion check names a node that drops accepted transactions, even if another node includes them", () => {
  const judgement = judge(run({ taken: 25, again: 8 }));
  assert.equal(judgement.outcome, "failed");
  assert.match(
    judgement.summary,
    /^validator-1 dropped 8 of 8 transactions that it had accepted and should have included in its blocks \(100 %, at most 1 % allowed\)$/,
  );
  assert.equal(judgement.figures["dropped"], 8);
  assert.equal(
    judgement.findings[0],
    "transaction tx0 (transactions 0) was accepted by validator-1 at 10.1s and is not in its block b7 of slot 7; it was new to validator-2 afterwards",
  );
});

test("the transaction-inclusion check blames no node for a block that has as many transactions as the plan allows", () => {
  const chain = { settings: { blockTransactions: 1 } };
  assert.equal(judge(run({ taken: 25, again: 8, full: true, chain })).outcome, "passed");
  assert.equal(judge(run({ taken: 25, again: 8, full: true })).outcome, "failed");
});

test("a leader may drop the transactions of an era that has just ended", () => {
  const epoch = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
  const outcomeWithEraAt = (first: number) => {
    const recording = run({ taken: 25, again: 8, chain: { epoch, eras: [{ epoch: first }] } });
    const evidence = recording.evidence();
    // Each epoch has 6 slots.
    const short = { ...evidence.plan, consensus: { ...plan.consensus, k: 1, f: 0.5 } };
    return transactionInclusion.judge({ ...evidence, plan: short }, optionsOf(transactionInclusion)).outcome;
  };
  assert.deepEqual([1, 3].map(outcomeWithEraAt), ["passed", "failed"]);
});

test("an era's limit on bytes excuses no dropped transaction before that era, nor if it is the usual one", () => {
  for (const era of [
    { epoch: 5, blockBytes: 2_000 },
    { epoch: 0, blockBytes: 4 * 2 ** 20 },
  ]) {
    const { outcome } = judge(run({ taken: 25, again: 8, full: true, chain: { eras: [era] } }));
    assert.equal(outcome, "failed", `epoch ${era.epoch}`);
  }
});

test("the transaction-inclusion check blames no node when the number of dropped transactions could be due to chance", () => {
  assert.equal(judge(run({ taken: 25, again: 2 })).outcome, "passed");
  assert.equal(judge(run({ taken: 25, again: 4 })).outcome, "failed");
});

test("drops above a limit that the user wrote are inconclusive while they may be chance", () => {
  const options = optionsOf(transactionInclusion, { maxDroppedPercent: 20 });
  const { outcome, summary } = transactionInclusion.judge(run({ taken: 25, again: 2 }).evidence(), options);
  assert.equal(outcome, "inconclusive");
  assert.match(summary, /^validator-1 dropped 2 of 2 .*; about 9 such transactions would tell that from chance/);
});

test("the transaction-inclusion check excuses a node that forwarded the transactions, led no block or was paused", () => {
  assert.equal(judge(run({ taken: 25, again: 8, duplicate: true })).outcome, "passed");
  assert.equal(judge(run({ taken: 25, again: 8, leader: "validator-0" })).outcome, "passed");
  assert.equal(judge(run({ taken: 25, again: 8, paused: true })).outcome, "passed");
});

test("the transaction-inclusion check excuses a leader whose branch lacks the block that the transactions were made for", () => {
  assert.equal(judge(run({ taken: 25, again: 8, forked: true })).outcome, "passed");
});

/**
 * Records a double spend of a note that a block at height 3 spent. The node that accepts it has its LIB at `libHeight`.
 */
function doubleSpend(libHeight: number, refusedFrom?: number): Recording {
  const recording = new Recording(plan).boot().opened(2, 0);
  for (let height = 1; height <= 10 + libHeight; height++) recording.block(height);
  const t = (10 + libHeight) * 2_000 + 900;
  const start = { workload: "transactions", n: 0, intended: t };
  const bad = { workload: "transactions", n: 1, intended: t };
  recording.at(t, "tx.planned", start).at(t, "tx.submitted", { ...start, tx: "good", node: "validator-0" });
  recording.at(t, "tx.accepted", { tx: "good", node: "validator-0" }).at(t, "tx.planned", bad);
  const told = { workload: "transactions", n: 1, tx: "bad", kind: "double-spend" };
  recording.at(t, "tx.invalid", refusedFrom === undefined ? told : { ...told, refusedFrom });
  recording.at(t, "tx.submitted", { ...bad, tx: "bad", node: "validator-1" });
  recording.at(t, "tx.accepted", { tx: "bad", node: "validator-1" });
  recording.block(11 + libHeight, { txs: ["good"] });
  for (let height = 12 + libHeight; height <= 40; height++) recording.block(height);
  return recording.closed(40, 40);
}

test("the transaction-inclusion check names a node that accepts a double spend of a note that was spent in a final block", () => {
  const judgement = judge(doubleSpend(5, 3));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /; 1 wrongly accepted by validator-1 \(none allowed\)/);
  assert.equal(
    judgement.findings[0],
    "validator-1 accepted the invalid transaction bad (transactions 1, double-spend) at 30.9s, whose note was already spent at height 3, while its LIB was at height 5",
  );
  assert.match(judge(doubleSpend(1, 0)).findings[0] ?? "", /which is invalid in every state of the ledger$/);
});

test("the transaction-inclusion check lets a node accept a double spend while the first spend isn't final", () => {
  assert.equal(judge(doubleSpend(2, 3)).outcome, "passed");
  assert.equal(judge(doubleSpend(5)).outcome, "passed");
});

test("a leader may drop the transactions that were paid before a price rose, but not those paid after", () => {
  const outcomeWithRiseAt = (rise: number) => {
    const recording = run({ taken: 25, again: 8 });
    for (let height = 1; height <= 9; height++) {
      const prices = { execution: 1, storage: height < rise ? 1 : 2 };
      recording.at(60_000, "block.priced", { node: "validator-0", block: `b${height}`, ...prices });
    }
    return judge(recording).outcome;
  };
  assert.deepEqual([5, 3, 9].map(outcomeWithRiseAt), ["passed", "failed", "failed"]);
});

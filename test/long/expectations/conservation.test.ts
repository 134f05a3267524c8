import assert from "node:assert/strict";
import test from "node:test";
import { conservation } from "../../../lib/expectations/conservation.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";
import { runVirtually } from "../../support/virtual-run.ts";

const plan = planOf({ validators: 2, executors: 0 }, { wallets: { count: 2, totalFunds: 200 } });
const judge = (recording: Recording) => conservation.judge(recording.evidence(), optionsOf(conservation));

const transfer = (tx: string, input: string, outputs: readonly [string, string, number][]) => ({
  tx,
  inputs: [input],
  outputs: outputs.map(([note, pk, value]) => ({ note, pk, value: String(value) })),
});

/** Records a run in which wallet a pays 40 to wallet b in block 1. Block 2 contains the transfer `more`, if given. */
function recorded(options: { more?: ReturnType<typeof transfer>; a?: number; b?: number; pending?: number } = {}) {
  const { more, a = 60, b = 140, pending = 0 } = options;
  const recording = new Recording(plan).boot();
  recording.block(1, { txs: ["tx1"] }).block(2, { txs: more ? [more.tx] : [] });
  recording.at(6_000, "wallets.funded", {
    wallets: [
      { wallet: "wallet-user-0", pk: "a", note: "n0", value: "100" },
      { wallet: "wallet-user-1", pk: "b", note: "n1", value: "100" },
    ],
  });
  const tx1 = transfer("tx1", "n0", [
    ["n2", "a", 60],
    ["n3", "b", 40],
  ]);
  recording.at(6_000, "block.transfers", { block: "b1", transfers: [tx1] });
  if (more) recording.at(6_000, "block.transfers", { block: "b2", transfers: [more] });
  for (const node of ["validator-0", "validator-1"]) {
    const reported = node === "validator-1" ? { "wallet-user-0": String(a), "wallet-user-1": String(b) } : null;
    recording.at(6_000, "node.mempool", { node, pending: node === "validator-1" ? pending : 0 });
    const right = { "wallet-user-0": "60", "wallet-user-1": "140" };
    recording.at(6_000, "node.balances", { node, tip: more ? "b2" : "b1", balances: reported ?? right });
  }
  return recording;
}

test("the conservation check passes when balances match the transfers", () => {
  const judgement = judge(recorded());
  assert.equal(judgement.outcome, "passed", judgement.summary);
});

test("the conservation check names the node and the wallet of a wrong balance", () => {
  const judgement = judge(recorded({ b: 141 }));
  assert.equal(judgement.outcome, "failed");
  assert.match(
    judgement.findings[0] ?? "",
    /^validator-1 reports 141 tokens for wallet-user-1 at block b1, .* add up to 140$/,
  );
});

test("the conservation check names the block of a double spend or of newly created value", () => {
  const twice = judge(recorded({ more: transfer("tx2", "n0", [["n4", "a", 100]]) }));
  assert.equal(twice.outcome, "failed");
  assert.match(twice.findings[0] ?? "", /transaction tx2 in block b2 .* spends note n0, which tx1 had already spent/);
  const made = judge(recorded({ more: transfer("tx2", "n2", [["n4", "a", 61]]) }));
  assert.match(made.findings[0] ?? "", /transaction tx2 in block b2 .* has inputs of 60 but outputs of 61/);
  assert.equal(made.figures.endTokens, "201");
});

test("the conservation check names a node whose mempool never drains", () => {
  assert.deepEqual(judge(recorded({ pending: 3 })).findings, ["validator-1 still has 3 transactions in its mempool"]);
});

test("only invalid transactions may remain in mempools at the end of a run", () => {
  const withInvalid = (pending: number) => {
    const recording = recorded({ pending });
    recording.at(6_100, "tx.planned", { workload: "transactions", n: 7, intended: 6_100 });
    recording.at(6_100, "tx.invalid", { workload: "transactions", n: 7, tx: "bad", kind: "unknown-note" });
    recording.at(6_100, "tx.submitted", {
      workload: "transactions",
      n: 7,
      tx: "bad",
      node: "validator-0",
      intended: 6_100,
    });
    recording.at(6_100, "tx.accepted", { tx: "bad", node: "validator-0" });
    return judge(recording);
  };
  assert.equal(withInvalid(1).outcome, "passed", withInvalid(1).summary);
  assert.deepEqual(withInvalid(2).findings, ["validator-1 still has 1 transaction in its mempool"]);
});

test("the conservation check is inconclusive without balances or transfers", () => {
  assert.equal(judge(new Recording(plan).boot().block(1)).outcome, "inconclusive");
  const recording = recorded();
  recording.block(3, { txs: ["tx9"] });
  recording.at(8_000, "node.balances", { node: "validator-0", tip: "b3", balances: {} });
  assert.match(judge(recording).summary, /transfers of the chain of validator-0 up to block b3 were not recorded/);
});

test("the conservation check refuses a plan without wallets", () => {
  const without = { ...plan, wallets: { count: 0, totalFunds: 0 } };
  assert.equal(conservation.planning?.object?.(optionsOf(conservation), without, {} as never)?.length, 1);
});

test("the conservation check passes in a run with transfers and restarts", async () => {
  const written = scenario("value")
    .topologyWith((t) => t.networkStar().validators(3))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(3))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }))
    .expectConservation()
    .withRunDuration("60s")
    .build();
  const run = await runVirtually(written, { seed: "value", profile: "fast" });
  const judged = run.expectations.find(({ kind }) => kind === "conservation");
  assert.equal(judged?.outcome, "passed", judged?.summary);
  assert.ok(run.events.filter(({ type }) => type === "block.transfers").length > 10);
});

test("the conservation check ignores mempool sizes that were sampled before the end of the run", () => {
  const recording = new Recording(plan).boot().at(1_000, "node.mempool", { node: "executor-0", pending: 7 });
  recording.events.push(...recorded().events.slice(recording.events.length - 1));
  assert.equal(judge(recording).outcome, "passed", judge(recording).summary);
});

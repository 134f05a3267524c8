import assert from "node:assert/strict";
import test from "node:test";
import { refusalOf } from "../../../../lib/plan/written.ts";
import { forkDigests } from "../../../../lib/scenario/gherkin/deployment.ts";
import { planOf, TWO_WALLETS } from "../../../support/features.ts";

const ONE_NODE = ["I have a cluster with capacity of 1 nodes", 'I start node "A"'];
const IN_LOGOS = 'wallet "RICH" has exactly 10000 LOGOS in 5 seconds';
const ERAS = "the cluster uses era schedule from era 1 to era 2 starting at epoch 4";
const MINERS = [
  "I start mining nodes with wallet resources:",
  "| node_name | account_index | wallet_name | is_mining_wallet | connected_to |",
];

test("a feature file that counts in LOGOS also does so in its tables and its nodes' wallets", () => {
  const funding = "the cluster uses SDP funding of 7 per provider split across 3 notes";
  const { wallets } = planOf([funding, ...TWO_WALLETS, IN_LOGOS]).document;
  assert.deepEqual(wallets.named?.[0], { name: "RICH", notes: [5_000_000, 5_000_000] });
  assert.deepEqual(wallets.ofNodes, [2_333, 2_333, 2_334]);
});

test("the stakes of a feature's nodes rise with the funds of its wallets", () => {
  const { topology } = planOf([...TWO_WALLETS.map((line) => line.replace("5000", "50000000")), IN_LOGOS]).document;
  assert.deepEqual(topology.stakes, { 0: 5_000, 1: 5_000 });
});

test("a parameter set, overrides of the first era and a schedule of eras become settings of the plan", () => {
  const { consensus, chain } = planOf([
    'the cluster uses parameter set "fast_repro"',
    'I have deployment config override "eras.0.time.slot_duration_in_seconds" as "2"',
    'I have deployment config override "eras.0.cryptarchia.epoch_config.epoch_period_nonce_buffer" as "5"',
    ERAS,
    ...ONE_NODE,
  ]).document;
  assert.deepEqual(consensus, { slotMs: 2_000, k: 3, f: 0.1 });
  assert.deepEqual(chain, {
    epoch: { stakeStabilization: 1, nonceBuffer: 5, nonceStabilization: 1 },
    eras: [{ epoch: 1 }, { epoch: 4 }],
  });
});

test("a table of mining nodes switches on the rewards for mining", () => {
  assert.ok(planOf([...ONE_NODE, ...MINERS, "| M | 1 | PRIZE | true | A |"]).document.chain?.mining);
});

test("the fork digests of rules in an unknown format are refused instead of guessed", () => {
  const eras = { 0: { cryptarchia: { max_transactions: 1n, max_transactions_size: 1n } } };
  assert.throws(() => forkDigests({ eras }, "00".repeat(32)), /no whole number num_blend_layers/);
});

for (const [lines, message] of [
  [[...TWO_WALLETS, IN_LOGOS, 'wallet "POOR" has exactly 0 LGO in 5 seconds'], /counts in LGO, but others/],
  [[...TWO_WALLETS, 'wallet "POOR" has exactly 10000000000000 LOGOS in 5 seconds'], /too large/],
  [[...ONE_NODE, 'node "A" reaches 1 blocks beyond recorded height "H" in 5 seconds'], /no recorded height "H"/],
  [[...ONE_NODE, "all nodes report the target-era limits"], /only one era/],
  [[ERAS, ...ONE_NODE, 'I prepare node "B" to join with fresh state from node "A"'], /no block has been captured/],
  [["the cluster uses era schedule from era 0 to era 2 starting at epoch 3"], /can't follow/],
  [[...ONE_NODE, ...MINERS, "| M | 1 | PRIZE | false | A |"], /exactly one mining wallet/],
  [[...ONE_NODE, 'I claim PoW rewards on node "A" as "C" within 5 seconds'], /no mining node "A"/],
] as const) {
  test(`a Gherkin step is refused: ${message.source}`, () => {
    assert.match(refusalOf(planOf(lines))?.problems[0]?.message ?? "accepted", message);
  });
}

import assert from "node:assert/strict";
import test from "node:test";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import { type ScenarioBuilder, scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { plannedForRealNodes } from "./planned.ts";

type Write = (real: ScenarioBuilder) => ScenarioBuilder;

/** Returns `CODE message | hint` of each problem of a plan for three real nodes. */
function refusals(write: Write): string[] {
  const real = scenario("real")
    .topologyWith((t) => t.networkFull().validators(3))
    .withRunDuration("3m");
  try {
    plannedForRealNodes(write(real).build());
    return [];
  } catch (error) {
    if (!(error instanceof RefusedPlan)) throw error;
    return error.problems.map(({ code, message, hint }) => `${code} ${message} | ${hint}`);
  }
}

const REFUSED: Readonly<Record<string, readonly [Write, ...texts: string[]]>> = {
  "an executor": [
    (r) => r.topologyWith((t) => t.validators(2).executors(1)),
    "NR-PLAN-NODE-KIND the plan has 1 executor, but logos nodes can only be validators | Use validators(3) without executors, or --node-kind embedded.",
  ],
  "an active slot coefficient of 1": [
    (r) => r.topologyWith((t) => t.activeSlotCoeff(1)),
    "NR-PLAN-NODE-KIND the active slot coefficient is 1, but logos nodes need a value below 1 | Use their default of 0.2, or another number below 1.",
  ],
  "a different tie-break rule": [
    (r) => r.topologyWith((t) => t.tieBreak("smaller-id")),
    'NR-PLAN-NODE-KIND the tie-break rule is smaller-id, but logos nodes always keep the block they saw first | Remove tieBreak(...), or use tieBreak("first-seen").',
  ],
  "half-second slots": [
    (r) => r.topologyWith((t) => t.slotDuration("500ms")),
    "NR-PLAN-SLOT the plan has slots of 500 ms, but logos nodes need a multiple of 1000 ms | Use a slot of 1000 ms.",
  ],
  "too many wallets": [
    (r) => r.wallets(250),
    "NR-PLAN-NODE-KIND 3 nodes and 250 wallets need 256 genesis notes (two per node and one per wallet), but logos nodes allow at most 255 | Use wallets(249) or fewer.",
  ],
  "too many nodes": [
    (r) => r.topologyWith((t) => t.validators(200)),
    "NR-PLAN-NODE-KIND 200 nodes need 400 genesis notes (two per node and one per wallet), but logos nodes allow at most 255 | Use validators(127) or fewer.",
  ],
  "too much stake": [
    (r) => r.topologyWith((t) => t.stake(1, 10_000_000)),
    "NR-PLAN-NODE-KIND the total stake is 10002000, but the limit for logos nodes is 5000000 | Use smaller stakes: only their ratio matters.",
  ],
  "too much money": [
    (r) => r.initializeWallet(1e11, 10),
    "NR-PLAN-NODE-KIND the wallets hold 100000000000 tokens in total, but the limit for logos nodes is 30000000000 | Use at most 30000000000 tokens.",
  ],
  blobs: [
    (r) => r.topologyWith((t) => t.validators(2).executors(1)).daWith((blobs) => blobs.blobRate(1)),
    "NR-PLAN-NODE-KIND the plan has 1 executor, but logos nodes can only be validators | Use validators(3) without executors and inscriptionsWith(...) for the blobs, or --node-kind embedded.",
    "NR-PLAN-NODE-KIND logos nodes don't store blobs | Use inscriptionsWith(...) to write data to channels, or --node-kind embedded.",
  ],
  "a search for the highest rate": [
    (r) =>
      r
        .wallets(60)
        .transactionsWith((txs) => txs.findLimit({ from: 1, to: 3, percentile: 95, within: "10s" }))
        .withRunDuration("2h"),
    "NR-PLAN-NODE-KIND findLimit doesn't work with logos nodes, because they build the transactions themselves | Use stages([...]) with rising rates.",
  ],
  "too few wallets": [
    (r) => r.wallets(20).transactionsWith((txs) => txs.rate(4)),
    "NR-PLAN-TX-RATE 4 transactions per block need 24 wallets, but only 20 take part: each waits until its last transaction is in a block | Use wallets(24), or at most 3.33 per block.",
  ],
  "too few wallets for a rate per second": [
    (r) => r.wallets(20).transactionsWith((txs) => txs.ratePerSecond(1)),
    "NR-PLAN-TX-RATE 1 transaction per second needs 31 wallets, but only 20 take part: each waits until its last transaction is in a block | Use wallets(31), or at most 0.66 per second.",
  ],
  "too few users": [
    (r) => r.wallets(15).transactionsWith((txs) => txs.rate(3).users(10)),
    "NR-PLAN-TX-RATE 3 transactions per block need 18 wallets, but only 10 take part: each waits until its last transaction is in a block | Use wallets(18) and users(18), or at most 1.66 per block.",
  ],
  "too few channels": [
    (r) => r.inscriptionsWith((messages) => messages.rate(1).channels(1)),
    "NR-PLAN-TX-RATE 1 inscription per block needs 6 channels, not 1: each waits until its last message is in a block | Use channels(6), or remove channels(...) to get as many as the rate needs.",
  ],
  "too few notes for inscriptions": [
    (r) => r.wallets(245).inscriptionsWith((messages) => messages.rate(3)),
    "NR-PLAN-TX-RATE 3 inscriptions per block need 18 notes to pay their fees, but the nodes have only 6 | Use a rate of at most 1 per block, or use fewer wallets to leave room for more notes.",
  ],
  "a single inscription": [
    (r) => r.inscriptionsWith((messages) => messages.rate(0.01)),
    "NR-PLAN-IMPOSSIBLE at 0.01 inscriptions per block, the second one is due after 500.44s, but the run duration is only 3m | Use a higher rate, or a run of at least 501s.",
  ],
};

for (const [what, [write, ...texts]] of Object.entries(REFUSED)) {
  test(`strict planning rejects ${what} for real nodes, and suggests an alternative`, () =>
    assert.deepEqual(refusals(write), texts));
}

test("the plans suggested by the hints are accepted", () => {
  const accepted: Write[] = [
    (r) => r.wallets(249),
    (r) => r.topologyWith((t) => t.validators(127)),
    (r) => r.wallets(24).transactionsWith((txs) => txs.rate(4)),
    (r) => r.wallets(20).transactionsWith((txs) => txs.rate(3.33)),
    (r) => r.wallets(18).transactionsWith((txs) => txs.rate(3).users(18)),
    (r) => r.wallets(245).inscriptionsWith((messages) => messages.rate(1)),
    (r) => r.inscriptionsWith((messages) => messages.rate(3)),
  ];
  for (const write of accepted) assert.deepEqual(refusals(write), []);
});

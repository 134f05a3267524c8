import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { foldHistory } from "../../lib/expectations/diagnosis/fold-history.ts";
import { lookUp } from "../../lib/expectations/diagnosis/lives.ts";
import { minority, scenario } from "../../lib/index.ts";
import { reasonsFor } from "../../lib/report/explanation.ts";
import { evidenceOf } from "../../lib/runner/record/recheck.ts";
import { SLOW } from "../support/marks.ts";
import { registryOf, simulate } from "../support/simulate.ts";

type Builder = ReturnType<typeof scenario>;

/** Returns a scenario with three validators. @param misbehave the misbehaviour of validator-1 */
function network(misbehave?: string): Builder {
  return scenario("planted")
    .topologyWith((t) => {
      t.networkFull().validators(3);
      return misbehave === undefined ? t : t.nodeConfigPatch(1, { misbehave: { kind: misbehave, fromSlot: 8 } });
    })
    .withRunDuration("90s");
}
const paying = (builder: Builder, max: "3s" | "4s" | "5s") =>
  builder
    .wallets(40)
    .transactionsWith((txs) => txs.rate(2))
    .expect("transaction-inclusion", { max });
const gapless = (builder: Builder) => builder.expectConsensusLiveness().expectThreshold("liveness.longestGap < 1");

/** Injected causes of failure, each with the expectation that must fail, the counted cause, and its example. */
const PLANTED: readonly [cause: string, written: Builder, fails: string, counted: RegExp, named: RegExp][] = [
  [
    "a withheld block",
    gapless(network("withhold-blocks")),
    "thresholds",
    /^9 slots had no block: 5 because no other node took the blocks of validator-1, 4 because the lottery/,
    /had no block: block \w+ \(slot \d+, by validator-1\) was only ever seen on validator-1$/,
  ],
  [
    "a slow link",
    paying(network(), "4s")
      .enableNodeControl()
      .chaosWith((c) => c.delay({ at: "5s", for: "60s", delay: "1800ms", targets: "validator-1" })),
    "transaction-inclusion",
    /^1 transaction took longer than 4s while validator-1 had slow links \(delay, chaos 1\)$/,
    /it was missing from block .* during chaos 1 \(delay of validator-1\)/,
  ],
  [
    "a run of empty slots",
    paying(network(), "3s"),
    "transaction-inclusion",
    /^3 transactions took longer than 3s because the lottery left slots empty$/,
    /^transaction \w+ \(transactions \d+\) took \S+ to reach a block; slots? [\d to]+ had no block: chance explains it/,
  ],
  [
    "a full mempool at one node",
    paying(
      network().topologyWith((t) => t.nodeConfigPatch(1, { mempoolCapacity: 0 })),
      "4s",
    ),
    "transaction-inclusion",
    /^14 transactions took longer than 4s because validator-1 refused transactions$/,
    /missing from block .* when validator-1 refused transactions \(.*Mempool is full/,
  ],
  [
    "a paused node",
    paying(network(), "4s")
      .enableNodeControl()
      .chaosWith((c) => c.pause({ at: "5s", for: "60s", targets: "validator-1" })),
    "transaction-inclusion",
    /^6 transactions took longer than 4s while validator-1 was paused \(pause, chaos 1\)$/,
    /chaos 1 \(pause of validator-1\)/,
  ],
  [
    "a dropped transaction",
    paying(network("drop-transactions"), "5s"),
    "transaction-inclusion",
    /5s: 36 because validator-1 didn't pass them on/,
    /validator-1 accepted it but didn't forward it, so it was new to validator-[02]/,
  ],
  [
    "a wiped disk",
    scenario("planted")
      .topologyWith((t) => t.networkFull().validators(2).executors(1))
      .daWith((da) => da.channelRate(1).blobRate(1))
      .withRunDuration("90s")
      .enableNodeControl()
      .chaosWith((c) =>
        c
          .wipe({ at: "20s", targets: "validator-0" })
          .wipe({ at: "40s", targets: "validator-1" })
          .wipe({ at: "60s", targets: "executor-0" }),
      ),
    "data-availability",
    /^14 blobs were lost after validator-0 had been wiped \(wipe, chaos 1\)$/,
    /^blob .* could not be read back: .* after chaos 1 \(wipe of validator-0\)/,
  ],
  [
    "a late joiner",
    gapless(network())
      .enableNodeControl()
      .chaosWith((c) => c.join({ at: "70s", targets: "validator-1" })),
    "thresholds",
    /no block: 4 before validator-1 had joined/,
    /had no block: stake was missing, since validator-1 had not joined yet/,
  ],
  [
    "a custom expectation",
    network().withExpectation({
      name: "mine",
      judge: () => ({
        outcome: "failed",
        summary: "no",
        figures: {},
        limits: {},
        findings: ["validator-1 is to blame"],
      }),
    }),
    "mine",
    /^validator-1 is to blame$/,
    /^validator-1 is to blame$/,
  ],
];

for (const [cause, written, fails, counted, named] of PLANTED) {
  test(`the verdict and its explanation both name ${cause} as the first culprit`, async () => {
    const { plan, report, events } = await simulate(written.build(), { seed: "planted" });
    const { outcome, findings } = must(
      report.expectations.find(({ expectation }) => expectation === fails),
      report.why,
    );
    assert.equal(outcome, "failed");
    const [first = "", example = first] = findings;
    assert.match(first, counted);
    assert.match(example, named);
    const history = foldHistory(evidenceOf(plan, events, registryOf([])));
    assert.equal(reasonsFor(report, [], history).find(({ title }) => title.startsWith(fails))?.culprits[0], first);
    for (const [id] of `${first} ${example}`.matchAll(/\b[\da-f]{10}\b|validator-\d|chaos \d/g))
      assert.equal(lookUp(id, history).length, 1, id);
  });
}

test("a fault is blamed only for the empty slots in which its nodes were down", SLOW, async () => {
  const written = scenario("pay")
    .topologyWith((t) => t.networkFull().validators(5))
    .wallets(30)
    .transactionsWith((txs) => txs.rate(3).users(30))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "15s", every: "25s", for: "5s", targets: minority() }).maxUnavailable(2))
    .expectConsensusLiveness()
    .expect("transaction-inclusion", { max: "7700ms" })
    .withRunDuration("90s");
  const { plan, report, events } = await simulate(written.build(), { seed: "night-4" });
  // One empty slot fewer would have kept three of the four late transactions within the limit, but not the slowest.
  assert.equal(
    report.expectations.find(({ outcome }) => outcome === "failed")?.findings[0],
    "4 transactions took longer than 7.7s: 3 while validator-1 and validator-4 were down (kill, chaos 3), 1 because the lottery left slots empty",
  );
  assert.equal(
    lookUp("transactions 78", foldHistory(evidenceOf(plan, events, registryOf([]))))[0]?.fate,
    "transaction 27479a0614 (transactions 78) took 9.98s to reach a block; slots 31 to 34 had no block: chance explains 3 of them, and stake was missing in 1, since validator-1 was down and validator-4 was down during chaos 3 (kill of validator-1, validator-4)",
  );
});

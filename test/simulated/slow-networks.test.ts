import assert from "node:assert/strict";
import test from "node:test";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../lib/scenario/builder/chaos.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { simulate } from "../support/simulate.ts";

/** Runs a plan of healthy nodes, which must pass without a warning. */
async function passes(plan: WrittenPlan, seed: string) {
  const run = await simulate(plan, { seed });
  assert.equal(run.report.verdict, "passed", run.report.why);
  assert.deepEqual(
    run.events.filter((event) => event.type === "warning"),
    [],
  );
  return run;
}

function rareBlocks(faults: (chaos: ChaosBuilder) => ChaosBuilder) {
  return scenario("rare-blocks")
    .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.3))
    .enableNodeControl()
    .chaosWith(faults)
    .withRunDuration("4m");
}

const TIMES = { at: "10s", every: "40s", for: "4s" } as const;

for (const [kind, faults] of Object.entries({
  delay: (chaos: ChaosBuilder) => chaos.delay({ ...TIMES, delay: "100ms" }),
  pause: (chaos: ChaosBuilder) => chaos.pause(TIMES),
})) {
  test(`nodes that share a tip when a ${kind} ends have converged without a new block`, SLOW, async () => {
    const { report } = await passes(rareBlocks(faults).expectConvergence({ within: "4s" }).build(), "a-1");
    const { figures } = report.expectations.find(({ kind }) => kind === "convergence") ?? assert.fail("not judged");
    assert.equal(figures["converged"], 6);
  });
}

test("a node that has missed blocks may take until the next blocks arrive to converge", SLOW, async () => {
  const plan = rareBlocks((chaos) => chaos.partition({ ...TIMES, for: "8s", targets: "validator-0", oneWay: true }));
  const { report } = await passes(plan.expectConvergence().build(), "a-1");
  const { figures, limits } = report.expectations.find(({ kind }) => kind === "convergence") ?? assert.fail();
  assert.ok(Number(figures["slowestMs"]) > 10_000, `the slowest took ${figures["slowestMs"]} ms`);
  assert.equal(limits["withinMs"], 120_000, "the mean time of 18 blocks");
});

for (const { slot, delay, jitter, slots } of [
  { slot: 2_000, delay: 1_100, jitter: 1, slots: 30 },
  { slot: 20_000, delay: 16_000, jitter: 1_000, slots: 14 },
]) {
  test(
    `nodes accept blobs although a round trip of ${2 * delay} ms outlasts the slot of ${slot} ms`,
    SLOW,
    async () => {
      const plan = scenario("slow-blobs")
        .topologyWith((t) => t.networkFull().validators(4).executors(1).slotDuration(slot))
        .daWith((da) => da.channelRate(2).blobRate(0.5))
        .enableNodeControl()
        .chaosWith((chaos) => chaos.delay({ at: 5 * slot, for: slots * slot, delay, jitter }))
        .withRunDuration((slots + 12) * slot);
      await passes(plan.build(), "a-2");
    },
  );
}

for (const offset of ["-2s", "-7300ms"] as const) {
  test(`a simulation with blobs ends although clocks are set to ${offset}`, SLOW, async () => {
    const targets = ["validator-0", "validator-1", "validator-2"];
    const plan = scenario("clock-behind")
      .topologyWith((t) =>
        t
          .networkFull()
          .validators(6)
          .executors(1)
          .securityParam(offset === "-2s" ? 10 : 14),
      )
      .daWith((da) => da.channelRate(3).blobRate(4))
      .enableNodeControl()
      .chaosWith((chaos) => chaos.clockOffset({ at: "8s", for: "8s", offset, targets }))
      .withRunDuration(offset === "-2s" ? "32s" : "40s");
    await passes(plan.build(), "1");
  });
}

test("the recovery time of diverged nodes depends on their own stake", SLOW, async () => {
  const plan = scenario("small-stake")
    .topologyWith((t) =>
      t.networkFull().validators(3).securityParam(1).slotDuration("5s").stake(0, 100).stake(1, 100).stake(2, 4),
    )
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ at: "5s", for: "400s", targets: "validator-2" }))
    .expectDivergence()
    .withRunDuration("560s");
  const { events } = await passes(plan.build(), "SEED");
  const [ended = 0, healed = 0] = ["fault.ended", "fault.healed"].map((type) => events.find((e) => e.type === type)?.t);
  assert.ok(healed - ended > 130_000, `it took ${healed - ended} ms, which the whole network's rate allows too`);
});

test("a chain with rare blocks gets the whole settle stage to include resent transactions", SLOW, async () => {
  const drops = { misbehave: { kind: "drop-transactions", percent: 60 } };
  const plan = scenario("rare-blocks")
    .topologyWith((t) => t.validators(1).nodeConfigPatch(0, drops).activeSlotCoeff(0.05).securityParam(2))
    .wallets(10)
    .transactionsWith((txs) => txs.rate(2))
    .withRunDuration("2m");
  const { events, report } = await simulate(plan.build(), { seed: "1" });
  const settle = report.stages.find(({ stage }) => stage === "settle") ?? assert.fail("there was no stage settle");
  const last = events.findLast(({ type }) => type === "tx.submitted")?.t ?? 0;
  assert.ok(last - settle.startedAt > 200_000, `the last was sent ${last - settle.startedAt} ms into the stage`);
});

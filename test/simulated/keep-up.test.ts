import assert from "node:assert/strict";
import test from "node:test";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { caughtBy, fiveNodes, withCulprit, withFrozen } from "../support/misbehaviours.ts";
import { registryOf, simulate } from "../support/simulate.ts";

const stall = (fromSlot: number) => ({ kind: "stall", fromSlot });

test("a run and its recheck fail and name the node if one of five nodes stalls permanently", SLOW, async () => {
  const written = fiveNodes()
    .wallets(10)
    .transactionsWith((txs) => txs.rate(1).users(10));
  const run = await withCulprit(written, stall(15), "s1");
  const { verdict, why, expectations } = run.report;
  assert.equal(verdict, "failed");
  assert.match(why, /^keep-up: validator-1 stayed at height \d+ .*\.without\("keep-up"\).*; heal: gave up waiting/);
  const agreement = expectations.find(({ kind }) => kind === "agreement");
  const lowest = Number(agreement?.figures["lowestFinal"]);
  assert.ok(lowest < 10 && agreement?.summary.includes(`up to height ${lowest} (validator-1 `), agreement?.summary);
  const customs = { workloads: new Map(), expectations: new Map() };
  assert.equal(recheck({ plan: run.plan, events: run.events, registry: registryOf([]), customs }).why, why);
});

test(
  "without the keep-up check, a run with a stalled node passes, and its verdict says which node didn't catch up",
  SLOW,
  async () => {
    const { report } = await withCulprit(fiveNodes().without("keep-up"), stall(15), "s1");
    assert.equal(report.verdict, "passed");
    assert.match(report.why, /; heal: gave up waiting for .* last seen: validator-1 at \d+$/);
  },
);

test(
  "a run is extended until the keep-up check can fail a node that stalled shortly before the end",
  SLOW,
  async () => {
    const run = await withCulprit(fiveNodes(), stall(55), "late");
    assert.ok(run.report.stages.every(({ outcome }) => outcome === "done"));
    assert.deepEqual(caughtBy(run), ["keep-up"]);
  },
);

test("a run fails and names the node if a node stops answering", SLOW, async () => {
  assert.deepEqual(caughtBy(await withFrozen(fiveNodes(), 44_000, "hang")), ["no-unexpected-exit", "keep-up"]);
});

for (const fromSlot of [0, 22]) {
  test(`a run fails and names a node that gets no block into the chain from slot ${fromSlot} on`, SLOW, async () => {
    const run = await withCulprit(fiveNodes(), { kind: "withhold-blocks", fromSlot }, "withhold");
    assert.deepEqual(caughtBy(run), ["propagation"], run.report.why);
  });
}

test(
  "a node that gets no block into the chain fails the run, even with the fast profile's short slots",
  SLOW,
  async () => {
    const written = fiveNodes().topologyWith((t) => t.nodeConfigPatch(1, { misbehave: { kind: "withhold-blocks" } }));
    assert.deepEqual(caughtBy(await simulate(written.build(), { seed: "a", profile: "fast" })), ["propagation"]);
  },
);

test("a single-node run fails and names the node if it stalls", SLOW, async () => {
  const written = scenario("alone").topologyWith((t) => t.validators(1).nodeConfigPatch(0, { misbehave: stall(20) }));
  const { report } = await simulate(written.build(), { seed: "alone" });
  assert.equal(report.verdict, "failed");
  assert.match(report.why, /^keep-up: validator-0 stalled: no chain grew/);
});

test("on a slow chain, a stalled node fails and a restarted one passes", SLOW, async () => {
  const slow = () =>
    scenario("slow")
      .topologyWith((t) => t.networkStar().validators(3).activeSlotCoeff(0.1).securityParam(5))
      .withRunDuration("10m");
  assert.deepEqual(caughtBy(await withCulprit(slow(), stall(150), "slow")), ["keep-up"]);
  const restarted = slow()
    .enableNodeControl()
    .chaosWith((chaos) => chaos.stop({ at: "1m", for: "2m", targets: "validator-1" }));
  const { report } = await simulate(restarted.build(), { seed: "slow" });
  assert.equal(report.verdict, "passed", report.why);
});

test("the verdict of a run says that an expectation couldn't collect its evidence", SLOW, async () => {
  const judgement = { outcome: "passed" as const, summary: "fine", figures: {}, limits: {}, findings: [] };
  const written = scenario("blind")
    .topologyWith((t) => t.validators(2))
    .withExpectation({ name: "blind", collect: () => Promise.reject(new Error("no answer")), judge: () => judgement });
  const { report } = await simulate(written.build(), { seed: "blind" });
  assert.equal(report.verdict, "inconclusive");
  assert.match(report.why, /; expectation blind failed to collect its evidence: no answer$/);
});

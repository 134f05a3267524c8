import assert from "node:assert/strict";
import test from "node:test";
import { foldFaults } from "../../../lib/model/evidence/folds/faults.ts";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { leaders, one } from "../../../lib/workloads/faults/targets.ts";
import type { Steps } from "../../../lib/workloads/steps/steps.ts";
import { assertPassed, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

const network = () =>
  mesh()
    .topologyWith((t) => t.securityParam(30))
    .allowFaults("partition", "delay", "loss", "flap", "clockOffset");

const apart = () => network().topologyWith((t) => t.startedBySteps());

const FAULTS: Readonly<Record<string, (steps: Steps) => Promise<void>>> = {
  restart: ({ faults }) => faults.restart({ targets: leaders() }),
  "rolling restart": ({ faults }) => faults.rollingRestart(),
  stop: ({ faults }) => faults.stop({ targets: one(), for: "4s" }),
  kill: ({ faults, nodes: [a] }) => faults.kill({ targets: a }),
  pause: ({ faults, nodes: [a, b] }) => faults.pause({ targets: [a, b], for: "6s" }),
  wipe: ({ faults }) => faults.wipe({ targets: "validator-1", for: "2s" }),
  join: async ({ faults, nodes: [a] }) => a.stop().then(() => faults.join({ targets: a })),
  partition: ({ faults, nodes: [a, b, c] }) => faults.partition({ groups: [[a], [b, c]], for: "6s" }),
  delay: ({ faults, nodes: [a, b] }) => faults.delay({ links: [[a, b]], delay: "300ms" }),
  loss: ({ faults }) => faults.loss({ loss: 0.3, for: "20s" }),
  flap: ({ faults, nodes: [a, b] }) => faults.flap({ links: [[a, b]], cut: "2s", period: "6s", for: "20s" }),
  "clock offset": ({ faults, nodes: [a] }) => faults.clockOffset({ targets: a, offset: "3s" }),
};
for (const [kind, steps] of Object.entries(FAULTS)) {
  test(`a step's ${kind} is verified and recorded as a fault`, async () => {
    const run = await simulateSteps(steps, network());
    assertPassed(run);
    const states = foldFaults(run.events).map(({ state }) => state);
    assert.deepEqual(states, new Array(kind === "rolling restart" ? 3 : 1).fill("healed"));
  });
}

test("a fault that wraps some steps lasts until those steps end", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], expect, faults }) => {
    await faults.kill({ targets: b }, async () => {
      await expect(a).toAdvance(12);
      expect(b.isRunning).toBe(false);
    });
    expect(b.chain().height).toBeGreaterThan(12);
  });
  assertPassed(run);
  assert.deepEqual(
    foldSteps(run.events).map(({ parent }) => parent),
    [undefined, 1, 1, undefined],
  );
});

test("a step that asks for an impossible fault is refused, with a hint at what would work", async () => {
  const cases: [(steps: Steps) => Promise<void>, RegExp][] = [
    [({ faults }) => faults.delay({ delay: "100ms" }), /\.allowFaults\("delay"\)/],
    [({ faults }) => faults.kill({ targets: "validator-7" }), /no such node/],
    [({ faults }) => faults.kill({ at: "5s" } as object), /no option "at"/],
    [({ faults }) => faults.partition({ targets: one(), for: "10m" }), /expectDivergence/],
  ];
  for (const [steps, text] of cases) {
    const { message, hint } = wrongUseIn(await simulateSteps(steps, mesh().allowFaults("partition")));
    assert.match(`${message} ${hint}`, text);
  }
});

test("the plan refuses an allowed fault that the backend can't make", async () => {
  const run = simulateSteps(({ sleep }) => sleep("1s"), mesh().allowFaults("bandwidth"));
  await assert.rejects(run, /link\.bandwidth/);
});

test("steps work beside transactions and chaos, and a node that they stopped stays down", async () => {
  const busy = network()
    .topologyWith((t) => t.validators(5))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(2).users(20))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.delay({ every: "20s", for: "8s", delay: "200ms" }));
  const run = await simulateSteps(async ({ nodes: [a, , , , e], expect, faults, sleep }) => {
    await sleep("22s");
    await faults.partition({ targets: e, for: "4s" });
    await expect(a).toAdvance(10);
    await e.stop();
  }, busy);
  assertPassed(run);
  assert.ok(run.events.filter(({ type }) => type === "tx.accepted").length > 20);
  assert.equal(run.events.filter((event) => event.type === "node.started" && event.node === "validator-4").length, 1);
});

test("the default expectations still judge a run whose steps pass", async () => {
  const stalling = mesh().topologyWith((t) => t.nodeConfigPatch(1, { misbehave: { kind: "stall", fromSlot: 30 } }));
  const { report } = await simulateSteps(({ nodes: [a], expect }) => expect(a).toReachHeight(60), stalling);
  assert.equal(report.verdict, "failed");
  assert.match(report.why, /keep-up: validator-1/);
});

test("in a scenario with startedBySteps(), a node that joins connects to no peers by default", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b, c], expect, faults }) => {
    await Promise.all([a.start(), b.start()]);
    await faults.join({ targets: c });
    await expect([a, b, c]).not.toHavePeers(1, { within: "1s", staysFor: "5s" });
  }, apart());
  assertPassed(run);
});

test("a node that joins dials its chosen peers, and the run knows these links", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b, c], expect, faults }) => {
    await Promise.all([a.start(), b.start()]);
    await expect(a).toReachHeight(3);
    await faults.join({ targets: c, peers: [a] });
    await expect([a, c]).toShareTip({ minHeight: 4 });
    await expect(b).not.toHavePeers(1, { within: "1s" });
  }, apart());
  assertPassed(run);
  const last = run.events.findLast((event) => event.type === "node.dialled");
  assert.deepEqual([last?.node, last?.peers], ["validator-2", ["validator-0"]]);
});

test("a fault among nodes with their own shorter chain counts as healed once that chain grows", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b, c], expect, faults }) => {
    await a.start();
    await expect(a).toReachHeight(60);
    await b.start();
    await c.start({ peers: [b] });
    await expect([b, c]).toShareTip({ minHeight: 3 });
    await faults.kill({ targets: c, for: "10s" });
    expect(c.chain().height).toBeGreaterThan(3);
    expect(c.chain().height).toBeLessThan(30);
  }, apart());
  assertPassed(run);
});

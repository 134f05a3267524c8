import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import { SLOW } from "../../support/marks.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

/** The genesis is so late that no default deadline covers it by chance. */
const late = () =>
  scenario("late")
    .topologyWith((t) => t.validators(2).startedBySteps())
    .chainWith({ genesisIn: "10m" });

test("a scenario without steps waits for a later genesis", SLOW, async () => {
  const plan = mesh().chainWith({ genesisIn: "10m" }).expectConsensusLiveness().build();
  const run = await simulate(plan, { seed: "1" });
  assertPassed(run);
  assert.equal(run.events.find((event) => event.type === "chain.scheduled")?.chainStart, 600_000);
  assert.ok((run.events.find(({ type }) => type === "block.seen")?.t ?? 0) > 600_000);
});

test("default deadlines allow for the time until the genesis and until a slot", SLOW, async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], expect, ctx }) => {
    await a.start();
    await b.start({ peers: [a] });
    await expect([a, b]).toAwaitGenesis({ staysFor: "1m" });
    assert.equal(await a.slot(), 0);
    await expect(a).toReachSlot(0);
    assert.ok(ctx.clock.now() >= ctx.chainStart);
    await expect([a, b]).not.toAwaitGenesis();
    await expect([a, b]).toReachSlot(100);
    assert.equal(await b.slot(), 100);
  }, late());
  assertPassed(run);
});

test("a run with a workload completes its heal stage if the steps end before the genesis", SLOW, async () => {
  const network = late()
    .wallets(4)
    .transactionsWith((txs) => txs.rate(1));
  const { events } = await simulateSteps(async ({ nodes: [a], expect }) => {
    await a.start();
    await expect(a).toAwaitGenesis();
  }, network);
  const heal = events.filter((event) => event.type === "stage.ended").find(({ stage }) => stage === "heal");
  assert.equal(heal?.outcome, "done");
});

test("no default expectation mistakes the time before the genesis for a stall", async () => {
  const run = await simulateSteps(async ({ nodes: [a], expect }) => {
    await a.start();
    await expect(a).toAwaitGenesis({ staysFor: "9m" });
  }, late());
  assertPassed(run);
});

test("toAwaitGenesis fails immediately if the genesis time has passed", async () => {
  const { ms, seen, nodes } = failureIn(await simulateSteps(({ nodes: [a], expect }) => expect(a).toAwaitGenesis()));
  assert.match(seen, /^validator-0 follows the chain at height \d, \S+ after slot 0$/);
  assert.deepEqual(nodes, ["validator-0"]);
  assert.ok(ms < 100);
});

test("a failed wait for a slot names the node's slot", async () => {
  const run = await simulateSteps(({ nodes: [a], expect }) => expect(a).toReachSlot(50, { within: "5s" }));
  assert.match(failureIn(run).seen, /^validator-0 is at slot \d$/);
});

test("a node's slot follows its own clock", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], faults }) => {
    await faults.clockOffset({ targets: a, offset: "6s" }, async () => {
      assert.ok((await a.slot()) - (await b.slot()) >= 2);
    });
  }, mesh().allowFaults("clockOffset"));
  assertPassed(run);
});

const REFUSED: readonly (readonly [StepsFunction, string])[] = [
  [({ nodes: [a], expect }) => expect(a).toReachEpoch(1), "toReachEpoch needs epochs, but embedded nodes have none"],
  [({ nodes: [a] }) => a.epoch(), "epoch needs epochs, but embedded nodes have none"],
  [({ nodes: [a] }) => a.declarations(), "declarations needs Blend, but embedded nodes can't use it"],
  [({ nodes: [a] }) => a.blendBalance(), "blendBalance needs Blend, but embedded nodes can't use it"],
  [({ nodes: [a], expect }) => expect(a).toReachSlot(-1), "toReachSlot: -1 is not a whole number of at least 0"],
];
for (const [steps, message] of REFUSED) {
  test(`misusing a time-related step gives the error: ${message}`, async () => {
    assert.equal(wrongUseIn(await simulateSteps(steps)).message, message);
  });
}

import assert from "node:assert/strict";
import test from "node:test";
import { agreement } from "../../lib/expectations/agreement.ts";
import type { NetworkStatus } from "../../lib/model/control-calls.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { foldFaults } from "../../lib/model/evidence/folds/faults.ts";
import { lotteryOf } from "../../lib/model/node/node-kind.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { type Client, simulateControl } from "../support/simulated-control.ts";
import { assertPassed } from "../support/steps.ts";

const PAYMENT = { from: "alice", to: "bob", amount: 30 };
const heightsIn = ({ nodes }: NetworkStatus) => nodes.map(({ height }) => height ?? 0);

async function balancesOn({ steps }: Client, index: 0 | 1 | 2) {
  const wallets = steps.wallets as Record<"bob" | "carol", { balance(options: object): Promise<number> }>;
  return await Promise.all([wallets.bob, wallets.carol].map((wallet) => wallet.balance({ on: steps.nodes[index] })));
}

async function assertRefused(error: Promise<{ code: string; message: string } | undefined>, says: RegExp) {
  const { code, message } = (await error) ?? assert.fail("the call succeeded");
  assert.match(`${code} ${message}`, says);
}

test("the control API refuses a skip or wait that would let a partition outlast finality, before any time passes", async () => {
  const run = await simulateControl({}, async ({ call, errorOf }) => {
    const { slot } = await call("partition", { targets: "validator-2" });
    const splits = /STATE can't .*validator-2 can't reach validator-0 and validator-1.*splits the chain for good/;
    await assertRefused(errorOf("skip", { duration: "10m" }), splits);
    await assertRefused(errorOf("mine", { blocks: 100, on: "validator-0" }), splits);
    await assertRefused(errorOf("wait", { height: 30, final: true }), splits);
    assert.equal((await call("status")).slot, slot);
    const [, safe] = /Up to (\w+) can/.exec((await errorOf("skip", { duration: "10m" }))?.hint ?? "") ?? [];
    await call("skip", { duration: safe ?? assert.fail() });
    await call("pause", "validator-2");
    await call("skip", { duration: "3m" });
  });
  assertPassed(run);
});

test("the control API refuses a call that would exceed the network's limit on skipped time, before any time passes", async () => {
  const run = await simulateControl({}, async ({ call, errorOf, steps }) => {
    const tooLong = /REQUEST .*can skip at most 168h in all/;
    const soon = (error: ReturnType<typeof errorOf>) => Promise.race([error, steps.sleep("1s").then(() => undefined)]);
    await assertRefused(soon(errorOf("skip", { duration: "200h" })), tooLong);
    await assertRefused(soon(errorOf("mine", { blocks: 99_999_999_999 })), tooLong);
    await assertRefused(soon(errorOf("wait", { height: 200_000, final: true })), tooLong);
    await assertRefused(errorOf("wait", { height: 200_000, within: "2s" }), /FAILED/);
    await call("mine");
  });
  assertPassed(run);
});

test("a time skip stops before final blocks can conflict if the hub of a star network goes down during it", async () => {
  const run = await simulateControl({ layout: "star" }, async ({ call, errorOf }) => {
    const skipping = errorOf("skip", { duration: "1h" });
    await call("stop", "validator-0");
    await assertRefused(skipping, /STATE stopped after .*validator-2 can't reach validator-1/);
    await call("start", "validator-0");
    await call("mine", { blocks: 20 });
  });
  assertPassed(run);
});

test("a time skip is refused if it would finalise blocks that conflict with a stopped node's chain", async () => {
  const run = await simulateControl({ nodes: 2, k: 10 }, async ({ call, errorOf }) => {
    await call("stop", "validator-1");
    await call("mine", { blocks: 12 });
    await call("stop", "validator-0");
    await call("start", "validator-1");
    await assertRefused(errorOf("skip", { duration: "10m" }), /STATE .*other blocks than validator-0 did/);
    await call("start", "validator-0");
    await call("mine", { blocks: 12 });
  });
  assertPassed(run);
});

test("during a partition, the control call 'skip' reaches a payment's finality without the cut-off nodes, but the call 'wait' is refused and names them", async () => {
  const run = await simulateControl({ nodes: 5 }, async ({ call, errorOf }) => {
    await call("partition", { targets: "validator-4" });
    const { transaction } = await call("pay", PAYMENT);
    await assertRefused(errorOf("wait", { transaction }), /STATE validator-4 can't reach a node that has/);
    const { nodes } = await call("skip", { transaction });
    assert.deepEqual(
      nodes.map(({ finalHeight }) => (finalHeight ?? 0) > 0),
      [true, true, true, true, false],
    );
  });
  assertPassed(run);
});

test("a chain split that the user's partition causes is inconclusive, and blames no node", async () => {
  const { report } = await simulateControl({ k: 10 }, async ({ call, errorOf, steps }) => {
    await call("partition", { targets: "validator-2" });
    await steps.sleep("5m");
    await assertRefused(errorOf("heal"), /FAILED the links are healed, but .* can never agree again/);
  });
  assert.equal(report.verdict, "inconclusive");
  assert.match(report.why, /^agreement: your partition outlasted finality .*validator-2\), so no node is to blame$/);
});

test("a short partition doesn't excuse a chain split that grew while the links were healthy", async () => {
  const { events, plan } = await simulateControl({ k: 10 }, async ({ call, steps }) => {
    await call("partition", { targets: "validator-2" });
    await steps.sleep("5m");
  });
  const cut = events.find((event) => event.type === "links.set" && event.conditions.length > 0) ?? assert.fail();
  const later = events.find(({ t, type }) => type === "chain.view" && t > cut.t + 20_000);
  const healedEarly = events.map(
    (event): RunEvent =>
      event === later ? { v: 1, seq: event.seq, t: event.t, type: "links.set", conditions: [] } : event,
  );
  const judge = (given: typeof events) =>
    agreement.judge(
      { plan, events: given, occupancy: lotteryOf(referenceKind, plan), judgementOf: () => undefined },
      {},
    );
  assert.deepEqual([judge(events).outcome, judge(healedEarly).outcome], ["inconclusive", "failed"]);
});

test("a scenario that expects divergence may skip time until the sides of its partition have diverged", async () => {
  const { report } = await simulateControl({ k: 10, maySplit: true }, async ({ call }) => {
    await call("partition", { targets: "validator-2" });
    await call("skip", { duration: "5m" });
  });
  assert.match(report.why, /^agreement: your partition outlasted/);
});

test("after a heal through the control API, nodes that a stopped hub still keeps apart are neither blamed nor reported as recovered", async () => {
  const run = await simulateControl({ layout: "star", k: 40 }, async ({ call }) => {
    await call("partition", { targets: "validator-2" });
    await call("stop", "validator-0");
    await call("heal");
  });
  assertPassed(run);
  assert.deepEqual(
    foldFaults(run.events).map(({ state, healedAt }) => [state, healedAt]),
    [["unjudged", null]],
  );
});

test("a heal through the control API that ends several faults judges the recovery from each of them", async () => {
  const run = await simulateControl({ k: 40, nodes: 4 }, async ({ call }) => {
    await call("delay", { targets: "validator-0", delay: "20ms" });
    await call("partition", { targets: "validator-1" });
    await call("partition", { targets: "validator-2" });
    await call("heal");
  });
  assertPassed(run);
  assert.deepEqual(
    foldFaults(run.events).map(({ state }) => state),
    ["healed", "healed", "healed"],
  );
});

test("the control API's call mine produces the next blocks on every node, even with little stake online", async () => {
  const run = await simulateControl({ nodes: 4 }, async ({ call }) => {
    const before = Math.max(...heightsIn(await call("mine")));
    assert.deepEqual(heightsIn(await call("mine", { blocks: 5 })), Array(4).fill(before + 5));
    for (const node of ["validator-1", "validator-2", "validator-3"]) await call("pause", node);
    await call("mine", { blocks: 60 });
  });
  assertPassed(run);
});

test("a wait in the control API fast-forwards the clock only if the mere passing of time can end the wait", async () => {
  const run = await simulateControl({}, async ({ call, errorOf, isSkipping, steps }) => {
    const skipsDuring = async (waiting: Promise<unknown>) => {
      await steps.sleep("20ms");
      const skips = isSkipping();
      await waiting;
      await steps.sleep("20ms");
      assert.ok(!isSkipping());
      return skips;
    };
    const { transaction } = await call("pay", PAYMENT);
    assert.ok(await skipsDuring(call("wait", { transaction, final: true })));
    assert.ok(await skipsDuring(call("wait", { height: 25 })));
    assert.ok(!(await skipsDuring(call("wait", { height: 28, realTime: true }))));
    assert.ok(!(await skipsDuring(errorOf("wait", { transaction: "0".repeat(64), within: "5s" }))));
  });
  assertPassed(run);
});

for (const layout of ["full", "star"] as const) {
  test(`the control API's call reorg reverts a reversible payment in a ${layout} network`, async () => {
    const run = await simulateControl({ layout }, async (client) => {
      const { call } = client;
      for (const [via, index] of [
        ["validator-2", 2],
        ["validator-0", 0],
      ] as const) {
        const [, carol = 0] = await balancesOn(client, index);
        const { transaction } = await call("pay", { ...PAYMENT, via, reversible: true });
        assert.deepEqual(await balancesOn(client, index), [30, carol]);
        await call("reorg", { transaction, ...(index === 2 && { to: "carol" }) });
        for (const node of [0, 1, 2] as const) assert.deepEqual(await balancesOn(client, node), [0, 30]);
        const { nodes, links } = await call("status");
        assert.deepEqual([links, nodes.filter(({ state }) => state !== "running")], [[], []]);
      }
    });
    assertPassed(run);
  });
}

test("the control API's reorg refuses a payment that can't be reverted, and changes nothing", async () => {
  const run = await simulateControl({}, async ({ call, errorOf }) => {
    await assertRefused(errorOf("reorg", { transaction: "0".repeat(64) }), /UNKNOWN no call of pay/);
    const { transaction } = await call("pay", PAYMENT);
    await call("wait", { transaction });
    await assertRefused(errorOf("reorg", { transaction }), /STATE .*all running nodes can get it/);
    await call("skip", { transaction });
    await assertRefused(errorOf("reorg", { transaction }), /STATE .*it is final/);
    const second = { transaction: (await call("pay", { ...PAYMENT, reversible: true })).transaction };
    await assertRefused(errorOf("reorg", { ...second, to: "mallory" }), /UNKNOWN .*mallory/);
    await assertRefused(errorOf("reorg", { ...second, to: "bob" }), /REQUEST .*replaces nothing/);
    await call("stop", "validator-0");
    await assertRefused(errorOf("reorg", second), /STATE .*validator-0, because it is stopped/);
    await call("start", "validator-0");
    await call("reorg", second);
    await assertRefused(errorOf("reorg", second), /STATE .*an earlier reorg has already done that/);
  });
  assertPassed(run);
});

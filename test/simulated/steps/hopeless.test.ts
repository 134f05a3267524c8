import assert from "node:assert/strict";
import test from "node:test";
import type { Steps } from "../../../lib/workloads/steps/steps.ts";
import type { StepWallet } from "../../../lib/workloads/steps/wallets/wallet.ts";
import { SLOW } from "../../support/marks.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh } from "../../support/steps.ts";

type Body = (steps: Steps<{ alice: StepWallet; bob: StepWallet }>) => Promise<unknown>;
const run = (body: Body, network = mesh()) =>
  simulate(
    network
      .wallet("alice", { notes: [1_000] })
      .wallet("bob")
      .steps(body)
      .build(),
    { seed: "hopeless" },
  );
const LONG = { within: "10m" } as const;

const HOPELESS: Readonly<Record<string, readonly [Body, RegExp]>> = {
  "a wrong balance": [
    async ({ wallets: { alice, bob }, expect }) => {
      await expect(await alice.pay(bob, 10)).toBeIncluded();
      await expect(bob).toHaveBalance(11, LONG);
    },
    /bob has 10 units/,
  ],
  "a balance that only an invalid payment promises": [
    async ({ wallets: { alice, bob }, expect }) => {
      await alice.pay(bob, 10, { invalid: "unknown-note" });
      await expect(bob).toHaveBalance(10, LONG);
    },
    /bob has 0 units/,
  ],
  "payments in a row without money, beside another hopeless wait": [
    ({ wallets: { alice, bob }, expect, step }) =>
      Promise.all([
        alice.pay(bob, 2_000, LONG),
        alice.pay(bob, 1, LONG),
        step("group", () => expect(bob).toHaveNotes(1, LONG)),
      ]),
    /alice has 1,000 units and needs 2,000|bob has 0 units/,
  ],
  "many payments from one note": [({ wallets: { alice, bob } }) => alice.payMany(5, bob, 1, LONG), /1 free note/],
  "transactions that were never submitted": [
    async ({ wallets: { alice, bob }, expect }) =>
      expect(await alice.prepare.payMany(5, bob, 1, { chained: true })).toBeFinal(LONG),
    /5 of 5 transactions/,
  ],
  "a refused transaction": [
    async ({ wallets: { alice, bob }, expect }) => {
      const broken = await alice.prepare.pay(bob, 10, { invalid: "no-inputs" });
      await expect(broken).toBeRefused();
      await expect(broken).toBeIncluded(LONG);
    },
    /it was refused/,
  ],
  "a transaction whose rival is final": [
    async ({ wallets: { alice, bob }, expect }) => {
      const spend = await alice.notes();
      const late = await alice.prepare.pay(bob, 1, { spend });
      await expect(await alice.pay(bob, 2, { spend })).toBeFinal();
      await expect(late).toBeIncluded(LONG);
    },
    /payment of 2 units to bob has spent one of its notes in a final block/,
  ],
  "a message that nobody wrote": [({ nodes, expect }) => expect(nodes).toHaveMessages("a", ["b"], LONG), /0 messages/],
  "a line of a stopped node": [({ nodes: [a], expect }) => a.stop().then(() => expect(a).toLog("never", LONG)), /none/],
  "an answer of a stopped node": [
    ({ nodes: [a], expect }) => a.stop().then(() => expect(() => a.get("/cryptarchia/info")).toBeTruthy(LONG)),
    /validator-0 has ended/,
  ],
  "more peers than there are nodes": [({ nodes, expect }) => expect(nodes).toHavePeers(3, LONG), /has 2 peers/],
};
for (const [what, [body, seen]] of Object.entries(HOPELESS)) {
  test(`a hopeless wait for ${what} fails within seconds, and reports what it saw`, SLOW, async () => {
    const simulated = await run(body);
    const failure = failureIn(simulated);
    assert.match(failure.seen, seen);
    assert.match(failure.seen, /is under way that could change that$/);
    assert.ok(failure.ms < 10_000, `it took ${failure.ms} ms`);
    const shown = simulated.events.find((event) => event.type === "step.waiting" && event.step === failure.step);
    assert.ok(shown?.type === "step.waiting");
    assert.match(shown.seen, seen);
    assert.equal(shown.withinMs, 600_000);
  });
}

/** Ways in which a parallel branch lets a minute pass. */
const DELAYS: Readonly<Record<string, Body>> = {
  "a step": ({ sleep, step }) => step("group", () => sleep("1m")),
  "the context's clock": ({ ctx }) => ctx.clock.sleep(60_000),
  "a wait": ({ nodes: [a], expect }) => expect(a).toReachSlot(60),
  "a listener": ({ ctx }) => new Promise((done) => ctx.feed.subscribe(() => ctx.feed.head().slot > 60 && done(null))),
};
for (const [what, delay] of Object.entries(DELAYS)) {
  test(`steps keep waiting while a parallel branch waits for ${what}`, SLOW, async () => {
    const simulated = await run(async (steps) => {
      const { nodes, wallets, expect } = steps;
      const [a, , c] = nodes;
      await c.stop();
      await Promise.all([
        expect(c).toBeOnline(LONG),
        wallets.bob.pay(wallets.alice, 5, LONG),
        expect(wallets.bob).toHaveBalance(5, { ...LONG, on: a }),
        delay(steps).then(() => Promise.all([c.start(), wallets.alice.pay(wallets.bob, 10)])),
      ]);
    });
    assertPassed(simulated);
  });
}

test("a step keeps waiting while its payment awaits a slow block, or has reached only another node", SLOW, async () => {
  const slow = mesh().topologyWith((t) => t.activeSlotCoeff(0.02));
  const simulated = await run(async ({ nodes: [, b], wallets: { alice, bob }, expect }) => {
    for (const balance of [10, 20, 30]) {
      await alice.pay(bob, 10, { via: b });
      await expect(bob).toHaveBalance(balance);
    }
  }, slow);
  assertPassed(simulated);
});

test("a step keeps waiting for a stopped node while a chaos fault may still start it", SLOW, async () => {
  const network = mesh()
    .enableNodeControl()
    .chaosWith((chaos) => chaos.stop({ at: "1s", for: "15s", targets: "validator-2" }));
  const simulated = await run(async ({ nodes: [, , c], expect, sleep }) => {
    await sleep("3s");
    await expect(c).toBeOnline();
  }, network);
  assertPassed(simulated);
});

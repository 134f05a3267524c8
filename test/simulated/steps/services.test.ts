import assert from "node:assert/strict";
import test from "node:test";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import type { StepTransaction } from "../../../lib/workloads/steps/wallets/transaction.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

const HASH = "ab".repeat(32);
const funded = () => mesh().wallet("alice", { notes: [1_000, 1_000] });

test("steps can wait for a transaction given only by its hash, also together with a wallet's transaction", async () => {
  const steps = funded().steps(async ({ nodes: [a, b], wallets: { alice }, expect }) => {
    const [first, second] = [await alice.prepare.split(1, 5), await alice.split(1, 5)];
    const known = b.transaction(first.id);
    await expect(known).not.toBeIncluded({ staysFor: { blocks: 1 } });
    await first.submit({ via: a });
    await expect([known, second]).toBeFinal();
    assert.ok(known.block()?.txs.includes(first.id));
  });
  assertPassed(await simulate(steps.build(), { seed: "steps" }));
});

test("a failed wait for a transaction hash doesn't claim that it was never submitted", async () => {
  const run = await simulateSteps(({ nodes: [a], expect }) =>
    expect(a.transaction(HASH)).toBePending({ on: a, within: "2s" }),
  );
  const { expected, seen } = failureIn(run);
  assert.equal(expected, "transaction abababab to be pending on validator-0 within 2s");
  assert.match(seen, /^validator-0 has transaction abababab neither in its mempool nor in its chain of height \d+$/);
});

const needsLogos = (call: string) => `${call} needs logos nodes, but these are embedded nodes`;

test("embedded nodes refuse to send a transaction through Blend", async () => {
  const steps = funded().steps(async ({ wallets: { alice } }) => {
    await (await alice.prepare.split(1, 5)).submit({ blend: true });
  });
  assert.equal(
    wrongUseIn(await simulate(steps.build(), { seed: "steps" })).message,
    needsLogos("submit({ blend: true })"),
  );
});

const REFUSED: readonly (readonly [StepsFunction, string])[] = [
  [({ nodes: [a] }) => a.claimReward(), needsLogos("claimReward")],
  [({ nodes: [a] }) => a.fundPayment(HASH, 1), needsLogos("fundPayment")],
  [({ nodes: [a] }) => a.fundInscription("text"), needsLogos("fundInscription")],
  [({ nodes: [a] }) => a.startMining(), needsLogos("startMining")],
  [({ nodes: [a] }) => a.watchBlocks(), needsLogos("watchBlocks")],
  [({ nodes: [a] }) => a.transaction(HASH).paidTo(HASH), needsLogos("paidTo")],
  [async ({ nodes: [a], record }) => record("the slot", a.slot()), "record was given a promise"],
  [({ nodes: [a] }) => a.declare(), needsLogos("declare")],
  [({ nodes: [a] }) => a.withdraw(), needsLogos("withdraw")],
  [({ nodes: [a], expect }) => expect(a).toBeDeclared(), needsLogos("toBeDeclared")],
  [({ nodes: [a] }) => a.gasPrices(), needsLogos("gasPrices")],
  [({ nodes: [a] }) => a.operations(HASH), needsLogos("operations")],
  [({ nodes: [a] }) => a.transaction(HASH).events(), needsLogos("events")],
  [async ({ nodes: [a] }) => a.transaction("abc"), '"abc" is not the hash of a transaction'],
  [
    ({ nodes: [a], expect }) => expect(a.transaction(HASH) as StepTransaction).toBeRefused(),
    "toBeRefused can't submit transaction abababab, because only its hash is known",
  ],
];
for (const [steps, message] of REFUSED) {
  test(`misusing a node's services in a step gives the error: ${message}`, async () => {
    assert.equal(wrongUseIn(await simulateSteps(steps)).message, message);
  });
}

import assert from "node:assert/strict";
import test from "node:test";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import type { StepWallet } from "../../../lib/workloads/steps/wallets/wallet.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, wrongUseIn } from "../../support/steps.ts";

type WalletSteps = StepsFunction<Record<"alice" | "bob", StepWallet>>;

function run(steps: WalletSteps) {
  const network = scenario("many")
    .topologyWith((t) => t.validators(2))
    .wallet("alice", { notes: [4_000, 3_000] })
    .wallet("bob");
  return simulate(network.steps(steps).build(), { seed: "many" });
}

test("splitting into many notes is recorded as one step, and so is a batch of independent payments", async () => {
  const result = await run(async ({ nodes: [, b], wallets: { alice, bob }, expect }) => {
    const split = await alice.prepare.split(600, 10);
    await split.submit();
    await expect(split).toBeIncluded();
    await expect(alice).toHaveNotes([...Array(600).fill(10), 1_000]);
    const payments = await alice.prepare.payMany(40, bob, 7);
    assert.equal(await b.pendingCount(), 0);
    await expect(payments).not.toBePending();
    await payments.submit({ via: b });
    assert.equal(await b.pendingCount(), 40);
    await expect(payments).toBePending({ on: b });
    const more = await alice.payMany(10, bob, 7);
    await expect([...payments, ...more]).toBeFinal();
    await expect(bob).toHaveNotes(Array(50).fill(7));
    await expect(alice).toHaveNotes([...Array(50).fill(3), ...Array(550).fill(10), 1_000]);
  });
  assertPassed(result);
  const titles = foldSteps(result.events).map(({ title }) => title);
  assert.deepEqual(
    titles.filter((title) => !title.startsWith("expect")),
    [
      "prepare alice's split into 600 notes of 10 units",
      "submit alice's split into 600 notes of 10 units to validator-0",
      "prepare alice's 40 payments of 7 units to bob",
      "submit alice's 40 payments of 7 units to bob to validator-1",
      "let alice make 10 payments of 7 units to bob via validator-0",
    ],
  );
});

test("chained payments need no block between them, and can spend the last unit", async () => {
  assertPassed(
    await run(async ({ nodes: [a], wallets: { alice, bob }, expect }) => {
      const payments = await alice.payMany(35, bob, 200, { chained: true });
      assert.equal(await a.pendingCount(), 35);
      await expect(payments).toBeIncluded();
      await expect(bob).toHaveBalance(7_000);
      await expect(alice).toHaveNotes(0);
    }),
  );
});

test("a wait for many transactions says how many are missing, and where they are", async () => {
  const missing = await run(async ({ nodes: [, b], wallets: { alice, bob }, expect }) => {
    const payments = await alice.prepare.payMany(12, bob, 1, { chained: true });
    // The fourth payment stays unsent, so the two that follow it in the chain of payments can't be included.
    for (const index of [0, 1, 2, 4, 5]) await payments[index]?.submit({ via: b });
    await expect(payments).toBeIncluded({ on: b, within: "20s" });
  });
  assert.match(
    failureIn(missing).seen,
    /^on validator-1 at height \d+, 9 of 12 transactions are not included: 7 neither in its mempool nor in its chain \(first \w{8}\), 2 in its mempool /,
  );
  const present = await run(async ({ wallets: { alice, bob }, expect }) => {
    const payments = await alice.prepare.payMany(6, bob, 1, { chained: true });
    await payments[0]?.submit();
    await expect(payments).not.toBeIncluded({ staysFor: { blocks: 5 } });
  });
  assert.match(failureIn(present).seen, /1 of 6 transactions is included: 1 in blocks that are not final/);
});

test("payments that lack notes say what is missing", async () => {
  const apart = await run(({ wallets: { alice, bob } }) => alice.payMany(3, bob, 1, { within: "1s" }));
  assert.match(failureIn(apart).seen, /alice has 2 free notes that can pay .* split first, or pass chained: true$/);
  const poor = await run(({ wallets: { alice, bob } }) => alice.payMany(8, bob, 1e3, { chained: true, within: "1s" }));
  assert.match(failureIn(poor).seen, /alice has 7,000 units and needs 8,000 units$/);
});

test("the step title of an invalid payment says that the payment is invalid", async () => {
  const { events } = await run(async ({ wallets: { alice, bob } }) => {
    await alice.prepare.pay(bob, 5, { invalid: "no-inputs" });
    await alice.pay(bob, 5, { invalid: "unknown-note" });
  });
  assert.deepEqual(
    foldSteps(events).map(({ title }) => title),
    [
      "prepare alice's invalid payment of 5 units to bob (no-inputs)",
      "let alice send an invalid payment of 5 units to bob (unknown-note) via validator-0",
    ],
  );
});

const WRONG: readonly (readonly [WalletSteps, RegExp])[] = [
  [({ wallets: { alice, bob } }) => alice.payMany(0, bob, 1), /the number of payments of payMany/],
  [({ wallets: { alice, bob } }) => alice.payMany(2, bob, 1, { chained: 1 as never }), /chained needs true or false/],
  [({ wallets: { alice, bob } }) => alice.split(255, 1, { feePayer: bob }), /can't have a feePayer/],
  [({ byHand }) => byHand("commands.txt"), /^byHand can't run in the simulation/],
  [async ({ nodes: [a] }) => a.folder, /^validator-0 has no folder on this machine with the backend sim/],
];

test("invalid calls for payment batches, and calls that the simulation doesn't support, are refused with an error that names the problem", async () => {
  for (const [steps, message] of WRONG) assert.match(wrongUseIn(await run(steps)).message, message);
});

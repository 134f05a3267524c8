import assert from "node:assert/strict";
import test from "node:test";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh } from "../../support/steps.ts";

test("copies of a wallet come as a list, and are settled once all their payments are included", async () => {
  const steps = mesh()
    .wallet("users", { copies: 3, notes: [100, 100] })
    .wallet("bob")
    .steps(async ({ wallets: { users, bob }, expect, record }) => {
      await Promise.all(users.map((user, i) => user.payMany(3, bob, i + 1, { chained: true })));
      await expect(users).toBeSettled();
      for (const user of users) record(user.name, await user.balance());
    });
  const run = await simulate(steps.build(), { seed: "steps" });
  assertPassed(run);
  const titles = foldSteps(run.events).map(({ title }) => title);
  assert.deepEqual(titles.slice(-3), ["record users-0: 197", "record users-1: 194", "record users-2: 191"]);
});

test("a failed wait for a wallet to settle names the pending transaction that spends its note", async () => {
  const steps = mesh()
    .wallet("alice", { notes: [100] })
    .steps(async ({ nodes: [a], wallets: { alice }, expect }) => {
      await alice.prepare.pay(alice, 5);
      await expect(alice).toBeSettled({ on: a, within: "2s" });
    });
  assert.equal(
    failureIn(await simulate(steps.build(), { seed: "steps" })).seen,
    "on validator-0, alice has promised 1 note: alice's payment of 5 units to alice was never submitted",
  );
});

test("copies of a wallet are refused if their number is wrong or a name is taken", () => {
  const users = () => mesh().wallet("users", { copies: 2 });
  assert.throws(() => users().wallet("users").build(), /two wallets have the name users/);
  assert.throws(() => users().wallet("users-1").build(), /two wallets have the name users-1/);
  assert.throws(() => mesh().wallet("users", { copies: 0 }).build(), /copies: 0 is not a whole number/);
});

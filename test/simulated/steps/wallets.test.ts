import assert from "node:assert/strict";
import test from "node:test";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import type { StepWallet } from "../../../lib/workloads/steps/wallets/wallet.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh, wrongUseIn } from "../../support/steps.ts";

type WalletSteps = StepsFunction<Record<"alice" | "bob" | "carol", StepWallet>>;

function run(steps: WalletSteps, network: ScenarioBuilder = mesh()) {
  const funded = network
    .wallet("alice", { notes: [1_000, 500] })
    .wallet("bob")
    .wallet("carol", { notes: [100] });
  return simulate(funded.steps(steps).build(), { seed: "wallets" });
}

const single = () => scenario("single").topologyWith((t) => t.validators(1));

test("a wallet pays, splits, joins and sweeps exact amounts", async () => {
  const result = await run(async ({ nodes: [a, , c], wallets: { alice, bob, carol }, expect }) => {
    const payment = await alice.pay(bob, 10, { via: c, feePayer: carol, fee: "exact" });
    await expect(payment).toBeIncluded();
    assert.ok(payment.block({ on: a })?.txs.includes(payment.id));
    assert.equal(payment.fee, 0);
    await expect(alice).toHaveNotes([490, 1_000]);
    await alice.pay([
      { to: bob.key, amount: 1 },
      { to: carol, amount: 1_200 },
    ]);
    await expect(bob).toHaveNotes([10, 1]);
    await expect([alice, carol]).toHaveBalance({ atLeast: 289, atMost: 1_300 });
    await carol.split(40, 20);
    const [smallest] = await bob.notes();
    assert.ok(smallest);
    await bob.sweep(alice, { spend: [smallest] });
    await carol.join();
    await expect(carol).toHaveNotes([1_300]);
    await expect(await carol.sweep(bob)).toBeFinal();
    assert.deepEqual([await alice.balance(), await bob.balance({ on: c }), await carol.balance()], [290, 1_310, 0]);
  });
  assertPassed(result);
  assert.deepEqual(
    foldSteps(result.events)
      .slice(0, 3)
      .map(({ title }) => title),
    [
      "let alice pay 10 units to bob via validator-2",
      "expect alice's payment of 10 units to bob to be included on validator-0, validator-1 and validator-2",
      "expect alice to have 2 notes (490, 1000) on validator-0, validator-1 and validator-2",
    ],
  );
});

test("a payment from a wallet with a single note waits for the change of the previous payment, or for a pending incoming payment", async () => {
  assertPassed(
    await run(async ({ nodes, wallets: { alice, bob, carol }, expect }) => {
      const back = bob.pay(alice, 3);
      const payments = await Promise.all(
        Array.from({ length: 30 }, (_, index) => carol.pay(bob, 1, { via: nodes[index % 3] ?? nodes[0] })),
      );
      await expect([...payments, await back]).toBeIncluded();
      await expect(alice).toHaveBalance(1_503);
      await expect(carol).toHaveNotes([70]);
    }),
  );
});

test("a prepared payment keeps its note, and is included once however often it is sent", async () => {
  assertPassed(
    await run(async ({ nodes, nodes: [a, b], wallets: { alice, bob }, expect }) => {
      const later = await alice.prepare.pay(bob, 7);
      await expect(await alice.pay(bob, 1)).toBeIncluded();
      await expect(later).not.toBePending({ staysFor: { blocks: 1 } });
      await later.submit({ via: [a, b] });
      await expect(later).toBePending({ on: a });
      await expect(a).toHavePending(1);
      await expect(later).toBeIncluded();
      await later.submit();
      await expect(bob).toHaveNotes([1, 7], { staysFor: { blocks: 2 } });
      await expect(nodes).toHavePending(0);
    }),
  );
});

test("invalid payments stay out of the chain, and don't hold up a valid one", async () => {
  assertPassed(
    await run(async ({ wallets: { bob, carol }, expect }) => {
      const empty = await carol.prepare.pay(bob, 5, { invalid: "no-inputs" });
      await expect(empty).toBeRefused({ reason: /inputs 0/ });
      const unknown = await carol.pay(bob, 5, { invalid: "unknown-note" });
      const spend = await carol.notes();
      await expect(await carol.pay(bob, 1)).toBeIncluded();
      const twice = await carol.pay(bob, 2, { spend });
      await expect([unknown, twice]).not.toBeIncluded({ staysFor: { blocks: 3 } });
      await expect(bob).toHaveBalance(1);
    }),
  );
});

test("inscriptions follow each other in their channel, whoever writes them", async () => {
  assertPassed(
    await run(async ({ nodes: [a], wallets: { alice, bob }, expect }) => {
      const written = await Promise.all([
        alice.inscribe("one"),
        bob.inscribe({ size: 32_768 }, { channel: "alice" }),
        bob.inscribe(Uint8Array.of(1)),
      ]);
      await expect(written).toBeIncluded();
      const channels = a.chain().blocks.flatMap(({ messages }) => messages.map(({ channel }) => channel));
      assert.deepEqual(
        written.map(({ channel }) => channels.filter((one) => one === channel).length),
        [2, 2, 1],
      );
    }),
  );
});

test("wallet checks use each node's own chain, and payments survive a reorganisation", async () => {
  const network = mesh()
    .topologyWith((t) => t.securityParam(40))
    .allowFaults("partition");
  const steps: WalletSteps = async ({ nodes: [a, b, c], wallets: { alice, bob, carol }, expect, faults }) => {
    await faults.partition({ targets: c }, async () => {
      const apart = await carol.pay(bob, 1, { via: c });
      await expect(apart).toBeIncluded({ on: c });
      await expect(apart).not.toBeIncluded({ on: [a, b] });
      assert.deepEqual([await bob.balance({ on: a }), await bob.balance({ on: c })], [0, 1]);
      await alice.pay(bob, 2, { via: a });
      await expect(() => a.chain().height - c.chain().height).toBeGreaterThan(1, { within: "2m" });
    });
    await carol.pay(bob, 3, { via: a });
    await expect(bob).toHaveNotes([1, 2, 3]);
  };
  assertPassed(await run(steps, network));
});

test("a note is free again once every node has restarted and forgotten its payment", async () => {
  const steps: WalletSteps = async ({ nodes: [node], wallets: { bob, carol }, expect }) => {
    await carol.pay(bob, 1);
    await node.restart();
    await carol.pay(bob, 2);
    await expect(bob).toHaveNotes([2]);
  };
  assertPassed(await run(steps, single()));
});

test("named wallets work beside a workload, and conservation counts their notes", async () => {
  const network = mesh()
    .wallets(10)
    .transactionsWith((txs) => txs.rate(1))
    .expectConservation();
  const result = await run(async ({ nodes, wallets: { alice, bob }, expect }) => {
    await expect(await alice.pay(bob, 1_200)).toBeFinal();
    await expect(nodes).toAdvance(20);
  }, network);
  assertPassed(result);
  const { figures } = result.report.expectations.find((one) => one.expectation === "conservation") ?? assert.fail();
  assert.deepEqual([figures["wallets"], figures["endTokens"]], [12, "2600"]);
});

const SOON = { within: "20s" } as const;
const FAILING: Readonly<Record<string, readonly [WalletSteps, expected: RegExp, seen: RegExp]>> = {
  "a wrong balance": [
    ({ nodes: [, b], wallets: { alice }, expect }) => expect(alice).toHaveBalance(1_501, { on: b, ...SOON }),
    /^alice to have 1,501 units on validator-1 within 20s$/,
    /^on validator-1, alice has 1,500 units in 2 notes \(500, 1000\); no transaction or other step/,
  ],
  "too few notes": [
    ({ wallets: { bob }, expect }) => expect(bob).toHaveNotes({ atLeast: 1 }, SOON),
    /^bob to have at least 1 note on/,
    /^on validator-0, bob has 0 units in 0 notes; on validator-1/,
  ],
  "too little money": [
    ({ wallets: { bob, carol } }) => carol.pay(bob, 101, SOON),
    /^carol to be able to pay 101 units to bob within 20s$/,
    /^on validator-0, carol has 100 units and needs 101 units; no transaction or other step/,
  ],
  "a promised note": [
    ({ wallets: { bob, carol } }) => Promise.all([carol.prepare.pay(bob, 1), carol.pay(bob, 2)]),
    /^carol to be able to pay 2 units/,
    /but has promised 100 units: carol's payment of 1 unit to bob was never submitted; no transaction or other step/,
  ],
  "a refused payment": [
    ({ wallets: { bob, carol } }) => carol.pay(bob, 1, { invalid: "no-inputs" }),
    /^validator-0 to accept carol's invalid payment of 1 unit to bob \(no-inputs\)$/,
    /^it refused: .*inputs 0/,
  ],
  "an accepted payment": [
    async ({ wallets: { bob, carol }, expect }) => await expect(await carol.prepare.pay(bob, 1)).toBeRefused(),
    /to be refused by validator-0/,
    /^validator-0 accepted transaction \w{8}$/,
  ],
  "a payment that was never sent": [
    async ({ wallets: { bob, carol }, expect }) => await expect(await carol.prepare.pay(bob, 1)).toBeIncluded(SOON),
    /to be included on/,
    /^validator-0 has transaction \w{8} neither in its mempool nor in its chain of height \d+, and it was never submitted;/,
  ],
  "a payment that isn't final": [
    async ({ wallets: { bob, carol }, expect }) => await expect(await carol.pay(bob, 1)).toBeFinal({ within: "10s" }),
    /to be final on/,
    /^validator-0 has transaction \w{8} in the block at height \d, and is final up to height 0;/,
  ],
  "a stopped node": [
    ({ nodes: [, b], wallets: { bob, carol } }) => b.stop().then(() => carol.pay(bob, 1, { via: b })),
    /^to let carol pay 1 unit to bob via validator-1$/,
    /^validator-1 has ended/,
  ],
  "an empty mempool": [
    ({ nodes: [a], expect }) => expect(a).toHavePending(1, SOON),
    /^validator-0 to have 1 pending transaction/,
    /^validator-0 has 0 pending transactions; no transaction or other step/,
  ],
};

for (const [name, [steps, expected, seen]] of Object.entries(FAILING)) {
  test(`a failed step says what it expected and saw: ${name}`, async () => {
    const failure = failureIn(await run(steps));
    assert.match(failure.expected, expected);
    assert.match(failure.seen, seen);
  });
}

const WRONG: readonly (readonly [WalletSteps, RegExp])[] = [
  [({ wallets: { alice } }) => alice.pay(alice, 1, { fee: { shortBy: 1 } }), /embedded nodes charge none/],
  [({ wallets: { alice } }) => alice.pay(alice, 1, { fee: 5 }), /^a fee of 5 units needs a chain with fees/],
  [({ wallets: { alice } }) => alice.pay(alice, 1, { fee: "low" as never }), /"low" is not a fee/],
  [({ wallets: { alice } }) => alice.deposit(500), /embedded nodes take no deposits/],
  [({ nodes: [a] }) => a.wallet.balance(), /^validator-0 has no wallet of its own/],
  [({ wallets: { alice } }) => alice.pay(alice, 0), /0 is not a whole number of at least 1/],
  [({ wallets: { alice } }) => alice.pay("bob", 1), /"bob" is neither a wallet nor a key/],
  [({ wallets: { alice } }) => alice.pay(alice, 1, { on: 1 } as never), /pay has no option "on"/],
  [({ nodes: [, , , d], wallets: { alice } }) => alice.join({ via: d }), /via: undefined is not a node/],
  [({ wallets: { alice } }) => alice.split(100_001, 1), /is not a whole number from 1 to 100000/],
  [({ wallets: { alice } }) => alice.inscribe({ size: 2e6 }), /size of an inscription/],
  [({ wallets: { alice }, expect }) => expect(alice).toHaveNotes({}), /toHaveNotes/],
  [async ({ wallets: { carol } }) => await carol.pay(carol, 101, { spend: await carol.notes() }), /hold 100 units/],
];

test("an invalid wallet call, or one that needs real nodes, ends the run as an error", async () => {
  for (const [steps, message] of WRONG) assert.match(wrongUseIn(await run(steps)).message, message);
});

test("embedded nodes aren't blamed for a mempool that a restart has emptied", async () => {
  const steps: WalletSteps = async ({ nodes: [node], wallets: { bob, carol }, expect }) => {
    const payment = await carol.pay(bob, 1);
    await node.restart();
    await expect(payment).toBePending();
  };
  assert.match(wrongUseIn(await run(steps, single())).message, /keep their mempools only in memory/);
});

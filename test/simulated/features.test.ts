import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import type { ScenarioBuilder } from "../../lib/scenario/builder/scenario.ts";
import type { FeatureTable, FeatureWorld, Phrases } from "../../lib/scenario/gherkin/own-phrases.ts";
import type { StepNode } from "../../lib/workloads/steps/nodes/step-node.ts";
import type { StepWallet } from "../../lib/workloads/steps/wallets/wallet.ts";
import { FILE, planOf, plansOf, TWO_WALLETS } from "../support/features.ts";
import { SLOW } from "../support/marks.ts";
import { simulate } from "../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../support/steps.ts";

const run = (lines: readonly string[], phrases?: Phrases) => simulate(planOf(lines, phrases), { seed: "features" });
const APART = ["I have a cluster with capacity of 2 nodes", 'I start node "A"', 'I start node "B"'];
const PREPARED = [...TWO_WALLETS, 'I prepare transfer transaction "T" of 9 LGO from wallet "RICH" to wallet "POOR"'];
const SENT = [...PREPARED, 'I submit prepared transaction "T" via node "A"'];

for (const name of ["chains", "money"]) {
  for (const plan of plansOf(readFileSync(join(import.meta.dirname, `../features/${name}.feature`), "utf8"))) {
    test(`the scenario ${plan.document.name} of ${name}.feature passes`, async () => {
      assertPassed(await simulate(plan, { seed: "features" }));
    });
  }
}

test("each Gherkin step is recorded with its text and line, and embedded nodes run the feature without Blend", async () => {
  const { events, plan } = await run(APART);
  const steps = events.filter((event) => event.type === "step.started");
  const sentences = steps
    .filter(({ parent }) => parent === undefined)
    .map(({ title, source }) => [title, source?.line]);
  assert.deepEqual(
    sentences,
    APART.map((line, index) => [`And ${line}`, index + 3]),
  );
  assert.ok(steps.every(({ source }) => source?.file === FILE));
  assert.deepEqual([plan.chain, plan.fitted?.map(({ path }) => path)], [undefined, ["chain.blend"]]);
});

for (const [lines, last, seen] of [
  [APART, 'node "A" is at height 50 in 20 seconds', /is at height \d$/],
  [APART, 'node "A" has at least 1 peers within 3 seconds', /0 peers/],
  [APART, "all nodes have at least 1 blocks and converged to within 50 blocks in 150 seconds", /on another branch/],
  [APART, "all nodes share the same LIB at or above height 1 in 20 seconds", /at height 0/],
  [
    ["the chain starts 10 seconds from now", ...APART.slice(0, 1), 'I immediate start node "A"'],
    "the configured genesis time has not passed for 20 seconds",
    /after slot 0/,
  ],
  [TWO_WALLETS, 'wallet "RICH" has 3 or more outputs in 5 seconds', /2 outputs with 10000 LGO/],
  [TWO_WALLETS, 'wallet "RICH" has 9999 or less LGO in 5 seconds', /2 outputs with 10000 LGO/],
  [TWO_WALLETS, 'wallet "RICH" has exactly 2 outputs and 9999 LGO in 5 seconds', /2 outputs with 10000 LGO/],
  [PREPARED, 'wallet "RICH" has 0 or less encumbered outputs in 5 seconds', /1 encumbered output /],
  [PREPARED, 'wallet "RICH" has all submitted transactions included in 60 seconds', /never submitted/],
  [SENT, 'transaction "T" is not included in 200 seconds', /in the block at height/],
  [
    SENT,
    'transaction "T" remains not pending in mempool of all nodes for 90 blocks in 100 seconds',
    /lowest node is at height/,
  ],
  [
    TWO_WALLETS,
    "I perform continuous transactions on user wallets with 1 coin split outputs of 9 LGO, 1 transactions of 1 LGO each for 1 cycles and timeout of 2 seconds with 0 epochs headroom",
    /still under way/,
  ],
] as const) {
  test(`a Gherkin step that doesn't hold fails at its line: ${last.slice(0, 70)}`, async () => {
    const failure = failureIn(await run([...lines, last]));
    assert.deepEqual([failure.source?.file, failure.source?.line], [FILE, lines.length + 3]);
    assert.equal(failure.title, `And ${last}`);
    assert.match(failure.seen, seen);
  });
}

test(
  "a Gherkin wallet check waits for a majority of nodes, unless the nodes are in separate groups",
  SLOW,
  async () => {
    const split = [...TWO_WALLETS.slice(0, -1), "| B | 2 | POOR | |", 'node "A" is at height 1 in 300 seconds'];
    const check = 'wallet "RICH" has exactly 10000 LGO in 5 seconds';
    assert.match(failureIn(await run([...split, check])).seen, /no tip has a majority/);
    const groups = [
      "we will have distinct node groups to query wallet balances:",
      "| group_name | node_name |",
      "| X | A |",
      "| Y | B |",
    ];
    assertPassed(await run([...groups, ...split, check]));
  },
);

test(
  "a Gherkin check of a wallet's balance waits past its deadline while no majority of nodes shares a tip, and then checks once more",
  SLOW,
  async () => {
    const phrases: Phrases = {
      "the nodes may part, and the branch of A wins": {
        plan: (scenario: ScenarioBuilder) => scenario.allowFaults("partition").topology().stake(1, 1),
      },
      "the nodes part for a minute, and {wallet} pays {wallet}": async (
        { faults, memory, node }: FeatureWorld,
        from: StepWallet,
        to: StepWallet,
      ) => {
        const parted = Promise.withResolvers<void>();
        const groups = [[node("A")], [node("B")]];
        const fault = faults.partition({ groups, for: "60s" }, async () => parted.resolve());
        memory.set("fault", fault);
        await Promise.race([parted.promise, fault]);
        // Only one side gets the payment, so no majority can show it before the sides meet.
        await from.pay(to, 9, { via: node("A") });
      },
      "the nodes have met": ({ memory }) => memory.get("fault"),
    };
    const check = (units: number) => [
      "the nodes may part, and the branch of A wins",
      ...TWO_WALLETS,
      'the nodes part for a minute, and "RICH" pays "POOR"',
      `wallet "POOR" has exactly ${units} LGO in 30 seconds`,
      "the nodes have met",
    ];
    assertPassed(await run(check(9), phrases));
    assert.match(failureIn(await run(check(8), phrases)).seen, /it has 1 output with 9 LGO$/);
  },
);

test("a Gherkin wallet check fails early if no transaction is pending", async () => {
  const ran = await run([...TWO_WALLETS, 'wallet "POOR" has 1 or more LGO in 3000 seconds']);
  assert.match(failureIn(ran).seen, /0 outputs with 0 LGO; no transaction or other step is under way/);
  assert.ok(ran.events.every(({ t }) => t < 300_000));
});

test("a Gherkin check of all nodes includes a node that is down, unless a step stopped it", SLOW, async () => {
  const phrases: Phrases = {
    "{node} ends behind the back of the steps": ({ ctx }, node: StepNode) =>
      ctx.cluster.control.kill(node.name, ctx.signal),
    "{node} retires": (_, node: StepNode) => node.stop(),
  };
  const check = "all nodes have at least 1 blocks and converged to within 0 blocks in 200 seconds";
  assertPassed(await run([...TWO_WALLETS, '"B" retires', check], phrases));
  const failure = failureIn(await run([...TWO_WALLETS, '"B" ends behind the back of the steps', check], phrases));
  assert.deepEqual([failure.title, failure.nodes], [`And ${check}`, ["validator-1"]]);
});

test('the Gherkin step "remains not pending … for 2 blocks" counts those blocks on the node with the lowest height', async () => {
  const slowPeer = {
    "B has almost no stake": { plan: (scenario: ScenarioBuilder) => scenario.topology().stake(1, 1) },
  };
  const lines = ["B has almost no stake", ...APART, 'I try to submit invalid transaction "T" to node "A"'];
  const stays = 'transaction "T" remains not pending in mempool of all nodes for 2 blocks in 150 seconds';
  const ran = await run([...lines, stays], slowPeer);
  assert.match(failureIn(ran).seen, /lowest node is at height 0 of 2/);
  assert.ok(ran.events.some((event) => event.type === "chain.view" && event.height > 2));
});

test("in a feature that counts in LOGOS, a split takes several transactions, and its notes age before they are spendable", async () => {
  const lines = (seconds: number) => [
    ...TWO_WALLETS,
    'I do a coin split for "RICH" of 7 UTXOs valued at 10 LOGOS tokens each',
    'wallet "RICH" has exactly 9 outputs and 10000 LOGOS in 200 seconds',
    `wallet "RICH" has 9 or more spendable outputs in ${seconds} seconds`,
    'I record node "A" height as "SPLIT"',
    'node "A" reaches 1000 blocks beyond recorded height "SPLIT" in 1 seconds',
  ];
  assert.match(failureIn(await run(lines(1))).seen, /0 available outputs with 0 LOGOS/);
  assert.match(failureIn(await run(lines(300))).expected, /height 1,?0(0[5-9]|[1-9]\d)/);
});

test("a payment in a feature file spends the largest note first", async () => {
  const pay = 'I send 1 transactions of 100 LGO each from wallet "RICH" to wallet "POOR"';
  const split = 'I do a coin split for "RICH" of 1 UTXOs valued at 100 LGO tokens each';
  const three = 'wallet "RICH" has exactly 3 outputs in 200 seconds';
  assertPassed(
    await run([...TWO_WALLETS, split, three, pay, 'wallet "POOR" has exactly 100 LGO in 200 seconds', three]),
  );
});

test("custom step definitions get nodes, wallets, tables and doc strings, and replace built-in ones", async () => {
  const got: unknown[] = [];
  const phrases: Phrases = {
    "{wallet} pays itself as {alias} via {node}": async (
      world: FeatureWorld,
      wallet: StepWallet,
      alias: string,
      via: StepNode,
    ) => world.transactions.set(alias, await wallet.pay(wallet, 1, { via })),
    "a table:": (_, table: FeatureTable) => got.push(table.hashes()),
    "a text:": (_, text: string) => got.push(text),
    "I stop all nodes": ({ expect }) => expect(1, "the replacement").toBe(2),
  };
  const own = ['"RICH" pays itself as "T" via "B"', 'transaction "T" is included on node "A" in 200 seconds'];
  const lines = [
    ...TWO_WALLETS,
    ...own,
    "a table:",
    "| x |",
    "| 1 |",
    "a text:",
    '"""',
    " hello",
    '"""',
    "I stop all nodes",
  ];
  const failure = failureIn(await run(lines, phrases));
  assert.deepEqual(got, [[{ x: "1" }], " hello"]);
  assert.deepEqual([failure.expected, failure.source?.line], ["the replacement to equal 2", lines.length + 2]);
});

test("until() doesn't succeed while one of its nodes is stopped, and refuses an invalid result from look()", async () => {
  const always = { subject: "it", verb: "hold", look: () => ({ holds: true, seen: "it does" }) };
  const stopped = await simulateSteps(async ({ nodes: [a], until }) => {
    await until({ ...always, nodes: [a] });
    await a.stop();
    await until({ ...always, nodes: [a] }, { within: "3s" });
  });
  assert.match(failureIn(stopped).seen, /validator-0 has ended/);
  const empty = await simulateSteps(({ until }) => until({ ...always, look: () => true as never }));
  assert.match(wrongUseIn(empty).message, /look returned true/);
});

test("trySubmit returns a node's refusal, and isPending reads its mempool", async () => {
  const network = mesh().wallet("alice", { notes: [50] });
  const steps = network.steps(async ({ wallets: { alice }, expect }) => {
    const broken = await alice.prepare.pay(alice, 1, { invalid: "no-inputs" });
    expect(await broken.trySubmit()).toMatch(/\w/);
    const payment = await alice.prepare.pay(alice, 1);
    expect([await payment.isPending(), await payment.trySubmit(), await payment.isPending()]).toEqual([
      false,
      null,
      true,
    ]);
  });
  assertPassed(await simulate(steps.build(), { seed: "features" }));
});

test("a step definition that returns pending or skipped, as in cucumber-js, doesn't pass", async () => {
  for (const word of ["pending", "skipped"]) {
    const { message } = wrongUseIn(await run([...APART, "it rains"], { "it rains": async () => word }));
    assert.match(message, new RegExp(`returned "${word}"`));
  }
});

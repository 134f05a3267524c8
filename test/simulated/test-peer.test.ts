import assert from "node:assert/strict";
import test from "node:test";
import { hexToBytes } from "../../lib/core/bytes.ts";
import type { SimulatedCluster } from "../../lib/deployers/simulation/cluster.ts";
import { verifySignature } from "../../lib/model/chain/keys.ts";
import { TEST_PEER } from "../../lib/model/peer.ts";
import type { Message } from "../../lib/nodes/embedded/machine/types.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import type { PeerCase } from "../../lib/workloads/peer/cases.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";
import { assertPassed, failureIn, simulateSteps, wrongUseIn } from "../support/steps.ts";

const pair = () => scenario("peer").topologyWith((t) => t.validators(2).stake(1, 9_000).slotDuration("1s"));
const table = (network: ScenarioBuilder) => network.testPeerWith((peer) => peer).withRunDuration("90s");
const trusting = (network: ScenarioBuilder) =>
  network.topologyWith((t) => t.nodeConfigPatch(0, { misbehave: { kind: "trust-blocks" } }));
const triedIn = ({ events }: SimulatedRun) => events.filter((event) => event.type === "peer.tried");
const judged = ({ report }: SimulatedRun) => report.expectations.find(({ kind }) => kind === TEST_PEER);

/** Returns the options of a run in which validator-0 drops some of the test peer's messages. */
function dropping(drops: (message: Message) => boolean) {
  const begin = ({ network }: SimulatedCluster) => {
    const deliver = network.deliver.bind(network);
    network.deliver = (name, input) => {
      const isOfPeer = name === "validator-0" && input.type === "message" && input.from.startsWith(TEST_PEER);
      return isOfPeer && drops(input.message) ? [] : deliver(name, input);
    };
  };
  return { seed: "dropping", begin };
}

test("healthy nodes pass every test peer case, and keep one chain while the source node is cut off", async () => {
  const star = pair().topologyWith((t) => t.validators(3).stake(2, 5_000));
  const run = await simulate(table(star).withRunDuration("150s").build(), { seed: "table" });
  assertPassed(run);
  assert.equal(judged(run)?.summary, "36 of 36 offers tested");
  const proofs = run.events.filter((event) => event.type === "peer.proved");
  assert.deepEqual(
    proofs.map(({ by, isTaken, isLast }) => [by, isTaken, isLast]),
    [
      ["gossip", true, false],
      ["download", true, false],
      ["gossip", true, true],
      ["download", true, true],
    ],
  );
  assert.deepEqual(run.events.findLast((event) => event.type === "links.set")?.conditions, []);
});

test("a node that skips a block check fails exactly the test peer's cases for that check, by gossip and by download", async () => {
  const run = await simulate(table(trusting(pair())).build(), { seed: "trusting" });
  assert.equal(judged(run)?.outcome, "failed");
  const taken = triedIn(run).filter(({ outcome }) => outcome === "invalid-block-taken");
  const expected = [
    ...["false-leader-proof", "malformed-leader-proof", "false-signature", "wrong-body-root", "forged-transaction"],
    ...["damaged-signature", "changed-body"],
  ].flatMap((name) => [`${name} gossip`, `${name} download`]);
  assert.deepEqual(
    taken.map((tried) => `${tried.case} ${tried.by}`),
    [...expected, "copy-before-download gossip"],
  );
});

test("a node that receives none of the test peer's blocks counts as untested instead of passing", async () => {
  const plan = pair().testPeerWith((peer) => peer.send("false-leader-proof"));
  const run = await simulate(
    plan.withRunDuration("60s").build(),
    dropping(({ type }) => type === "block"),
  );
  assert.equal(judged(run)?.outcome, "inconclusive");
  assert.match(judged(run)?.summary ?? "", /didn't take a true block by gossip, so a refusal would prove nothing/);
});

test("a node fails if it refuses a valid block because it remembers the id of a damaged copy", async () => {
  const seen = new Set<string>();
  const isRepeat = (message: Message) => message.type === "block" && seen.size === seen.add(message.block.id).size;
  const plan = pair().testPeerWith((peer) => peer.send("damaged-signature"));
  const run = await simulate(plan.withRunDuration("60s").build(), dropping(isRepeat));
  const [violation] = judged(run)?.violations ?? [];
  assert.equal(violation?.kind, "true-block-refused");
  assert.equal(violation.fields["case"], "damaged-signature");
});

test("a run is inconclusive if it ends before the test peer has tried all its cases", async () => {
  const run = await simulate(table(pair()).withRunDuration("8s").build(), { seed: "short" });
  assert.equal(run.report.verdict, "inconclusive");
  assert.match(judged(run)?.summary ?? "", /^the run ended before \d+ offers/);
});

const offering = (network: ScenarioBuilder, name: PeerCase) =>
  network
    .testPeerWith((peer) => peer.send(name))
    .withRunDuration("60s")
    .build();

type Blocks = Extract<Message, { type: "sync-reply" }>["blocks"];

/** Returns the options of a run in which a node changes its answers of several blocks to the test peer. */
function serving(change: (blocks: Blocks) => Blocks) {
  const begin = ({ network: { guests } }: SimulatedCluster) => {
    const set = guests.set.bind(guests);
    const changed = (message: Message) =>
      message.type === "sync-reply" && message.blocks.length > 2
        ? { ...message, blocks: change(message.blocks) }
        : message;
    guests.set = (peer, take) => set(peer, take && ((message) => take(changed(message))));
  };
  return { seed: "serving", begin };
}

for (const [mistake, defect, change] of [
  ["leaves out its first block", "omitted", (blocks) => blocks.slice(1)],
  ["leaves out a block in the middle", "omitted", (blocks) => blocks.toSpliced(1, 1)],
  ["repeats a block", "repeated", (blocks) => [...blocks.slice(0, 1), ...blocks]],
  ["reverses its blocks", "misordered", (blocks) => blocks.toReversed()],
  ["has no blocks", "refused", () => []],
] as const satisfies [string, string, (blocks: Blocks) => Blocks][]) {
  test(`a node fails if a download that it serves ${mistake}`, async () => {
    const run = await simulate(offering(pair(), "request-final-blocks"), serving(change));
    assert.deepEqual(
      judged(run)?.violations?.map(({ kind, fields }) => [kind, fields["defect"]]),
      [["download-wrong", defect]],
    );
  });
}

test("the test peer asks for one batch after another, and finds a block that only a later batch lacks", async () => {
  const plan = pair().testPeerWith((peer) => peer.send("request-whole-chain", { at: "20s" }));
  const whole = plan.withRunDuration("60s").build();
  assertPassed(
    await simulate(
      whole,
      serving((blocks) => blocks.slice(0, 3)),
    ),
  );
  let batches = 0;
  const run = await simulate(
    whole,
    serving((blocks) => blocks.slice(batches++ === 0 ? 0 : 1, 3)),
  );
  assert.match(judged(run)?.summary ?? "", /left out block 4 of \d+/);
});

test("a download of final blocks counts as untested if no block can become final soon", async () => {
  const slow = pair().topologyWith((t) => t.securityParam(100));
  const [tried] = triedIn(await simulate(offering(slow, "request-final-blocks"), { seed: "slow" }));
  assert.equal(tried?.outcome, "untested");
  assert.match(tried.said, /smaller securityParam/);
});

test("a node doesn't pass if its link to the test peer falls silent after the last case", async () => {
  let isOver = false;
  const run = await simulate(offering(pair(), "false-leader-proof"), {
    ...dropping(() => isOver),
    listener: ({ type }) => void (isOver ||= type === "peer.tried"),
  });
  assert.equal(judged(run)?.outcome, "inconclusive");
  assert.match(judged(run)?.summary ?? "", /^it wasn't tested whether validator-0 still takes true blocks: /);
});

/** Returns the options of a run in which validator-0 works on an invalid block only after the peer has looked for it. */
function slowToVerify() {
  const begin = ({ network }: SimulatedCluster) => {
    const deliver = network.deliver.bind(network);
    const held: Parameters<typeof deliver>[1][] = [];
    network.deliver = (name, input) => {
      if (name !== "validator-0" || input.type !== "message" || input.message.type !== "block")
        return deliver(name, input);
      const { id, header, signature } = input.message.block;
      for (const earlier of held.splice(0)) deliver(name, earlier);
      if (verifySignature(header.leadership.leaderKey, hexToBytes(id), signature)) return deliver(name, input);
      held.push(input);
      return [];
    };
  };
  return { seed: "slow", begin };
}

for (const name of ["false-signature", "damaged-signature"] as const) {
  test(`a node fails if it accepts ${name} only after the test peer's first check`, async () => {
    const run = await simulate(offering(trusting(pair()), name), slowToVerify());
    const left = run.events.find((event) => event.type === "peer.left");
    assert.deepEqual(
      left?.taken.map(({ node }) => node),
      name === "false-signature" ? ["validator-0"] : [],
    );
    assert.deepEqual(
      judged(run)?.violations?.map(({ kind, fields }) => [kind, fields["case"]]),
      [["invalid-block-taken", name]],
    );
  });
}

test("the test peer's invalid block counts as untested if it competes with a final block, which is reason enough to refuse it", async () => {
  const hasty = pair().topologyWith((t) => t.securityParam(1).stake(0, 1).activeSlotCoeff(0.9));
  const plan = trusting(hasty).testPeerWith((peer) => peer.send("false-leader-proof", { at: "10s" }));
  const [tried] = triedIn(await simulate(plan.withRunDuration("30s").build(), { seed: "final" }));
  assert.equal(tried?.outcome, "untested");
  assert.match(tried.said, /final/);
});

test("the test peer catches a node that accepts false signatures, even if the newest block's parent is already final", async () => {
  const hasty = pair().topologyWith((t) => t.securityParam(2).stake(0, 1).activeSlotCoeff(0.5));
  const plan = trusting(hasty).testPeerWith((peer) => peer.send("false-signature", { at: "12s" }));
  const [tried] = triedIn(await simulate(plan.withRunDuration("30s").build(), { seed: "b" }));
  assert.equal(tried?.outcome, "invalid-block-taken");
});

test("the test peer doesn't use a node that shares its stake with another node as its source of valid blocks", async () => {
  const shared = (size: number) => scenario("peer").topologyWith((t) => t.validators(size).networkFull().sharedStake());
  await assert.rejects(
    async () => await simulate(offering(shared(2), "cut-off"), { seed: "shared" }),
    /a stake of its own/,
  );
  const plan = shared(3).testPeerWith((peer) => peer.send("cut-off", { node: "validator-1" }));
  assertPassed(await simulate(plan.withRunDuration("60s").build(), { seed: "shared" }));
});

test("plan refuses to cut off the test peer's source of blocks if that would split a chain topology in two", async () => {
  const chain = scenario("peer").topologyWith((t) => t.validators(5).networkChain().sharedStake());
  const plan = chain.testPeerWith((peer) => peer.send("cut-off", { node: "validator-4" })).withRunDuration("20s");
  await assert.rejects(async () => await simulate(plan.build(), { seed: "chain" }), /would split the network/);
});

test("in steps, the test peer takes its valid blocks from a running node", async () => {
  const network = scenario("peer").topologyWith((t) => t.validators(3).startedBySteps());
  const run = await simulateSteps(async ({ nodes: [a, , c], testPeer, expect }) => {
    await a.start();
    await c.start({ peers: [a] });
    await expect([a, c]).toRefuse(await (await testPeer({ to: a })).offer("false-leader-proof"));
  }, network.allowTestPeer());
  assertPassed(run);
});

for (const name of ["false-leader-proof", "changed-body"] as const) {
  test(`the matcher toRefuse fails if the node accepts the invalid block ${name}`, async () => {
    const run = await simulateSteps(async ({ nodes: [a], testPeer, expect }) => {
      await expect(a).toRefuse(await (await testPeer({ to: a })).offer(name));
    }, trusting(pair()).allowTestPeer());
    assert.match(failureIn(run).seen, /^validator-0 took the invalid block [0-9a-f]{64}$/);
  });
}

test("the test peer's steps refuse a plain address, an inapplicable case, and an unprepared network", async () => {
  const mistake = async (steps: Parameters<typeof simulateSteps>[0], network = pair().allowTestPeer()) =>
    wrongUseIn(await simulateSteps(steps, network)).message;
  assert.match(await mistake(({ testPeer }) => testPeer({ to: { name: "validator-0:3000" } })), /is not a node/);
  assert.match(await mistake(({ nodes: [to], testPeer }) => testPeer({ to }), pair()), /isn't prepared/);
  assert.match(
    await mistake(async ({ nodes: [to], testPeer }) => (await testPeer({ to })).offer("uncle-on-chain")),
    /the case uncle-on-chain doesn't apply to embedded nodes/,
  );
});

test("plan refuses a test peer with a single node, with faults, or with an unsupported way of delivery", async () => {
  const refused = (write: () => ScenarioBuilder, message: RegExp) =>
    assert.rejects(async () => await simulate(write().build(), { seed: "refused" }), message);
  await refused(() => table(scenario("one").topologyWith((t) => t.validators(1))), /the network has only one/);
  const cut = () => table(pair().enableNodeControl()).chaosWith((chaos) => chaos.pause({ at: "9s", for: "2s" }));
  await refused(cut, /the test peer cuts links itself/);
  const way = () => pair().testPeerWith((peer) => peer.send("download-stalls", { by: "gossip" }));
  await refused(way, /can't get the case download-stalls by gossip/);
});

const gossiping = (network: ScenarioBuilder) =>
  network
    .operationsWith((ops) => ops.send("wrong", { flaw: "spent-input", by: "gossip" }))
    .withRunDuration("30s")
    .build();
const gossipedIn = ({ events }: SimulatedRun) =>
  events.flatMap((event) => (event.type === "operation.offered" && event.by ? event.answer : []));

test("an invalid transaction is gossiped after a valid one, and a node that includes it fails", async () => {
  const healthy = await simulate(gossiping(pair()), { seed: "gossip" });
  assertPassed(healthy);
  assert.equal(gossipedIn(healthy).length, 2);
  assert.match(
    healthy.report.expectations.find(({ kind }) => kind === "operations")?.summary ?? "",
    /1 wrong ones kept out/,
  );
  const misbehave = { kind: "accept-double-spends" };
  const alone = scenario("peer").topologyWith((t) => t.validators(1).nodeConfigPatch(0, { misbehave }));
  const { report } = await simulate(gossiping(alone), { seed: "gossip" });
  assert.equal(report.expectations.find(({ kind }) => kind === "operations")?.violations?.[0]?.kind, "wrong-included");
});

test("an invalid transaction doesn't count as rejected if the node accepts no gossiped transaction", async () => {
  const run = await simulate(
    gossiping(pair()),
    dropping(({ type }) => type === "tx"),
  );
  assert.deepEqual(gossipedIn(run), []);
  assert.equal(run.report.verdict, "inconclusive", run.report.why);
});

test("an invalid transaction doesn't count as rejected if the node has stopped receiving gossip after the first valid payment", async () => {
  let gossiped = 0;
  const run = await simulate(
    gossiping(pair()),
    dropping(({ type }) => type === "tx" && gossiped++ > 0),
  );
  assert.equal(run.report.verdict, "inconclusive", run.report.why);
  assert.deepEqual(gossipedIn(run), ["accepted"]);
});

const trio = () => pair().topologyWith((t) => t.validators(3).networkFull().securityParam(40));

test("steps refuse to offer a test peer's block during a clock fault", async () => {
  const run = await simulateSteps(async ({ nodes: [a], testPeer, faults }) => {
    const peer = await testPeer({ to: a });
    await faults.clockOffset({ targets: a, offset: "-5s" }, () => peer.offer("false-signature"));
  }, pair().allowTestPeer().allowFaults("clockOffset"));
  assert.match(wrongUseIn(run).message, /the clock of validator-0 is shifted/);
});

test("a step that offers a test peer's block is refused if a clock fault begins in the middle of it", async () => {
  const run = await simulateSteps(async ({ nodes: [a], testPeer, faults, sleep }) => {
    const offer = (await testPeer({ to: a })).offer("false-signature");
    await Promise.all([offer, sleep("1s").then(() => faults.clockOffset({ targets: a, offset: "-5s", for: "20s" }))]);
  }, trio().allowTestPeer().allowFaults("clockOffset"));
  assert.match(wrongUseIn(run).message, /the clock of validator-0 was shifted during the offer/);
});

for (const time of ["2s", "15s"] as const) {
  test(`a partition of ${time} and the test peer's own link cut don't undo each other while a block is offered`, async () => {
    const run = await simulateSteps(async ({ nodes: [a, , c], testPeer, faults, sleep }) => {
      const offer = (await testPeer({ to: a })).offer("false-signature");
      await Promise.all([offer, sleep("1s").then(() => faults.partition({ targets: c, for: time }))]);
    }, trio().allowTestPeer().allowFaults("partition"));
    assertPassed(run);
    // The partition and the test peer's cut each block four directed links. Both include the two links between
    // validator-1 and validator-2.
    const sizes = run.events.flatMap((event) => (event.type === "links.set" ? event.conditions.length : []));
    assert.deepEqual(sizes.slice(0, 4), [4, 6, 4, 0]);
  });
}

test("no check blames a leader for the blocks that the test peer has signed with that leader's key", async () => {
  const { report } = await simulate(table(trusting(pair())).build(), { seed: "1" });
  const failed = report.expectations.filter(({ outcome }) => outcome === "failed");
  assert.doesNotMatch(JSON.stringify(failed), /validator-\d (signed|made block)/);
});

for (const index of [1, 2] as const) {
  test(`the test peer can offer a block while validator-${index} is paused, and takes its valid blocks from the other node`, async () => {
    const run = await simulateSteps(async ({ nodes, testPeer, faults }) => {
      const peer = await testPeer({ to: nodes[0] });
      await faults.pause({ targets: nodes[index] }, () => peer.offer("false-signature"));
    }, trio().allowTestPeer());
    assertPassed(run);
    assert.equal(run.events.find((event) => event.type === "peer.joined")?.source, `validator-${3 - index}`);
  });
}

test("the leadership check says that it can't tell which node led if two nodes share a stake", async () => {
  const twins = scenario("twins").topologyWith((t) => t.validators(4).slotDuration("1s").sharedStake());
  const { report } = await simulate(twins.withRunDuration("30s").build(), { seed: "1" });
  assert.equal(
    report.expectations.find(({ kind }) => kind === "leadership")?.summary,
    "2 of 4 nodes with stake made blocks; validator-0 and validator-1 share a stake, which hides who leads",
  );
});

test("each forged block has an id of its own, so a node can't refuse it from memory", async () => {
  const run = await simulate(table(pair()).build(), { seed: "ids" });
  const forged = triedIn(run).filter(({ block, isCopy }) => block !== undefined && !isCopy);
  assert.equal(forged.length, 16);
  const repeated = forged.filter(({ block }, i) => forged.findIndex((other) => other.block === block) < i);
  assert.deepEqual(
    repeated.map((tried) => tried.case),
    [],
  );
});

test("toRefuse ends the run with NR-PEER-UNTESTED if the case wasn't tested", async () => {
  const { report } = await simulateSteps(async ({ nodes: [a], testPeer, expect }) => {
    const peer = await testPeer({ to: a });
    await a.stop();
    await expect(a).toRefuse(await peer.offer("false-signature"));
  }, pair().allowTestPeer());
  assert.deepEqual([report.verdict, report.errors[0]?.code], ["error", "NR-PEER-UNTESTED"]);
});

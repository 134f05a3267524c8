import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import type { SimulatedRun } from "../../support/simulate.ts";
import { assertPassed, failureIn, simulateSteps, wrongUseIn } from "../../support/steps.ts";

function run(steps: StepsFunction, layout: "startedBySteps" | "networkStar" = "startedBySteps") {
  const network = scenario("starts").topologyWith((t) => t.validators(3).securityParam(50)[layout]());
  return simulateSteps(steps, network, "starts");
}

async function passed(...given: Parameters<typeof run>): Promise<SimulatedRun> {
  const result = await run(...given);
  assertPassed(result);
  return result;
}

const failure = async (steps: StepsFunction) => failureIn(await run(steps));

/**
 * Formats each `node.dialled` event as `node>peers`, such as `1>0,2`. A `+` replaces the `>` if a running node dials
 * additional peers.
 */
function dialled({ events }: SimulatedRun): readonly string[] {
  return events
    .filter((event) => event.type === "node.dialled")
    .map(({ node, peers, atStart }) => `${node}${atStart ? ">" : "+"}${peers.join()}`.replaceAll("validator-", ""));
}

const APART = { staysFor: "10s" } as const;

test("a node has the peers that it dials and those that dial it, and no others", async () => {
  const result = await passed(async ({ nodes: [a, b, c], expect }) => {
    await a.start();
    assert.equal(a.chain().height, 0);
    await b.start({ peers: [a] });
    await c.start();
    await expect([a, b]).toShareTip({ minHeight: 2 });
    await expect(c).not.toHavePeers(1, APART);
    await expect([a, b]).not.toHavePeers(2);
  });
  assert.deepEqual(dialled(result), ["0>", "1>0", "2>"]);
});

test("a node keeps each option that a step started it with until a later start replaces it, even across a kill fault", async () => {
  const result = await passed(async ({ nodes: [a, b, c], expect, faults }) => {
    await Promise.all([a.start(), c.start()]);
    await b.start({ downloadFrom: a });
    await b.restart({ patch: { logLevel: "ERROR" } });
    await faults.kill({ targets: b, for: "2s" });
    await expect([a, b]).toHavePeers(1);
    await expect(c).not.toHavePeers(1);

    await b.restart({ peers: [c] });
    await expect(b).not.toLog(/INFO/, { fromNow: true, ...APART });
    await expect([b, c]).toHavePeers(1);
    await expect(a).not.toHavePeers(1);
  });
  assert.deepEqual(dialled(result).slice(2), ["1>0", "1>0", "1>2"]);
});

test("a restarted node is dialled again by the nodes that have it as a peer", async () => {
  const result = await passed(async ({ nodes: [a, b], expect }) => {
    await a.start();
    await b.start({ peers: [a] });
    await a.kill();
    await a.start();
    await expect([a, b]).toShareTip({ minHeight: 3 });
  });
  assert.deepEqual(dialled(result), ["0>", "1>0", "0>", "1+0"]);
});

test("connect() merges two nodes' chains, and the link lasts until the node gets other peers", async () => {
  const result = await passed(async ({ nodes: [a, b], expect }) => {
    await Promise.all([a.start(), b.start()]);
    await expect([a, b]).toReachHeight(2);
    await b.connect(a);
    await expect([a, b]).toHavePeers(1, { within: "1ms" });
    await b.restart();
    await expect([a, b]).toShareTip();
    await b.restart({ peers: [] });
    await expect([a, b]).not.toHavePeers(1, APART);
  });
  assert.deepEqual(dialled(result).slice(2), ["1+0", "1>0", "1>"]);
});

test("without startedBySteps, a node dials its neighbours, and one that a step stopped stays down", async () => {
  const result = await passed(async ({ nodes: [hub, b, c], expect }) => {
    await hub.restart();
    await expect(hub).toHavePeers(2);
    await c.stop();
    await expect([hub, b]).toAdvance(2);
  }, "networkStar");
  assert.deepEqual(dialled(result), []);
  assert.equal(result.events.filter(({ type }) => type === "node.started").length, 4);
});

test("a start step fails at once if the node exits, and quotes only the log of that start", async () => {
  const { nodes, expected, seen, ms } = await failure(async ({ nodes: [a] }) => {
    await a.start();
    await a.restart({ patch: { logLevel: "LOUD" } });
  });
  assert.deepEqual([nodes, expected], [["validator-0"], "validator-0 to answer within 60s of its start"]);
  assert.match(
    seen,
    /^validator-0 has ended: exit code 64, not by us; its log ends with:\n +NR-NODE-CONFIG .*logLevel.*$/,
  );
  assert.ok(ms < 2_000, `${ms} ms`);
});

test("a step that can't start or connect a node says why", async () => {
  const cases: readonly (readonly [RegExp, StepsFunction])[] = [
    [/has not shown its chain|doesn't answer/, ({ nodes: [a] }) => a.start({ within: "200ms" })],
    [/can't start validator-0: it is running/, ({ nodes: [a] }) => a.start().then(() => a.start())],
    [/can't stop validator-0: it was never started/, ({ nodes: [a] }) => a.restart()],
    [/validator-1 was never started/, ({ nodes: [a, b] }) => a.start().then(() => a.connect(b))],
  ];
  for (const [seen, steps] of cases) assert.match((await failure(steps)).seen, seen);
});

test("an expected refusal to start isn't an unexpected exit, and leaves the node's options unchanged", async () => {
  const { events } = await passed(async ({ nodes: [a, b], expect }) => {
    await a.start();
    await b.start({ peers: [a] });
    await b.stop();
    await expect(b).toRefuseToStart({ peers: [], patch: { colour: "red" }, saying: /colour/ });
    assert.equal(b.isRunning, false);
    await b.start();
    await expect(b).toHavePeers(1);
  });
  const refused = events.filter((event) => event.type === "node.ended").find(({ start }) => start === 2);
  assert.deepEqual([refused?.expected, refused?.why], [true, "exit code 64, not by us"]);
});

test("toRefuseToStart fails if the node starts, or gives another reason at this start", async () => {
  const started = await failure(({ nodes: [a], expect }) => expect(a).toRefuseToStart());
  assert.equal(started.seen, "validator-0 has started, and is at work");
  assert.ok(started.ms < 2_000, `${started.ms} ms`);

  const other = await failure(async ({ nodes: [a], expect }) => {
    await expect(a).toRefuseToStart({ patch: { colour: "red" }, saying: "colour" });
    await expect(a).toRefuseToStart({ patch: { logLevel: "LOUD" }, saying: "colour" });
  });
  assert.match(other.seen, /no line of its log has "colour"; its log ends with:\n.*logLevel/);
});

test("a node's ids are known before it starts", async () => {
  await passed(async ({ nodes: [a, b], expect }) => {
    assert.deepEqual(
      [b.peerId, b.address, b.apiUrl],
      ["validator-1", "/ip4/198.18.0.1/tcp/18082/p2p/validator-1", "http://198.18.0.1:18080"],
    );
    assert.match(a.stakeKey, /^[0-9a-f]{64}$/);
    assert.notEqual(a.stakeKey, b.stakeKey);
    await a.start();
    await expect(a).toReachHeight(1);
  });
});

test("misusing a step that starts or connects nodes ends the run with an error that names the mistake", async () => {
  const cases: readonly (readonly [string, StepsFunction, "networkStar"?])[] = [
    ["embedded nodes can't start with args", ({ nodes: [a] }) => a.start({ args: ["--fast"] })],
    ["embedded nodes have no feeKey", async ({ nodes: [a] }) => a.feeKey],
    ['start has no option "peer"', ({ nodes: [a, b] }) => a.start({ peer: b } as object)],
    ["peers: validator-0 can't be its own peer", ({ nodes: [a] }) => a.start({ peers: [a] })],
    ["downloadFrom: undefined is not a node", ({ nodes }) => nodes[0].start({ downloadFrom: [nodes[3]] })],
    ["patch: an array is not an object", ({ nodes: [a] }) => a.start({ patch: [] as never })],
    ["connect needs one node", ({ nodes: [a, b, c] }) => a.connect([b, c] as never)],
    ["saying needs a text or a pattern", ({ nodes: [a], expect }) => expect(a).toRefuseToStart({ saying: 1 as never })],
    ["but validator-0 is running", ({ nodes: [a], expect }) => expect(a).toRefuseToStart(), "networkStar"],
    ["the layout star has no link between validator-1 and", ({ nodes: [, b, c] }) => b.connect(c), "networkStar"],
  ];
  for (const [text, steps, layout] of cases) {
    const { message } = wrongUseIn(await run(steps, layout));
    assert.ok(message.includes(text), message);
  }
});

import assert from "node:assert/strict";
import test from "node:test";
import { wallNow } from "../../../../lib/host/machine/system-clock.ts";
import type { Cluster } from "../../../../lib/model/backend/cluster.ts";
import type { LinkCondition } from "../../../../lib/model/conditions.ts";
import {
  type Capture,
  captureMissing,
  type Seen,
  startCapture,
  WIRE,
} from "../../../process/workloads/faults/capture.ts";
import { hasPeers, peerConnections, running, startNetwork, until } from "../../../process/workloads/faults/network.ts";
import { takesLessThan } from "../../../support/takes-less-than.ts";

const A = "validator-0";
const B = "validator-1";
const skip = captureMissing();

function link(from: string, to: string, what: Partial<LinkCondition>): LinkCondition {
  return { from, to, delayMs: 0, jitterMs: 0, loss: 0, ...what };
}

interface Fixture {
  readonly capture: Capture;
  readonly cluster: Cluster;
}

/** Starts a capture and then a network, which is therefore captured from its first packet. */
async function watched(validators: number) {
  const capture = await startCapture();
  const network = await startNetwork(validators);
  return {
    capture,
    cluster: network.cluster,
    slotMs: network.plan.consensus.slotMs,
    async [Symbol.asyncDispose]() {
      await network[Symbol.asyncDispose]();
      await capture[Symbol.asyncDispose]();
    },
  };
}

/** Waits until a node's clock has advanced by `count` slots. */
async function slots(cluster: Cluster, name: string, count: number): Promise<void> {
  const now = async () => Number(/^time_current_slot (\d+)$/m.exec(await running(cluster, name).client.metrics())?.[1]);
  const from = await now();
  await until(`${count} slots`, async () => (await now()) >= from + count);
}

/** Counts messages and bytes that one group of nodes has sent to another since a time. */
function between(seen: Seen, [from, to]: Way, since: number) {
  const match = (one: { t: number; from: string; to: string }) =>
    one.t >= since && from.includes(one.from) && to.includes(one.to);
  const segments = seen.segments.filter(match);
  return {
    segments: segments.length,
    bytes: segments.reduce((sum, { bytes }) => sum + bytes, 0),
    messages: seen.frames.filter((frame) => match(frame) && frame.type > WIRE.echo).length,
    frames: seen.frames.filter(match),
  };
}

type Way = readonly [from: readonly string[], to: readonly string[]];

/** Waits until messages have been sent in each of these directions. */
async function messages({ capture, cluster }: Fixture, ways: readonly Way[], since: number): Promise<void> {
  await until("messages in each way", async () => {
    const seen = await capture.seen(cluster);
    const counts = ways.map((way) => between(seen, way, since).messages);
    return counts.every((count) => count > 0) || `${counts.join(" and ")} messages`;
  });
}

test("no byte crosses a partition, even if nodes restart during it", { skip }, async () => {
  await using fixture = await watched(5);
  const { capture, cluster } = fixture;
  const left = [A, B];
  const right = ["validator-2", "validator-3", "validator-4"];
  const ways = [
    [left, right],
    [right, left],
  ] as const;
  const side = (name: string) => (left.includes(name) ? left : right);
  await messages(fixture, ways, 0);

  await cluster.control.setLinks(
    left.flatMap((a) => right.flatMap((b) => [link(a, b, { loss: 1 }), link(b, a, { loss: 1 })])),
  );
  const crossing = (pair: string) => pair.split(">").map(side);
  await until("the sockets to go", async () => {
    return [...(await peerConnections(cluster))].map(crossing).every(([a, b]) => a === b);
  });
  // The other end may close its socket later.
  await until("the connections to end at both ends", async () => {
    const { connections } = await capture.seen(cluster);
    return connections.every(({ from, to, isOver }) => isOver || side(from) === side(to));
  });
  const since = wallNow();
  await slots(cluster, A, 4);
  await cluster.control.restart(A);
  await cluster.control.kill("validator-3");
  await cluster.control.start("validator-3");
  await hasPeers(cluster, A, 1);
  await hasPeers(cluster, "validator-3", 2);
  await slots(cluster, A, 6);
  const groups = [left, right].map((group) => [group, group] as const);
  await messages(fixture, groups, since);
  const cut = await capture.seen(cluster);
  for (const way of ways) {
    const { segments, bytes, frames } = between(cut, way, since);
    assert.deepEqual({ segments, bytes, frames }, { segments: 0, bytes: 0, frames: [] });
  }

  const end = wallNow();
  await cluster.control.setLinks([]);
  for (const { planned } of cluster.nodes()) await hasPeers(cluster, planned.name, 4);
  await messages(fixture, ways, end);
});

test("a one-way cut blocks messages in one direction, even after a node restarts", {
  skip,
}, async () => {
  await using fixture = await watched(3);
  const { capture, cluster } = fixture;
  const others = [B, "validator-2"];
  await messages(fixture, [[[A], others]], 0);
  await cluster.control.setLinks(others.map((other) => link(A, other, { loss: 1 })));
  const since = wallNow();
  await slots(cluster, B, 6);
  await cluster.control.restart(A);
  await hasPeers(cluster, A, 2);
  await slots(cluster, B, 6);
  await messages(fixture, [[others, [A]]], since);
  const seen = await capture.seen(cluster);
  // Handshakes and pings keep the connection open, because the other direction needs it.
  const said = between(seen, [[A], others], since).frames.filter(
    ({ type }) => type !== WIRE.greeting && type !== WIRE.ping,
  );
  assert.deepEqual(said, []);
});

/** How long to wait for an echo before it counts as lost. */
const PATIENCE_MS = 20_000;

/** Sends a probe from node B to node A. Returns true if the echo arrives in time. */
async function probe(cluster: Cluster, timeoutMs: number): Promise<boolean> {
  const { client } = running(cluster, B);
  if (!client.roundTrips) throw new Error("these nodes can't send probes");
  return typeof (await client.roundTrips(timeoutMs))[A] === "number";
}

/** Measures the time on the wire between each probe from B and A's echo, which is the delay that A adds. */
async function echoes({ capture, cluster }: Fixture, count: number) {
  const since = wallNow();
  await Promise.all(Array.from({ length: count }, () => probe(cluster, PATIENCE_MS)));
  return await echoesSince({ capture, cluster }, since);
}

async function echoesSince({ capture, cluster }: Fixture, since: number) {
  const seen = await capture.seen(cluster);
  const probes = between(seen, [[B], [A]], since).frames.filter(({ type }) => type === WIRE.probe);
  const back = between(seen, [[A], [B]], since).frames.filter(({ type }) => type === WIRE.echo);
  return { probes: probes.length, echoes: back.length, ms: back.map(({ t }, i) => t - (probes[i]?.t ?? 0)) };
}

test("delay and jitter are measurable on the wire, even after a node restarts", { skip }, async () => {
  await using fixture = await watched(2);
  const { cluster } = fixture;
  await takesLessThan(400, async () => {
    const { ms } = await echoes(fixture, 5);
    assert.equal(ms.length, 5, "every probe has its echo");
    return Math.max(...ms);
  });
  await cluster.control.setLinks([link(A, B, { delayMs: 400, jitterMs: 300 })]);
  const measure = async () => {
    const ms: number[] = [];
    // There may be no connection for a moment, because nodes drop an unresponsive peer.
    for (let i = 0; i < 16 && ms.length < 8; i++) ms.push(...(await echoes(fixture, 1)).ms);
    assert.equal(ms.length, 8);
    assert.ok(Math.min(...ms) >= 398, `${ms}`);
    // The probability that eight uniform draws lie within a tenth of their range is below 1e-6.
    assert.ok(Math.max(...ms) - Math.min(...ms) >= 30, `${ms}`);
  };
  await measure();
  await cluster.control.restart(A);
  await hasPeers(cluster, B, 1);
  await measure();
});

test("packet loss drops the configured share of messages, even after a node restarts", { skip }, async () => {
  await using fixture = await watched(2);
  const { cluster } = fixture;
  const free = await echoes(fixture, 100);
  assert.deepEqual([free.probes, free.echoes], [100, 100]);
  await cluster.control.setLinks([link(A, B, { loss: 0.4 })]);
  const measure = async () => {
    const since = wallNow();
    await Promise.all(Array.from({ length: 200 }, () => probe(cluster, 600)));
    // Node A answers in order, so once a later probe is answered, all earlier missing echoes are lost.
    await until("an echo to a later probe", () => probe(cluster, 600));
    const { probes, echoes: back } = await echoesSince(fixture, since);
    assert.ok(probes > 200);
    // 80 losses are expected, with a standard deviation of 7. A count outside 45 to 115 has a probability below 1e-6.
    const lost = 200 * (1 - back / probes);
    assert.ok(lost >= 45 && lost <= 115, `${probes - back} of ${probes} lost`);
  };
  await measure();
  await cluster.control.restart(A);
  await hasPeers(cluster, B, 1);
  await measure();
});

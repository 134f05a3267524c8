import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import type { Cluster } from "../../../../lib/model/backend/cluster.ts";
import type { LinkCondition } from "../../../../lib/model/conditions.ts";
import {
  hasPeers,
  listens,
  peerConnections,
  pidOf,
  running,
  startNetwork,
  travelMs,
  until,
} from "../../../process/workloads/faults/network.ts";
import { MAIN_PATH } from "../../../support/marks.ts";
import { takesLessThan } from "../../../support/takes-less-than.ts";

const A = "validator-0";
const B = "validator-1";
const C = "validator-2";

function link(from: string, to: string, what: Partial<LinkCondition>): LinkCondition {
  return { from, to, delayMs: 0, jitterMs: 0, loss: 0, ...what };
}

/** Cuts all traffic between A and the others, both ways. */
const CUT = [B, C].flatMap((other) => [link(A, other, { loss: 1 }), link(other, A, { loss: 1 })]);

function across(connections: ReadonlySet<string>): string[] {
  return [...connections].filter((pair) => pair.split(">").includes(A));
}

/** Checks every 20 ms that no socket connects the two sides. */
async function nothingCrosses(cluster: Cluster, ms: number): Promise<void> {
  for (const end = systemClock.now() + ms; systemClock.now() < end; await systemClock.sleep(20)) {
    assert.deepEqual(across(await peerConnections(cluster)), []);
  }
}

test("no connection crosses a partition, even if nodes restart during it", MAIN_PATH, async () => {
  await using network = await startNetwork(3);
  const { cluster } = network;
  // Two nodes that dial each other simultaneously have two connections briefly.
  await until("a connection to each other node", async () => across(await peerConnections(cluster)).length === 2);
  await cluster.control.setLinks(CUT);
  await hasPeers(cluster, A, 0);
  await until("the sockets to go", async () => across(await peerConnections(cluster)).length === 0);
  await nothingCrosses(cluster, 500);
  await cluster.control.kill(A);
  const started = cluster.control.start(A);
  await started;
  await until("the restarted node to answer", async () => (await running(cluster, A).client.info()).height >= 0);
  await cluster.control.restart(B);
  await hasPeers(cluster, B, 1);
  await nothingCrosses(cluster, 1_000);
  assert.equal(await travelMs(network, 0, A, C, 500), null);
  await cluster.control.setLinks([]);
  for (const name of [A, B, C]) await hasPeers(cluster, name, 2);
  await until("one chain", async () => {
    const tips = await Promise.all(cluster.running().map(async ({ client }) => (await client.info()).tip));
    return new Set(tips).size === 1;
  });
});

test("a one-way cut blocks messages in one direction only", async () => {
  await using network = await startNetwork(3);
  await network.cluster.control.setLinks([link(A, B, { loss: 1 }), link(A, C, { loss: 1 })]);
  assert.equal(await travelMs(network, 1, A, B, 700), null);
  assert.ok((await travelMs(network, 2, B, A)) !== null);
  await hasPeers(network.cluster, A, 2);
});

test("a delay slows messages down, even after a node restarts", async () => {
  await using network = await startNetwork(2);
  const { cluster } = network;
  const free = (await travelMs(network, 0, A, B)) ?? 0;
  await cluster.control.setLinks([link(A, B, { delayMs: 400, jitterMs: 50 })]);
  const slow = (await travelMs(network, 1, A, B)) ?? 0;
  assert.ok(slow >= 400, `${free} ms without the delay, ${slow} ms with it`);
  /** Null if node B is currently not connected to node A. */
  const probeMs = async () => (await running(cluster, B).client.roundTrips?.(20_000))?.[A] ?? null;
  let probe: number | null = null;
  await until("an echo", async () => (probe = await probeMs()) !== null);
  assert.ok((probe ?? 0) >= 400, `a probe takes ${probe} ms`);
  await cluster.control.restart(A);
  await hasPeers(cluster, A, 1);
  const again = (await travelMs(network, 2, A, B)) ?? 0;
  assert.ok(again >= 400, `${again} ms after the restart`);
  await cluster.control.release();
  // Messages delayed before the release still arrive first, because the connection keeps their order.
  await until("the link to be free", async () => {
    const ms = await probeMs();
    return (ms !== null && ms < 400) || `a probe takes ${ms} ms`;
  });
  await takesLessThan(400, async (attempt) => {
    const ms = await travelMs(network, 3 + attempt, A, B);
    assert.ok(ms !== null, "the released link lost a transfer");
    return ms;
  });
});

test("a paused node accepts connections but doesn't answer, and applies new link faults when it resumes", async () => {
  await using network = await startNetwork(3);
  const { cluster } = network;
  const pid = pidOf(cluster, A);
  const state = () => readFileSync(`/proc/${pid}/stat`, "latin1").split(") ")[1]?.[0];
  assert.notEqual(state(), "T");
  await cluster.control.pause(A);
  assert.equal(state(), "T");
  assert.equal((await cluster.observe(A)).paused, true);
  await assert.rejects(running(cluster, A).client.info({ timeoutMs: 300 }), { code: "NR-NODE-TIMEOUT" });
  // Only the sender can apply a delay, whereas either end can enforce a cut.
  await cluster.control.setLinks([B, C].map((other) => link(A, other, { delayMs: 1_000 })));
  await cluster.control.resume(A);
  assert.notEqual(state(), "T");
  const ms = await travelMs(network, 0, A, B);
  assert.ok(ms !== null && ms >= 990, `${ms} ms`);
  await cluster.control.pause(A);
  await cluster.control.setLinks(CUT);
  await cluster.control.resume(A);
  await hasPeers(cluster, A, 0);
  await cluster.control.pause(A);
  await cluster.control.stop(A);
  assert.equal(existsSync(`/proc/${pid}`), false, "a paused node can be stopped normally");
});

test("a killed node restarts as a new process of the same program", async () => {
  await using network = await startNetwork(2);
  const { cluster } = network;
  const program = (pid: number) => readFileSync(`/proc/${pid}/cmdline`, "utf8");
  const first = pidOf(cluster, A);
  const ran = program(first);
  await cluster.control.kill(A);
  assert.equal(existsSync(`/proc/${first}`), false);
  assert.equal(await listens(cluster, A), false);
  await hasPeers(cluster, B, 0);
  await cluster.control.start(A);
  const second = pidOf(cluster, A);
  assert.notEqual(second, first);
  assert.equal(program(second), ran);
  await hasPeers(cluster, A, 1);
  await cluster.control.restart(A);
  assert.equal(existsSync(`/proc/${second}`), false);
  assert.equal(program(pidOf(cluster, A)), ran);
});

test("a node that joins late has no process, port or state before it joins", async () => {
  await using network = await startNetwork(3, C);
  const { cluster, folder } = network;
  assert.deepEqual(await cluster.observe(C), { alive: false, paused: false, identity: null });
  assert.equal(await listens(cluster, C), false);
  assert.equal(existsSync(join(folder, "nodes", C, "state")), false);
  await until("one connection", async () => (await peerConnections(cluster)).size === 1);
  await cluster.control.start(C);
  for (const name of [A, B, C]) await hasPeers(cluster, name, 2);
  assert.equal(await listens(cluster, C), true);
  await until("a connection for each pair", async () => (await peerConnections(cluster)).size === 3);
  await until("the others' chain", async () => {
    const [a, c] = await Promise.all([A, C].map((name) => running(cluster, name).client.info()));
    return a !== undefined && c !== undefined && c.height > 0 && Math.abs(a.height - c.height) <= 1;
  });
});

test("a node whose disk was wiped syncs the chain again from its peers", async () => {
  await using network = await startNetwork(3);
  const { cluster, folder } = network;
  const state = join(folder, "nodes", C, "state");
  await until("some height", async () => (await running(cluster, C).client.info()).height >= 3);
  await assert.rejects(cluster.control.wipe(C), { code: "NR-NODE-STATE" });
  assert.equal(existsSync(join(state, "node.db")), true);
  await cluster.control.stop(C);
  assert.equal(await cluster.hasState?.(C), true);
  await cluster.control.wipe(C);
  assert.equal(existsSync(state), false);
  assert.equal(await cluster.hasState?.(C), false);
  await cluster.control.start(C);
  await until("the others' height", async () => (await running(cluster, C).client.info()).height >= 4);
});

test("a node with a clock offset reports a shifted slot, even after a restart", async () => {
  await using network = await startNetwork(2);
  const { cluster, plan } = network;
  const slotOf = async (name: string) => {
    const text = await running(cluster, name).client.metrics();
    return Number(/^time_current_slot (\d+)$/m.exec(text)?.[1]);
  };
  /**
   * Returns lower and upper bounds on how far A is ahead of B. They differ because B may enter a new slot while A
   * answers.
   */
  const ahead = async () => {
    const before = await slotOf(B);
    const slot = await slotOf(A);
    return { most: slot - before, least: slot - (await slotOf(B)) };
  };
  const isAhead = ({ least, most }: { least: number; most: number }) => least <= 21 && most >= 19;
  await until("the chain's start", async () => (await slotOf(B)) >= 1);
  await cluster.control.setClockOffset(A, 20 * plan.consensus.slotMs);
  const set = await ahead();
  assert.ok(isAhead(set), `${set.least} to ${set.most} slots`);
  await cluster.control.restart(A);
  await until("the node to answer", async () => (await slotOf(A)) > 0);
  const restarted = await ahead();
  assert.ok(isAhead(restarted), `${restarted.least} to ${restarted.most} slots after the restart`);
  // Other nodes refuse blocks from future slots, so only the node's own chain has them.
  await until("a block of the node's own time", async () => {
    const { client } = running(cluster, A);
    const block = await client.block((await client.info()).tip);
    return block !== null && block.header.slot >= (await slotOf(B)) + 10;
  });
});

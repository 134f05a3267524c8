import assert from "node:assert/strict";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { MOST_NODES } from "../../../lib/deployers/compose/addresses.ts";
import { buildImage } from "../../../lib/host/docker/images/image.ts";
import { TOOLS_ENVIRONMENT, toolsFiles } from "../../../lib/host/docker/packet-filter/tools-image.ts";
import type { Traffic } from "../../../lib/host/docker/packet-filter/traffic.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { captureMissing } from "../../process/workloads/faults/capture.ts";
import { THOROUGH } from "../../support/marks.ts";
import { variants } from "../../support/repeats.ts";
import { capture, docker, type Peer, type PeerNetwork, sharedPeers, startPeers, toolsLeft } from "./filter-network.ts";

const CLEAR: Traffic = { incoming: [], outgoing: [] };
/** Time limit for an echo before it counts as lost. */
const SOON_MS = 300;

/** Number of datagrams that a peer's buffer holds while the peer is stalled. */
const BATCH = 200;

const borrow = sharedPeers(["a", "b", "c"]);

/** Starts counting. The returned function reports how much a peer has received from another peer since this call. */
async function counter(at: Peer, from: Peer): Promise<() => Promise<{ udp: number; tcp: number }>> {
  const total = async () => {
    const { udp, tcp } = await at.got();
    return { udp: udp[from.address] ?? 0, tcp: tcp[from.address] ?? 0 };
  };
  const before = await total();
  return async () => {
    const now = await total();
    return { udp: now.udp - before.udp, tcp: now.tcp - before.tcp };
  };
}

/** Returns rules that block all packets from and to a peer. */
function cutOff(other: Peer): Traffic {
  return {
    incoming: [{ from: other.address, loss: 1 }],
    outgoing: [{ to: other.address, cut: true, delayMs: 0, jitterMs: 0 }],
  };
}

function pick<T>(values: readonly T[]): [T, T, T] {
  const [a, b, c] = values;
  return [a ?? assert.fail(), b ?? assert.fail(), c ?? assert.fail()];
}

/** Runs `work` and logs how long it took. */
async function timed(t: test.TestContext, what: string, work: () => Promise<unknown>): Promise<void> {
  const from = performance.now();
  await work();
  t.diagnostic(`${what}: ${Math.round(performance.now() - from)} ms`);
}

/** Waits for an echo over the existing connection, which retransmits lost bytes. */
async function heals(from: Peer, to: Peer): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `${from.container} to reach ${to.container}`,
    timeoutMs: 30_000,
    intervalMs: 20,
    look: async () => {
      const heard = await from.talk(to, 1_000);
      return heard === "echo" ? { done: true, value: undefined } : { done: false, seen: heard };
    },
  });
}

async function nothingIsLeft(network: PeerNetwork): Promise<void> {
  assert.deepEqual(await toolsLeft(network), []);
  for (const { container } of network.peers) {
    const state = await network.filters.inForce(container);
    assert.deepEqual(state, { incoming: [], outgoing: [], shaped: [] });
  }
  for (const { item, gone } of network.inventory) assert.equal(await gone(), true, item.id);
}

test("the packet filter silently drops all packets between two peers without affecting other peers", async (t) => {
  const network = await borrow(t, ["a", "b", "c"]);
  const { filters } = network;
  const [a, b, c] = pick(network.peers);
  assert.deepEqual([await a.talk(b, 5_000), await b.talk(a, 5_000), await a.talk(c, 5_000)], ["echo", "echo", "echo"]);
  const cut = () => Promise.all([filters.apply(a.container, cutOff(b)), filters.apply(b.container, cutOff(a))]);
  await timed(t, "the first cut, including the check of the kernel", cut);

  const seen = captureMissing() ? null : await capture(b, a);
  const before = await b.got();
  const heard = await Promise.all([
    a.talk(b, SOON_MS),
    b.talk(a, SOON_MS),
    a.dial(b, SOON_MS),
    b.dial(a, SOON_MS),
    a.send(b, 100),
    b.send(a, 100),
    a.talk(c, 5_000),
    c.talk(b, 5_000),
  ]);
  // As on a real network, the sender gets no error for dropped datagrams.
  const sent = { sent: 100, errors: [] };
  assert.deepEqual(heard, ["silence", "silence", "silence", "silence", sent, sent, "echo", "echo"]);
  const after = await b.got();
  assert.deepEqual([after.udp[a.address], after.tcp[a.address]], [before.udp[a.address], before.tcp[a.address]]);
  if (seen) assert.deepEqual(await seen.lines(), []);
  const inForce = await filters.inForce(a.container);
  assert.deepEqual(inForce?.incoming, [{ from: b.address, loss: 1, seen: 0, dropped: 0 }], "b itself sent nothing");
  // The dropped packets include the 100 datagrams, and at least one packet on each of the two TCP connections.
  assert.ok((inForce?.outgoing[0]?.dropped ?? 0) >= 102, `${inForce?.outgoing[0]?.dropped} packets`);

  await timed(t, "healed", () => Promise.all([a, b].map(({ container }) => filters.apply(container, CLEAR))));
  await heals(a, b);
  await heals(b, a);
  if (seen) assert.notDeepEqual(await seen.lines(), [], "the capture sees passing packets");
  await seen?.[Symbol.asyncDispose]();
  await nothingIsLeft(network);
});

test("a one-way partition still lets datagrams through in the opposite direction", async (t) => {
  const network = await borrow(t, ["a", "b"]);
  const [a, b] = network.peers as [Peer, Peer];
  const { filters } = network;
  const [atA, atB] = await Promise.all([counter(a, b), counter(b, a)]);
  const [onA, onB] = [cutOff(b), cutOff(a)];
  await filters.apply(a.container, { incoming: [], outgoing: onA.outgoing });
  await filters.apply(b.container, { incoming: onB.incoming, outgoing: [] });
  assert.deepEqual(await Promise.all([a.send(b, 50), b.send(a, 50)]), [
    { sent: 50, errors: [] },
    { sent: 50, errors: [] },
  ]);
  assert.equal(await b.dial(a, SOON_MS), "silence", "answers don't come back");
  assert.deepEqual([(await atA()).udp, (await atB()).udp], [50, 0]);
  await Promise.all(network.peers.map(({ container }) => filters.apply(container, CLEAR)));
  await nothingIsLeft(network);
});

test("a loss rate of 0.3 drops about 30% of 2,000 datagrams", async (t) => {
  // Use peer c instead of a. Other tests partition a from b, and the loss rule would count the retransmissions between
  // those two peers.
  const network = await borrow(t, ["c", "b"]);
  const [c, b] = network.peers as [Peer, Peer];
  const atB = await counter(b, c);
  await network.filters.apply(b.container, { incoming: [{ from: c.address, loss: 0.3 }], outgoing: [] });
  for (let sent = 0; sent < 2_000; sent += BATCH) {
    assert.deepEqual(await c.send(b, BATCH), { sent: BATCH, errors: [] });
    await b.got();
  }
  const state = await network.filters.inForce(b.container);
  const [rule] = state?.incoming ?? [];
  assert.deepEqual([rule?.from, rule?.loss, rule?.seen], [c.address, 0.3, 2_000]);
  assert.equal((await atB()).udp + (rule?.dropped ?? 0), 2_000);
  // Binomial distribution: 600 plus or minus six standard deviations of 20.5.
  t.diagnostic(`${rule?.dropped} of 2000 were lost`);
  assert.ok(Math.abs((rule?.dropped ?? 0) - 600) <= 123, `${rule?.dropped} of 2000 were lost`);
});

test("the packet filter falls back to legacy iptables if the nftables variant doesn't work", THOROUGH, async (t) => {
  const own = await toolsFiles(systemClock);
  if (!("files" in own) || !own.files.some(({ path }) => path.endsWith("/xtables-legacy-multi"))) {
    return t.skip("legacy iptables isn't installed");
  }
  const files = own.files.filter(({ path }) => !path.endsWith("/xtables-nft-multi"));
  const recipe = { name: `nomos-run-test-legacy-${process.pid}`, files, command: ["/bin/sh"], env: TOOLS_ENVIRONMENT };
  const network = await startPeers(t, ["a", "b"], (engine) => buildImage(engine, recipe));
  t.after(() => docker("image", "rm", network.image));
  const [a, b] = network.peers as [Peer, Peer];
  const { filters } = network;
  await filters.apply(a.container, { incoming: [{ from: b.address, loss: 0.5 }], outgoing: cutOff(b).outgoing });
  assert.deepEqual(await Promise.all([a.send(b, 50), b.send(a, 200)]), [
    { sent: 50, errors: [] },
    { sent: 200, errors: [] },
  ]);
  const state = await filters.inForce(a.container);
  assert.deepEqual([state?.incoming[0]?.seen, state?.outgoing[0]?.dropped], [200, 50]);
  const [gotA, gotB] = await Promise.all([a.got(), b.got()]);
  assert.deepEqual([200 - (gotA.udp[b.address] ?? 0), gotB.udp[a.address]], [state?.incoming[0]?.dropped, undefined]);
  await filters.apply(a.container, CLEAR);
  await nothingIsLeft(network);
});

test("a restarted container stays partitioned by its peer's rules until its own are restored", async (t) => {
  const network = await borrow(t, ["a", "b"]);
  const [a, b] = network.peers as [Peer, Peer];
  const { filters } = network;
  await Promise.all([filters.apply(a.container, cutOff(b)), filters.apply(b.container, cutOff(a))]);
  const atA = await counter(a, b);
  await docker("restart", "-t", "1", b.container);
  await b.ready();
  assert.deepEqual(await filters.inForce(b.container), { incoming: [], outgoing: [], shaped: [] });
  assert.deepEqual(await a.send(b, 50), { sent: 50, errors: [] });
  assert.deepEqual(await Promise.all([a.dial(b, SOON_MS), b.dial(a, SOON_MS)]), ["silence", "silence"]);
  const [gotA, gotB] = await Promise.all([atA(), b.got()]);
  assert.deepEqual([gotA.tcp, gotB.udp[a.address], gotB.tcp[a.address]], [0, undefined, undefined]);

  assert.equal(await filters.apply(b.container, cutOff(a)), true);
  const state = await filters.inForce(b.container);
  assert.deepEqual([state?.incoming.length, state?.outgoing.length], [1, 1]);
  await Promise.all(network.peers.map(({ container }) => filters.apply(container, CLEAR)));
  await heals(a, b);
  await nothingIsLeft(network);
});

test("the packet filter skips unchanged rules, and handles paused and exited containers", async (t) => {
  const network = await startPeers(t, ["a", "b"]);
  const [a, b] = network.peers as [Peer, Peer];
  const { filters } = network;
  await docker("pause", b.container);
  assert.equal(await filters.apply(b.container, cutOff(a)), true);
  await a.send(b, 10);
  const counted = await filters.inForce(b.container);
  assert.equal(counted?.incoming[0]?.seen, 10);
  // Reapplying the rules would have reset the counters.
  assert.equal(await filters.apply(b.container, cutOff(a)), true);
  assert.deepEqual(await filters.inForce(b.container), counted);
  await docker("unpause", b.container);

  // The container may end before, during or after the change.
  for (const traffic of variants({ usual: [CLEAR, cutOff(a)], thorough: [CLEAR] })) {
    const [put] = await Promise.all([filters.apply(b.container, traffic), docker("kill", b.container)]);
    assert.equal(typeof put, "boolean");
    assert.equal(await filters.apply(b.container, cutOff(a)), false);
    assert.equal(await filters.inForce(b.container), null);
    await docker("start", b.container);
  }
  await docker("rm", "-f", b.container);
  assert.equal(await filters.apply(b.container, CLEAR), false);
  assert.deepEqual(await toolsLeft(network), []);
  for (const { item, gone } of network.inventory) assert.equal(await gone(), true, item.id);
});

test("the last filter change wins when three containers are updated concurrently", async (t) => {
  const network = await borrow(t, ["a", "b", "c"]);
  const { filters, peers } = network;
  const others = (peer: Peer) => peers.filter((other) => other !== peer);
  const lossy = (peer: Peer, loss: number): Traffic => ({
    incoming: others(peer).map(({ address }) => ({ from: address, loss })),
    outgoing: [],
  });
  await filters.inForce(peers[0]?.container ?? "");
  await timed(t, "one container", () =>
    filters.apply(peers[0]?.container ?? "", lossy(peers[0] ?? assert.fail(), 0.2)),
  );
  await timed(t, "three containers concurrently", () =>
    Promise.all(peers.map((peer) => filters.apply(peer.container, lossy(peer, 0.1)))),
  );
  await Promise.all(
    peers.flatMap((peer) => [0.5, 0.25].map((loss) => filters.apply(peer.container, lossy(peer, loss)))),
  );
  for (const peer of peers) {
    const state = await filters.inForce(peer.container);
    assert.deepEqual(
      state?.incoming.map(({ from, loss }) => [from, loss]),
      others(peer).map(({ address }) => [address, 0.25]),
    );
  }
  await Promise.all(peers.map(({ container }) => filters.apply(container, CLEAR)));
  await nothingIsLeft(network);
});

test("the packet filter reports filter rules that the kernel rejects, and recovers with the next change", async (t) => {
  const network = await borrow(t, ["a", "b"]);
  const [a, b] = network.peers as [Peer, Peer];
  const { filters } = network;
  const limited = { to: b.address, cut: false, delayMs: 0, jitterMs: 0, bandwidthKbit: 1_000 };
  const wrong: Traffic = { incoming: [{ from: b.address, loss: -1 }], outgoing: [limited] };
  await assert.rejects(filters.apply(a.container, wrong), {
    code: "NR-DOCKER-FILTER",
    message: /^the packet filter of \S+-a refused the rules: .*probability/s,
  });
  // The current rules are unknown after the failure, so even an empty rule set is applied.
  assert.equal(await filters.apply(a.container, CLEAR), true);
  await docker("network", "disconnect", network.network, a.container);
  await assert.rejects(filters.apply(a.container, { incoming: [], outgoing: [limited] }), {
    code: "NR-DOCKER-FILTER",
    message: `${a.container} is not in the network ${network.network}`,
  });
  assert.equal(await filters.apply(a.container, cutOff(b)), true, "a cut needs no interface");
  await docker("network", "connect", "--ip", a.address, network.network, a.container);
  assert.equal(await b.dial(a, SOON_MS), "silence");
  assert.equal(await filters.apply(a.container, { incoming: [], outgoing: [limited] }), true);
  await filters.apply(a.container, CLEAR);
  await nothingIsLeft(network);
});

test("the packet filter applies filter rules for the maximum number of peers", async (t) => {
  const network = await borrow(t, ["a"]);
  const [a] = network.peers as [Peer];
  const others = Array.from({ length: MOST_NODES }, (_, i) => a.address.replace(/\d+$/, String(i + 11)));
  const traffic = {
    incoming: others.map((from) => ({ from, loss: 0.5 })),
    outgoing: others.map((to, i) => ({ to, cut: i % 2 === 0, delayMs: 0, jitterMs: 0, bandwidthKbit: 1_000 })),
  };
  await network.filters.inForce(a.container);
  await timed(t, `${MOST_NODES} peers`, () => network.filters.apply(a.container, traffic));
  const state = await network.filters.inForce(a.container);
  const counts = [state?.incoming.length, state?.outgoing.length, state?.shaped.length];
  assert.deepEqual(counts, [MOST_NODES, MOST_NODES / 2, MOST_NODES / 2]);
});

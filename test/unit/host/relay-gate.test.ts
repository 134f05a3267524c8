import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { randomStream } from "../../../lib/core/random.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { Front } from "../../../lib/host/relay/front.ts";
import { Gate } from "../../../lib/host/relay/gate.ts";
import { Line } from "../../../lib/host/relay/line.ts";
import { Relay } from "../../../lib/host/relay/relay.ts";
import { SLOW } from "../../support/marks.ts";

const [HOST, GATE] = ["127.0.0.1", "127.0.8.1"];
const CUT = { from: "a", to: "b", delayMs: 0, jitterMs: 0, loss: 1 };
const onLinux = { skip: process.platform !== "linux" };

async function gateBefore(t: TestContext, serve: (socket: Socket) => void) {
  const server = createServer({ allowHalfOpen: true }, serve);
  await once(server.listen(0, HOST), "listening");
  const { port } = server.address() as AddressInfo;
  const line = () => new Line(systemClock, randomStream("gate"), () => undefined);
  const lines = { in: line(), out: line() };
  const gate = new Gate({ target: { host: HOST, port }, isFaulty: () => true, linesTo: () => lines });
  t.after(() => {
    gate.close();
    server.close();
  });
  await gate.listen({ host: GATE, port });
  return { lines, server, dial: () => connect(port, GATE) };
}

test("the TCP proxy delivers a large delayed stream intact, and the response after the client has finished sending", {
  ...onLinux,
  ...SLOW,
}, async (t) => {
  const { lines, dial } = await gateBefore(t, (socket) => socket.pipe(socket));
  lines.in.set({ ...CUT, loss: 0, delayMs: 5, jitterMs: 20 });
  const sent = Buffer.from(Uint32Array.from({ length: 3_000_000 }, (_, i) => i).buffer);
  assert.ok(sent.equals(await buffer(dial().end(sent))));
});

test("cutting a relayed link stalls open and new TCP connections, and both resume afterwards", onLinux, async (t) => {
  const heard: string[] = [];
  const { lines, dial } = await gateBefore(t, (socket) => {
    socket.on("data", (data) => heard.push(String(data))).pipe(socket);
  });
  const open = dial();
  open.write("before");
  await once(open, "data");
  lines.in.set(CUT);
  const answers = Promise.all([buffer(open.end("old")), buffer(dial().end("new"))]);
  while (lines.in.counts()[0]?.dropped !== 2) await nextTurn();
  assert.deepEqual(heard, ["before"]);
  lines.in.set(undefined);
  assert.deepEqual((await answers).map(String), ["old", "new"]);
});

test("the TCP proxy resets the client if the server resets the connection or isn't listening", onLinux, async (t) => {
  const { server, dial } = await gateBefore(t, (socket) => socket.once("data", () => socket.resetAndDestroy()));
  const caller = dial();
  caller.write("hello");
  await assert.rejects(buffer(caller), { code: "ECONNRESET" });
  server.close();
  await assert.rejects(buffer(dial()), { code: "ECONNRESET" });
});

test("a proxied port carries UDP too, and drops it while the link is cut", onLinux, async (t) => {
  const [a, b] = [createSocket("udp4").bind(0, "127.0.0.2"), createSocket("udp4").bind(0, "127.0.0.3")];
  await Promise.all([once(a, "listening"), once(b, "listening")]);
  const relay = new Relay();
  t.after(() => {
    for (const one of [relay, a, b]) one.close();
  });
  const { port } = b.address();
  const nodes = [
    { name: "a", source: { host: "127.0.0.2", port: 1 }, ends: {} },
    { name: "b", source: { host: "127.0.0.3", port: 1 }, ends: {}, gates: { host: GATE, ports: [port] } },
  ];
  await relay.open({ seed: "gate", nodes });
  relay.set({ links: [CUT], clockOffsetsMs: {} });
  a.send("lost", port, GATE);
  while (relay.counts("a")[0]?.dropped !== 1) await nextTurn();
  relay.set({ links: [], clockOffsetsMs: {} });
  a.send("kept", port, GATE);
  assert.equal(String((await once(b, "message"))[0]), "kept");
});

test("the proxy keeps forwarding to a UDP client that only receives", async (t) => {
  const open = () => createSocket("udp4").bind(0, HOST);
  const sockets = [open(), open(), open(), open()] as const;
  await Promise.all(sockets.map((socket) => once(socket, "listening")));
  const [socket, server, subscriber, newcomer] = sockets;
  let now = 0;
  const front = new Front({
    socket,
    target: { host: HOST, port: server.address().port },
    now: () => now,
    open,
    senderAt: () => null,
    carry: (_sender, _way, packet, deliver) => deliver(packet),
  });
  t.after(() => {
    for (const opened of [front, ...sockets]) opened.close();
  });
  subscriber.send("subscribe", socket.address().port, HOST);
  const [, { port }] = await once(server, "message");
  const publish = () => {
    server.send("news", port, HOST);
    return once(subscriber, "message", { signal: AbortSignal.timeout(20_000) });
  };
  now = 3_600_000;
  await publish();
  newcomer.send("subscribe", socket.address().port, HOST);
  await once(server, "message");
  await publish();
});

test("a closed TCP client's data neither crosses a cut link nor counts as the cut's effect", onLinux, async (t) => {
  const heard: string[] = [];
  const hear = (data: Buffer) => heard.push(String(data).trim());
  const server = createServer((socket) => socket.on("data", hear));
  await once(server.listen(0, HOST), "listening");
  const { port } = server.address() as AddressInfo;
  const udp = createSocket("udp4").on("message", hear);
  await once(udp.bind(port, HOST), "listening");
  const relay = new Relay();
  t.after(() => {
    for (const one of [relay, server, udp]) one.close();
  });
  const nodes = ["a", "b"].map((name) => ({ name, source: { host: HOST, port: 1 }, ends: {} }));
  const gated = nodes.map((node) => (node.name === "b" ? { ...node, gates: { host: GATE, ports: [port] } } : node));
  await relay.open({ seed: "gate", runId: "no-such-run", nodes: gated });
  // Send synchronously, so that the sender's socket is already closed when the relay looks it up.
  const sendOnce = (protocol: string, text: string) =>
    execFileSync("bash", ["-c", `echo ${text} > /dev/${protocol}/${GATE}/${port}`]);
  relay.set({ links: [CUT], clockOffsetsMs: {} });
  sendOnce("udp", "dropped");
  sendOnce("tcp", "held");
  await systemClock.sleep(200);
  assert.deepEqual([heard, relay.counts("a")], [[], []]);
  relay.set({ links: [], clockOffsetsMs: {} });
  sendOnce("udp", "later");
  while (heard.length < 2) await nextTurn();
  assert.deepEqual(heard.toSorted(), ["held", "later"]);
});

test("a server behind the proxy sees the loopback address that its client has bound", onLinux, async (t) => {
  const { server } = await gateBefore(t, (socket) => socket.end(socket.remoteAddress ?? ""));
  const caller = connect({ host: GATE, port: (server.address() as AddressInfo).port, localAddress: "127.0.8.4" });
  assert.equal(String(await buffer(caller)), "127.0.8.4");
});

import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import test from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { Relay } from "../../../../lib/host/relay/relay.ts";

const host = "127.0.0.1";

test("at a relay port that all senders share, cutting one link blocks only that sender's packets, and replies reach the right sender", async (t) => {
  const sockets = [createSocket("udp4"), createSocket("udp4"), createSocket("udp4")] as const;
  const [a, b, c] = sockets;
  const relay = new Relay();
  t.after(() => [relay, ...sockets].map((one) => one.close()));
  await Promise.all(sockets.map((socket) => once(socket.bind(0, host), "listening")));
  const nodes = sockets.map((socket, i) => {
    const front = { target: { host, port: socket.address().port }, at: { host, port: 0 } };
    // The nodes needn't be neighbours, because they send to a node's `front`, the relay port that all senders share.
    return { name: "abc".charAt(i), source: { host, port: 1 + i }, ends: {}, front };
  });
  const { port } = must((await relay.open({ seed: "front", nodes }))[0]?.front, "the front of a").at;
  const heard: string[] = [];
  a.on("message", (packet, from) => {
    heard.push(String(packet));
    a.send(`re: ${packet}`, from.port, from.address);
  });
  const ask = async (socket: typeof a, text: string) => {
    socket.send(text, port, host);
    const [answer, from] = await once(socket, "message", { signal: AbortSignal.timeout(10_000) });
    assert.deepEqual([String(answer), from.port], [`re: ${text}`, port]);
  };

  await ask(b, "before");
  relay.set({ links: [{ from: "b", to: "a", delayMs: 0, jitterMs: 0, loss: 1 }], clockOffsetsMs: {} });
  await new Promise((sent) => b.send("cut", port, host, sent));
  await ask(c, "beside");
  relay.set({ links: [], clockOffsetsMs: {} });
  await ask(b, "after");
  assert.deepEqual(heard, ["before", "beside", "after"]);
});

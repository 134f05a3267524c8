import assert from "node:assert/strict";
import { createSocket, type RemoteInfo } from "node:dgram";
import { once } from "node:events";
import test, { type TestContext } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import type { RelaySpec } from "../../../lib/host/relay/protocol.ts";
import { Relay } from "../../../lib/host/relay/relay.ts";
import type { Address } from "../../../lib/model/backend/binding.ts";
import { eventually } from "../../support/eventually.ts";

const ANY = { host: "127.0.0.1", port: 0 };
const CUT = { links: [{ from: "a", to: "b", delayMs: 0, jitterMs: 0, loss: 1 }], clockOffsetsMs: {} };

/** Opens a socket that plays a node. */
async function socketOf(t: TestContext) {
  const socket = createSocket("udp4").unref();
  await once(socket.bind(0, ANY.host), "listening");
  const close = () => new Promise<void>((closed) => socket.close(closed));
  t.after(() => close().catch(() => undefined));
  return {
    source: { host: ANY.host, port: socket.address().port },
    close,
    send: (packet: string | Buffer, to: Address | undefined) => socket.send(packet, to?.port, ANY.host),
    async next() {
      const signal = AbortSignal.timeout(30_000);
      const [packet, { port }] = (await once(socket.ref(), "message", { signal })) as [Buffer, RemoteInfo];
      return { packet, text: packet.toString(), port };
    },
  };
}

async function opened(t: TestContext, spec: Omit<RelaySpec, "seed">) {
  const relay = new Relay();
  t.after(() => relay.close());
  return { relay, nodes: await relay.open({ seed: "relay", ...spec }) };
}

async function twoNodes(t: TestContext) {
  const [a, b] = [await socketOf(t), await socketOf(t)];
  const { relay, nodes } = await opened(t, {
    nodes: [
      { name: "a", source: a.source, ends: { b: ANY }, time: ANY },
      { name: "b", source: b.source, ends: { a: ANY }, time: ANY },
    ],
  });
  return { a, b, relay, nodes, toB: nodes[0]?.ends["b"], toA: nodes[1]?.ends["a"] };
}

test("a relayed packet comes from the address by which the receiver knows the sender, and others can't use the link", async (t) => {
  const { a, b, toA, toB } = await twoNodes(t);
  b.send("from the wrong node", toB);
  a.send("hello", toB);
  const { text, port } = await b.next();
  assert.deepEqual([text, port], ["hello", toA?.port]);
});

test("cutting a relayed link in one direction leaves the other direction open", async (t) => {
  const { a, b, relay, toA, toB } = await twoNodes(t);
  relay.set(CUT);
  a.send("lost", toB);
  b.send("back", toA);
  assert.equal((await a.next()).text, "back");
  await eventually("the loss", () => assert.equal(relay.counts("a")[0]?.dropped, 1));
  assert.deepEqual(relay.counts("b"), []);
  relay.set({ ...CUT, links: [] });
  a.send("healed", toB);
  assert.equal((await b.next()).text, "healed");
});

test("the relay's time server gives each node the time with that node's clock offset", async (t) => {
  const { a, relay, nodes } = await twoNodes(t);
  relay.set({ links: [], clockOffsetsMs: { b: -600_000 } });
  const minutesAhead = async (server: Address | undefined) => {
    a.send(Buffer.alloc(48, (4 << 3) | 3), server);
    const seconds = (await a.next()).packet.readUInt32BE(40) - 2_208_988_800;
    return Math.floor((seconds - Date.now() / 1_000) / 60 + 0.5);
  };
  assert.deepEqual([await minutesAhead(nodes[0]?.time), await minutesAhead(nodes[1]?.time)], [0, -10]);
});

test("two relays carry a link through a tunnel, as the relays of pods do", async (t) => {
  const [a, b, spare] = [await socketOf(t), await socketOf(t), await socketOf(t)];
  await spare.close();
  const far = await opened(t, {
    nodes: [{ name: "b", source: b.source, ends: { a: ANY } }],
    tunnel: { own: spare.source, others: {} },
  });
  const near = await opened(t, {
    nodes: [{ name: "a", source: a.source, ends: { b: ANY } }],
    tunnel: { own: ANY, others: { b: spare.source } },
  });
  a.send("no packet of a relay", spare.source);
  a.send("\0through\0", must(near.nodes[0], "a").ends["b"]);
  const { text, port } = await b.next();
  assert.deepEqual([text, port], ["\0through\0", far.nodes[0]?.ends["a"]?.port]);
});

import assert from "node:assert/strict";
import { connect, type Socket } from "node:net";
import test, { type TestContext } from "node:test";
import { Writer } from "../../../../lib/model/chain/encoding.ts";
import { FrameReader, MAX_FRAME, writeFrame } from "../../../../lib/nodes/embedded/io/transport/framing.ts";
import { FRAME, type Greeting, writeGreeting } from "../../../../lib/nodes/embedded/io/transport/greeting.ts";
import { SLOW } from "../../../support/marks.ts";
import { takesLessThan } from "../../../support/takes-less-than.ts";
import { boot, hasPeers, layOut, type TestNetwork, type TestNode, until } from "./network.ts";

/** A fake peer that sends whatever bytes the test gives it. */
class Stranger {
  readonly #socket: Socket;
  readonly #reader = new FrameReader();
  #pings: ReturnType<typeof setInterval> | undefined;
  readonly closed: Promise<void>;
  readonly frames: { type: number; text: string }[] = [];

  constructor(node: TestNode) {
    this.#socket = connect({ host: node.bound.host, port: node.bound.peerPort });
    this.#socket.on("data", (chunk) => {
      for (const { type, body } of this.#reader.push(chunk)) {
        this.frames.push({ type, text: Buffer.from(body).toString("utf8") });
      }
    });
    // The node may close the connection with a reset. A `close` event still follows.
    this.#socket.on("error", () => undefined);
    this.closed = new Promise((resolve) => this.#socket.on("close", () => resolve()));
    void this.closed.then(() => clearInterval(this.#pings));
  }

  send(bytes: Uint8Array): this {
    this.#socket.write(bytes);
    return this;
  }

  /** Sends a greeting, and then keeps pinging because the node disconnects silent peers. */
  greet(greeting: Greeting): this {
    this.#pings = setInterval(() => this.send(writeFrame({ type: FRAME.ping, body: new Uint8Array() })), 500);
    return this.send(writeFrame(writeGreeting(greeting)));
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  leave(): void {
    this.#socket.destroy();
  }
}

/** Creates a network in which only the first node runs, so that a test can act as the second. */
async function alone(t: TestContext): Promise<{ network: TestNetwork; node: TestNode; greeting: Greeting }> {
  const network = await layOut(t, { validators: 2, chainStartsIn: 3_600_000 });
  const [node] = network.nodes as [TestNode];
  node.start();
  await node.answers();
  return { network, node, greeting: { name: "validator-1", genesis: network.genesis.id, instance: "1".repeat(64) } };
}

function logs(node: TestNode, line: string): Promise<void> {
  return until(`"${line}" in the log of ${node.name}`, async () =>
    node.out.includes(line) ? { done: true, value: undefined } : { done: false, seen: node.out.slice(-500) },
  );
}

test("the embedded node logs a malformed frame and closes only the connection that sent it", async (t) => {
  const { node, greeting, network } = await alone(t);
  const cases: { what: string; greet: boolean; bytes: Uint8Array; says: string }[] = [
    {
      what: "garbage",
      greet: false,
      bytes: Buffer.from("GET / HTTP/1.1\r\n\r\n"),
      says: `a frame must have 1 to ${MAX_FRAME} bytes, not ${Buffer.from("GET ").readUInt32LE()}`,
    },
    {
      what: "a frame over the limit, with only its header sent",
      greet: true,
      bytes: new Writer()
        .u32(MAX_FRAME + 1)
        .u8(17)
        .finish(),
      says: `a frame must have 1 to ${MAX_FRAME} bytes, not ${MAX_FRAME + 1}`,
    },
    {
      what: "an empty frame",
      greet: true,
      bytes: new Writer().u32(0).finish(),
      says: `a frame must have 1 to ${MAX_FRAME} bytes, not 0`,
    },
    {
      what: "a message before the greeting",
      greet: false,
      bytes: writeFrame({ type: 17, body: new Uint8Array(8) }),
      says: "expected a greeting, not frame type 17",
    },
    {
      what: "another protocol",
      greet: false,
      bytes: writeFrame({ type: FRAME.greeting, body: new Uint8Array(80).fill(9) }),
      says: "can't decode a greeting: protocol 9 instead of 1 at byte 1",
    },
    {
      what: "an unknown type",
      greet: true,
      bytes: writeFrame({ type: 99, body: new Uint8Array(3) }),
      says: "can't decode a peer message: unknown frame type 99 at byte 0",
    },
    {
      what: "a block cut short",
      greet: true,
      bytes: writeFrame({ type: 17, body: new Uint8Array(8) }),
      says: "can't decode a block: ",
    },
    {
      what: "bytes after a message",
      greet: true,
      bytes: writeFrame({ type: 16, body: new Uint8Array(32 + 32 + 8 + 1) }),
      says: "can't decode a peer message: unexpected trailing data (length 1) at byte 72",
    },
  ];
  for (const { what, greet, bytes, says } of cases) {
    await t.test(what, async () => {
      const stranger = new Stranger(node);
      if (greet) stranger.greet(greeting);
      stranger.send(bytes);
      await stranger.closed;
      await logs(node, `the peer sent a bad frame: ${says}`);
    });
  }
  network.nodes[1]?.start();
  await hasPeers(node, 1);
  assert.equal(node.err, "");
});

test("the embedded node disconnects a peer that doesn't belong to the network, and sends it the reason", async (t) => {
  const { node, greeting } = await alone(t);
  const cases: [string, Greeting, string][] = [
    [
      "another genesis",
      { ...greeting, genesis: "ab".repeat(32) },
      `${greeting.name} has genesis ${"ab".repeat(32)}, but validator-0 has ${greeting.genesis}`,
    ],
    ["an unknown name", { ...greeting, name: "mallory" }, "mallory is not a peer of validator-0"],
    ["the node's own name", { ...greeting, name: "validator-0" }, "validator-0 is not a peer of validator-0"],
  ];
  for (const [what, wrong, reason] of cases) {
    await t.test(what, async () => {
      const stranger = new Stranger(node).greet(wrong);
      await stranger.closed;
      assert.deepEqual(stranger.frames.at(-1), { type: FRAME.refusal, text: reason });
      await logs(node, `refused: ${reason}`);
      assert.equal((await node.client.networkInfo()).peers, 0);
    });
  }
});

test("a second connection from the same peer replaces the first", async (t) => {
  const { node, greeting } = await alone(t);
  const first = new Stranger(node).greet(greeting);
  await hasPeers(node, 1);
  const second = new Stranger(node).greet(greeting);
  await first.closed;
  assert.ok(second.isOpen, "the same end dialled both, so the newer one is the live one");
  const restarted = new Stranger(node).greet({ ...greeting, instance: "2".repeat(64) });
  await second.closed;
  assert.ok(restarted.isOpen);
  const { peers, connections } = await node.client.networkInfo();
  assert.deepEqual([peers, connections], [1, 1]);
  restarted.leave();
  await hasPeers(node, 0);
});

test("two nodes that dial each other at the same time keep one connection", SLOW, async (t) => {
  const network = await layOut(t, { validators: 4, layout: "full", chainStartsIn: 3_600_000 });
  await boot(network);
  for (const node of network.nodes) {
    await until(`three connections at ${node.name}`, async () => {
      const { connections, pendingConnections } = await node.client.networkInfo();
      const seen = `${connections} open, ${pendingConnections} pending`;
      return seen === "3 open, 0 pending" ? { done: true, value: undefined } : { done: false, seen };
    });
  }
});

test("unresponsive peer connections time out", { concurrency: true }, async (t) => {
  await Promise.all([
    t.test("the embedded node closes a connection that never sends a greeting", SLOW, async (t) => {
      const { node } = await alone(t);
      const stranger = new Stranger(node);
      await stranger.closed;
      await logs(node, "the peer sent no greeting");
    }),
    t.test("the embedded node disconnects a paused peer, and reconnects when it resumes", SLOW, async (t) => {
      const network = await layOut(t, { validators: 2, chainStartsIn: 3_600_000 });
      await boot(network);
      const [a, b] = network.nodes as [TestNode, TestNode];
      await takesLessThan(7_000, async () => {
        await b.pause();
        await hasPeers(a, 0);
        const said = a.out.matchAll(/disconnected from validator-1: received nothing from the peer for (\d+) s/g);
        const seconds = Number([...said].at(-1)?.[1]);
        assert.ok(seconds >= 3, a.out.slice(-500));
        b.resume();
        await hasPeers(a, 1);
        await hasPeers(b, 1);
        return 1_000 * seconds;
      });
    }),
  ]);
});

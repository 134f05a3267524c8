import assert from "node:assert/strict";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import test, { type TestContext } from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { ZERO_ID } from "../../../lib/model/chain/types.ts";
import { signInscription } from "../../../lib/model/chain/wallet.ts";
import type { NodeClient } from "../../../lib/model/node/node-client.ts";
import { createNodeClient } from "../../../lib/nodes/client/node-client.ts";
import { createUndiciTransport } from "../../../lib/nodes/client/undici-transport.ts";
import { SLOW } from "../../support/marks.ts";
import { takesLessThan, timed } from "../../support/takes-less-than.ts";
import { layOut, type TestNode } from "./embedded/network.ts";

type Answer = (request: IncomingMessage, response: ServerResponse) => void;

interface Setting {
  readonly client: NodeClient;
  readonly server: Server;
  readonly url: string;
  /** Returns the number of requests received. */
  asked(): number;
}

/** Starts a server that imitates a broken or unexpected node, and connects a client to it. */
async function facing(t: TestContext, answer: Answer): Promise<Setting> {
  let asked = 0;
  // Keep connections alive, however slow the machine is.
  const server = createServer({ keepAliveTimeout: 75_000 }, (request, response) => {
    asked++;
    answer(request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const bound = { name: "validator-3", host: "127.0.0.1", apiPort: port, testingPort: port, peerPort: 1 };
  const client = createNodeClient(bound.name, createUndiciTransport(bound, systemClock));
  t.after(async () => {
    await client.close();
    server.closeAllConnections();
    server.close();
  });
  return { client, server, url: `http://127.0.0.1:${port}`, asked: () => asked };
}

const json = (value: unknown): Answer => {
  return (_request, response) => response.end(JSON.stringify(value));
};

async function fails(work: Promise<unknown>, code: string, says: RegExp): Promise<void> {
  await assert.rejects(work, (error) => {
    assert.ok(error instanceof CodedError, String(error));
    assert.equal(error.code, code);
    assert.match(error.message, says);
    assert.ok(error.hint !== undefined || code === "NR-NODE-TIMEOUT");
    return true;
  });
}

test("the node client reports a refused connection", async (t) => {
  const { client, server, url } = await facing(t, json(null));
  server.close();
  await fails(
    client.info(),
    "NR-NODE-UNREACHABLE",
    new RegExp(`^can't reach validator-3 at ${url}/cryptarchia/info: ECONNREFUSED; last answer: none yet$`),
  );
});

test("the node client times out on a paused node that still accepts connections", async (t) => {
  const network = await layOut(t, { validators: 1 });
  const [node] = network.nodes as [TestNode];
  node.start();
  await node.answers();
  const client = createNodeClient(node.name, createUndiciTransport(node.bound, systemClock));
  t.after(() => client.close());
  await client.info({ timeoutMs: 20_000 });
  await node.pause();
  const says =
    /^GET to validator-0 at http:\S+\/cryptarchia\/info took longer than 400ms; last answer: 200 to GET \/cryptarchia\/info, \d+ ms earlier$/;
  await takesLessThan(1_500, () => timed(() => fails(client.info({ timeoutMs: 400 }), "NR-NODE-TIMEOUT", says)));
  node.resume();
  assert.equal((await client.info({ timeoutMs: 20_000 })).height >= 0, true);
});

test(
  "a request doesn't time out because this process was blocked, but still does if the node is silent",
  SLOW,
  async (t) => {
    const { client } = await facing(t, ({ url }, response) => url === "/answers" && response.end("yes"));
    const ask = (path: string) => client.transport.request({ server: "api", method: "GET", path, timeoutMs: 2_000 });
    const answered = ask("/answers");
    const silent = fails(ask("/silent"), "NR-NODE-TIMEOUT", /took longer than 2s/);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_500);
    const [{ text }] = await Promise.all([answered, silent]);
    assert.equal(text, "yes");
  },
);

test("the node client reports an HTTP error with the node's message", async (t) => {
  const { client } = await facing(t, (_request, response) => response.writeHead(500).end("the disk is gone"));
  await fails(
    client.headers(),
    "NR-NODE-STATUS",
    /^validator-3 answered GET \/cryptarchia\/headers with 500: "the disk is gone"$/,
  );
});

test("the node client reports responses that don't match the API", async (t) => {
  const cases: [string, unknown, (client: NodeClient) => Promise<unknown>, RegExp][] = [
    [
      "JSON with the wrong shape",
      { tip: 1 },
      (client) => client.info(),
      /lib: Invalid key: .*; received "\{\\"tip\\":1\}"$/,
    ],
    ["fewer statuses than transactions", [], (client) => client.txStatus([ZERO_ID]), /0 statuses for 1 transactions$/],
    [
      "a block other than the requested one",
      someBlock(),
      (client) => client.block(ZERO_ID),
      /block [0-9a-f]{64} instead of 0{64}$/,
    ],
  ];
  for (const [what, answer, ask, says] of cases) {
    await t.test(what, async (t) => {
      const { client } = await facing(t, json(answer));
      await fails(ask(client), "NR-NODE-ANSWER", says);
    });
  }
  await t.test("the node client reports a response that isn't JSON", async (t) => {
    const { client } = await facing(t, (_request, response) => response.end("<html>"));
    await fails(client.info(), "NR-NODE-ANSWER", /received "<html>"$/);
  });
});

function someBlock(): unknown {
  return {
    header: {
      version: "Bedrock",
      parent_block: ZERO_ID,
      slot: 1,
      block_root: ZERO_ID,
      proof_of_leadership: {
        proof: Array(128).fill(0),
        entropy_contribution: ZERO_ID,
        leader_key: ZERO_ID,
        voucher_cm: ZERO_ID,
      },
    },
    signature: Array(64).fill(0),
    transactions: [],
  };
}

test("a call cancelled by its caller fails with the caller's reason", async (t) => {
  const { client } = await facing(t, () => undefined);
  const cancel = new AbortController();
  const call = client.info({ signal: cancel.signal });
  const reason = new Error("the run ends");
  cancel.abort(reason);
  await assert.rejects(call, reason);
  await assert.rejects(client.info({ signal: cancel.signal }), reason);
});

test("the node client reports whether a node accepted a transaction, already had it or rejected it", async (t) => {
  const tx = signInscription({ channel: ZERO_ID, inscription: new Uint8Array(1), parent: ZERO_ID });
  const submitTo = async (status: number, text: string) => {
    const { client } = await facing(t, (_request, response) => response.writeHead(status).end(text));
    return client.submit(tx);
  };
  assert.deepEqual(await submitTo(200, "null"), { accepted: true, duplicate: false });
  assert.deepEqual(await submitTo(500, "Item already in mempool"), { accepted: true, duplicate: true });
  assert.deepEqual(await submitTo(500, "Mempool is full"), {
    accepted: false,
    status: 500,
    reason: "Mempool is full",
  });
  assert.deepEqual(await submitTo(422, "bad proof"), { accepted: false, status: 422, reason: "bad proof" });
});

test("the node client retries a GET once if a keep-alive connection breaks, but never a POST", async (t) => {
  const good: Answer = (_request, response) => response.end(JSON.stringify([]));
  let breaks = 0;
  const { client, asked } = await facing(t, (request, response) => {
    if (breaks === 0) return good(request, response);
    breaks--;
    request.socket.destroy();
  });
  await client.headers();
  breaks = 1;
  assert.deepEqual(await client.headers(), []);
  assert.equal(asked(), 3);
  breaks = 2;
  await fails(
    client.headers(),
    "NR-NODE-UNREACHABLE",
    /last answer: 200 to GET \/cryptarchia\/headers, \d+ ms earlier$/,
  );
  breaks = 1;
  const before = asked();
  await fails(client.txStatus([]), "NR-NODE-UNREACHABLE", /\/mantle\/status/);
  assert.equal(asked(), before + 1);
});

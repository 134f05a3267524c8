import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import type { NodeClient } from "../../../../lib/model/node/node-client.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { createLogosClient } from "../../../../lib/nodes/logos/api/client.ts";
import answers from "../../stand-in/recorded/answers.json" with { type: "json" };
import blocks from "./recorded/blocks.json" with { type: "json" };

interface Reply {
  readonly status?: number;
  readonly json?: unknown;
  readonly text?: string;
}

/** Returns a client for a server that sends the same response to every request. */
async function facing(t: TestContext, { status = 200, json, text }: Reply, peer?: string): Promise<NodeClient> {
  const server = createServer((_, response) => response.writeHead(status).end(text ?? JSON.stringify(json)));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const bound = { name: "validator-0", host: "127.0.0.1", apiPort: port, testingPort: port, peerPort: 1 };
  const client = createLogosClient(bound.name, createUndiciTransport(bound, systemClock), peer);
  t.after(async () => {
    await client.close();
    server.close();
  });
  return client;
}

/** Returns the recorded response of a real node with this name. */
function recorded(name: string): Reply {
  return answers.answers.find((answer) => answer.name === name) ?? assert.fail(`there is no answer ${name}`);
}

const TIP = { lib: "11".repeat(32), tip: "22".repeat(32), slot: 266, height: 43 };
const ANSWER = { ...TIP, lib_slot: 202 };

test("the logos client parses the chain info format of every release", async (t) => {
  const forms: [json: unknown, mode: string][] = [
    [{ cryptarchia_info: ANSWER, mode: { Started: "Online" } }, "Online"],
    [{ cryptarchia_info: ANSWER, mode: { Started: "Bootstrapping" } }, "Bootstrapping"],
    [{ cryptarchia_info: ANSWER, mode: "AwaitingStart" }, "Bootstrapping"],
    [{ cryptarchia_info: { ...ANSWER, state: "Online" }, phase: "Following" }, "Online"],
    [{ cryptarchia_info: { ...ANSWER, state: "Bootstrapping" }, phase: "AwaitingGenesisTime" }, "Bootstrapping"],
  ];
  for (const [json, mode] of forms) {
    const client = await facing(t, { json });
    assert.deepEqual(await client.info(), { ...TIP, mode }, JSON.stringify(json));
  }
});

test("the logos client reads recorded blocks, and ignores unknown operations", async (t) => {
  for (const block of blocks) {
    const strange = { mantle_tx: { hash: "ab".repeat(32), ops: [{ opcode: 99, payload: [1, { new: null }] }] } };
    const client = await facing(t, { json: { ...block, transactions: [...block.transactions, strange] } });
    const { id, parent_block: parent, slot, proof_of_leadership: leadership } = block.header;
    const outline = await client.outline(id);
    const txs = [...block.transactions.map(({ mantle_tx }) => mantle_tx.hash), "ab".repeat(32)];
    const messages = block.transactions.flatMap(({ mantle_tx }) => mantle_tx.ops.filter(({ opcode }) => opcode === 17));
    assert.deepEqual(
      { ...outline, messages: outline?.messages.length },
      {
        id,
        parent,
        slot,
        leaderKey: leadership.leader_key,
        election: {
          entropy: leadership.entropy_contribution,
          transfers: block.transactions.flatMap(({ mantle_tx }) =>
            mantle_tx.ops.flatMap(({ opcode, payload }) => (opcode === 0 ? [payload] : [])),
          ),
        },
        txs,
        messages: messages.length,
      },
    );
  }
});

test("the logos client returns null if the node responds with 404 for a block or key", async (t) => {
  const without = await facing(t, recorded("block, unknown"));
  assert.equal(await without.outline("ab".repeat(32)), null);
  const stranger = await facing(t, recorded("balance, foreign key"));
  assert.equal(await stranger.balance("ab".repeat(32)), null);
});

test("the logos client returns the node's error message when its wallet rejects a transfer", async (t) => {
  const transfer = { from: "11".repeat(32), to: "22".repeat(32), amount: 5n };
  const reasons: [name: string, status: number, reason: string][] = [
    ["transfer, too much", 500, "Wallet does not have enough funds, available=189998322"],
    ["transfer, no content type", 415, "Expected request with `Content-Type: application/json`"],
  ];
  for (const [name, status, reason] of reasons) {
    const { wallet } = await facing(t, recorded(name));
    assert.deepEqual(await wallet?.pay(transfer), { accepted: false, status, reason });
  }
});

test("the logos client detects that a different node is using the address", async (t) => {
  const { peer_id, n_peers } = recorded("network").json as { peer_id: string; n_peers: number };
  const own = await facing(t, recorded("network"), peer_id);
  assert.equal((await own.networkInfo()).peers, n_peers);
  const other = await facing(t, recorded("network"), "12D3KooWNaCvh3ZhnXMCLN8tYcrtzLTQqGs7Vu4jpXp6qZ1YciJf");
  await assert.rejects(other.networkInfo(), {
    code: "NR-NODE-ANSWER",
    message: `a different node, with peer id ${peer_id}, is using the address of validator-0`,
  });
});

test("a missing response field that no check needs is an error only for the code that reads it", async (t) => {
  const client = await facing(t, { json: { peer_id: "a", n_peers: 2, n_connections: 3, pending_items: 4 } });
  const [network, mempool] = [await client.networkInfo(), await client.mempool()];
  assert.deepEqual([network, mempool], [{ peers: 2, connections: 3 }, { pendingItems: 4 }]);
  assert.throws(() => network.pendingConnections, { code: "NR-NODE-ANSWER", message: /pendingConnections/ });
  assert.throws(() => mempool.lastItemTimestamp, { code: "NR-NODE-ANSWER" });
});

import assert from "node:assert/strict";
import { resolve } from "node:path";
import test from "node:test";
import { transactionHash } from "../../stand-in/chain/hashes.ts";
import { ed25519Sign } from "../../stand-in/crypto/keys.ts";
import { freePort } from "../../support/free-port.ts";
import { scratch } from "../../support/program.ts";
import recorded from "../../unit/stand-in/recorded/answers.json" with { type: "json" };
import { type FileValue, keysOf, signingKey, zkKey } from "../../unit/stand-in/support/files.ts";
import { network, type Reply, type RunningNode, send, until } from "../../unit/stand-in/support/running.ts";

interface Recorded {
  name: string;
  method: string;
  path: string;
  request?: unknown;
  request_raw?: string;
  request_headers?: Record<string, string>;
  status?: number;
  type: string | null;
  allow?: string;
  text?: string;
  json?: unknown;
  line?: unknown;
  error?: string;
}

/** Object keys that are ids differ from one chain to another. */
const isRecord = (value: object) => Object.keys(value).some((key) => /^[0-9a-f]{64}$/.test(key));

/** Compares only types and field names. For non-empty lists and maps, it compares one item. */
function sameShape(actual: unknown, expected: unknown, path = "answer"): void {
  const kind = (value: unknown) => (value === null ? "null" : Array.isArray(value) ? "list" : typeof value);
  assert.equal(kind(actual), kind(expected), path);
  if (typeof actual !== "object" || typeof expected !== "object" || !actual || !expected) return;
  const [own, others] = [Object.entries(actual), Object.entries(expected)];
  if (!own.length || !others.length) return;
  if (Array.isArray(actual) || isRecord(actual)) return sameShape(own[0]?.[1], others[0]?.[1], `${path}[0]`);
  assert.deepEqual(Object.keys(actual).sort(), Object.keys(expected).sort(), path);
  for (const [key, value] of others) sameShape((actual as Record<string, unknown>)[key], value, `${path}.${key}`);
}

const withoutMetrics = (text: string) => text.replace(/\d+/g, "0");

/** Formats JSON with the same whitespace as the recorded requests, because error messages include column numbers. */
const spaced = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(spaced).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([key, item]) => `${JSON.stringify(key)}: ${spaced(item)}`)
    .join(", ")}}`;
};

async function valuesFor([node, peer]: RunningNode[]): Promise<Record<string, string>> {
  assert.ok(node && peer);
  const { stake, fee, signing } = keysOf(node.name);
  const info = await until("a final block", async () => {
    const seen = await node.info();
    return seen.lib_slot > 0 && seen;
  });
  const entry = (recorded.answers as Recorded[]).find(({ name }) => name === "add transaction, unfunded inscription");
  const { mantle_tx } = JSON.parse(JSON.stringify(entry?.request).replace("{signing}", signing.public));
  const unfunded = transactionHash(mantle_tx.ops);
  return {
    stake: stake.public,
    fee: fee.public,
    signing: signing.public,
    foreign: zkKey("foreign").public,
    otherSigning: signingKey("other").public,
    final: info.lib,
    genesisTransaction: "cd".repeat(32),
    unfunded,
    signature: ed25519Sign(signing.secret, unfunded),
    peer: `/ip4/127.0.0.1/udp/${peer.ports.peer}/quic-v1`,
    nobody: `/ip4/127.0.0.1/udp/${await freePort()}/quic-v1`,
  };
}

function ask({ ports }: RunningNode, entry: Recorded): Promise<Reply> {
  const { method, path, request, request_raw, request_headers } = entry;
  const headers = request_headers ?? (request === undefined ? {} : { "content-type": "application/json" });
  const raw = request_raw === "10 MiB" ? `"${"a".repeat(10_485_770)}"` : request_raw;
  const body = request === undefined ? raw : spaced(request);
  const streamMs = path.endsWith("stream") ? 30_000 : 0;
  return send(ports.api, path, { method, headers, ...(body !== undefined && { body }), streamMs });
}

function compare(reply: Reply, entry: Recorded): void {
  assert.equal(reply.status, entry.status, reply.text);
  assert.equal(reply.headers["content-type"] ?? null, entry.type);
  if (entry.allow) assert.equal(reply.headers.allow, entry.allow);
  if (entry.text !== undefined) assert.equal(reply.text, entry.text);
  if (entry.line) sameShape(JSON.parse(reply.text.split("\n")[0] as string), entry.line);
  if (entry.json === undefined) return;
  const answer: FileValue = JSON.parse(reply.text);
  sameShape(answer, entry.json);
  const { message } = (entry.json ?? {}) as { message?: string };
  if (message) assert.equal(withoutMetrics(answer.message), withoutMetrics(message));
}

test("the stand-in's API responds to each recorded request like the real node", async (t) => {
  const change = (user: FileValue) => {
    // The node waits this long for an unreachable peer.
    user.api.backend.timeout = 5;
  };
  const nodes = await network(t, resolve(scratch(t)), { names: ["a", "b"], k: 2, chance: [4, 5], change });
  for (const node of nodes) node.start();
  for (const node of nodes) await node.ready();
  const values = await valuesFor(nodes);
  const [node] = nodes as [RunningNode];
  const text = JSON.stringify(recorded.answers).replace(/\{(\w+)\}/g, (whole, name: string) => values[name] ?? whole);
  for (const written of JSON.parse(text) as Recorded[]) {
    await t.test(`${written.name}: ${written.method} ${written.path.slice(0, 60)}`, async () => {
      // Use the node's current tip: within seconds, a node deletes an abandoned tip, and the ledger of any older block.
      const entry: Recorded = JSON.parse(JSON.stringify(written).replaceAll("{tip}", (await node.info()).tip));
      if (!entry.error) return compare(await ask(node, entry), entry);
      // The node refuses a large body and closes the connection, so its answer may or may not reach a client that still writes.
      const status = await ask(node, entry).then(
        (answer) => answer.status,
        () => "closed",
      );
      assert.ok(status === "closed" || (status === 413 && entry.request_raw === "10 MiB"), `status ${status}`);
    });
  }
  const { code, stdout } = await node.started.finished;
  assert.equal(code, 1, "a transfer of nothing ends the node");
  assert.match(stdout, /A panic occurred .*ZeroValueNote/);
});

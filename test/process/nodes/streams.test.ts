import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import test, { type TestContext } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { NodeRequest } from "../../../lib/model/node/node-client.ts";
import { createUndiciTransport } from "../../../lib/nodes/client/undici-transport.ts";

const GET = { server: "api", method: "GET", path: "/stream", timeoutMs: 20_000 } as const;

/** Starts a server, and connects a transport to it. */
async function facing(t: TestContext, answer: (response: ServerResponse, path: string | undefined) => void) {
  const server = createServer((request, response) => answer(response, request.url));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const bound = { name: "validator-0", host: "127.0.0.1", apiPort: port, testingPort: port, peerPort: 1 };
  const transport = createUndiciTransport(bound, systemClock);
  t.after(async () => {
    await transport.close();
    server.closeAllConnections();
    server.close();
  });
  const open = (changes: Partial<NodeRequest> = {}) => must(transport.open?.({ ...GET, ...changes }), "a stream");
  return { transport, open };
}

test("the client reads an HTTP stream as it arrives, joins split characters, and closes the stream on abort", async (t) => {
  const served = Promise.withResolvers<ServerResponse>();
  const bytes = Buffer.from("aé\n");
  const { open } = await facing(t, (response) => {
    response.write(bytes.subarray(0, 2));
    served.resolve(response);
  });
  const closing = new AbortController();
  const chunks = (await open({ signal: closing.signal })).chunks[Symbol.asyncIterator]();
  assert.equal((await chunks.next()).value, "a");
  const response = await served.promise;
  response.write(bytes.subarray(2));
  assert.equal((await chunks.next()).value, "é\n");
  const closed = once(response, "close");
  closing.abort();
  await closed;
  await assert.rejects(chunks.next());
});

test("many open streams leave connections for other requests", async (t) => {
  const { transport, open } = await facing(t, (response, path) =>
    path === GET.path ? response.flushHeaders() : response.end("free"),
  );
  await Promise.all(Array.from({ length: 40 }, () => open()));
  assert.deepEqual(await transport.request({ ...GET, path: "/other" }), { status: 200, text: "free" });
});

test("an HTTP stream times out if the node never starts its response", async (t) => {
  const { open } = await facing(t, () => undefined);
  await assert.rejects(open({ timeoutMs: 50 }), { code: "NR-NODE-TIMEOUT" });
});

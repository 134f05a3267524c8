import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import test from "node:test";
import { loopbackCandidates, portCandidates } from "../../lib/deployers/local/addresses.ts";
import { reserveAddresses } from "../../lib/deployers/local/reserve.ts";

const names = ["validator-0", "validator-1"];
const never = new AbortController().signal;

/** Listens on all addresses. Resolves with null if the port is taken on one of them, for example by another run. */
async function everywhere(port: number): Promise<Server | null> {
  const server = createServer().listen({ port });
  return await once(server, "listening").then(
    () => server,
    () => null,
  );
}

for (const [what, candidates] of [
  ["loopback addresses", loopbackCandidates],
  ["ports", portCandidates],
] as const) {
  test(`${what}: avoids the port of a program that listens on all addresses`, async () => {
    let server: Server | null = null;
    let port = 0;
    const left = [...candidates("wildcard", names)];
    while (server === null && left.length > 0) {
      port = left[0]?.nodes[1]?.testingPort ?? 0;
      server = await everywhere(port);
      if (server === null) left.shift();
    }
    assert.ok(server, "found a port that is free on all addresses");
    const reservation = await reserveAddresses(left, never);
    for (const node of reservation.nodes) {
      assert.ok(![node.apiPort, node.testingPort, node.peerPort].includes(port), `${node.name} got port ${port}`);
    }
    await reservation.release();
    server.close();
  });
}

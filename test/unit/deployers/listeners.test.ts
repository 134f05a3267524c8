import assert from "node:assert/strict";
import type { AddressInfo } from "node:net";
import test from "node:test";
import { closeListener, isListening, listenIfFree } from "../../../lib/deployers/local/listeners.ts";

test("a socket counts as listening until it is closed, also on systems without /proc", async () => {
  // Other tests take free ports only at 127.0.0.1, the only loopback address of macOS.
  const host = process.platform === "linux" ? "127.0.0.77" : "127.0.0.1";
  const server = (await listenIfFree({ host, port: 0 })) ?? assert.fail("no free port");
  const address = { host, port: (server.address() as AddressInfo).port };
  assert.deepEqual([await isListening(address), await isListening(address, false)], [true, true]);
  await closeListener(server);
  assert.deepEqual([await isListening(address), await isListening(address, false)], [false, false]);
});

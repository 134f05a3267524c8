import assert from "node:assert/strict";
import test from "node:test";
import { setImmediate as macrotask } from "node:timers/promises";
import type { NodeDriver, NodeExit } from "../../../lib/deployers/managed/driver.ts";
import { ManagedNode } from "../../../lib/deployers/managed/managed-node.ts";
import { createNodeClient } from "../../../lib/nodes/client/node-client.ts";

test("the backend delays a restart by the node kind's minimum downtime, and cancels the restart at teardown", async () => {
  const silent = { request: () => Promise.reject(new Error("no answer")), close: async () => undefined };
  const clock = {
    time: 0,
    now: () => clock.time,
    async sleep(ms: number, signal?: AbortSignal) {
      // Yield to the event loop first, so that anything racing against this sleep wins.
      await macrotask();
      signal?.throwIfAborted();
      clock.time += ms;
    },
  };
  const starts: number[] = [];
  const driver: NodeDriver = {
    async start() {
      starts.push(clock.time);
      const { promise: exited, resolve } = Promise.withResolvers<NodeExit>();
      const signal = async () => {
        resolve({ code: null, signal: "SIGTERM" });
        return true;
      };
      return { handle: `start ${starts.length}`, exited, signal, look: async () => ({ paused: false }) };
    },
    redeliver: async () => undefined,
    checkAddresses: async () => undefined,
    wipe: async () => undefined,
    saveState: async () => undefined,
    restoreState: async () => undefined,
    hasState: async () => true,
    observe: async () => ({ alive: true, paused: false, identity: null }),
    usage: async () => null,
  };
  const place = { name: "validator-0", host: "127.0.0.1", apiPort: 1, testingPort: 2, peerPort: 3 };
  const node = new ManagedNode({
    planned: { name: place.name, role: "validator", index: 0, stake: 1, neighbours: [] },
    bound: place,
    driver,
    revision: () => 0,
    restMs: 17_000,
    events: { emit: () => undefined },
    clock,
    buildOf: () => undefined,
    links: () => [],
    connect: () => createNodeClient(place.name, silent),
    onStopRequest: () => undefined,
    onEnd: () => undefined,
  });
  await node.startWithOthers();
  await node.act("stop");
  clock.time += 5_000;
  await node.act("start");
  await node.act("stop");
  node.expectEnd();
  await assert.rejects(node.act("start"), /the run is being removed/);
  assert.deepEqual(starts, [0, 17_000]);
});

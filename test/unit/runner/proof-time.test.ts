import assert from "node:assert/strict";
import test from "node:test";
import { ZERO_ID } from "../../../lib/model/chain/types.ts";
import type { Transport } from "../../../lib/model/node/node-client.ts";
import { createLogosClient } from "../../../lib/nodes/logos/api/client.ts";
import { proofTime } from "../../../lib/runner/proof-time.ts";

const INFO = { lib: ZERO_ID, lib_slot: 0, tip: ZERO_ID, slot: 0, height: 0, state: "Online" };

/** Times a proof on a node whose answers take 180 ms to travel. */
function timedFromAfar(proofMs: number): Promise<number> {
  let now = 0;
  const node: Transport = {
    async request({ path }) {
      now += 180 + (path === "/wallet/sign/zk" ? proofMs : 0);
      return { status: 200, text: JSON.stringify({ cryptarchia_info: INFO }) };
    },
    close: async () => undefined,
  };
  const run = { clock: { now: () => now, sleep: async () => undefined }, signal: new AbortController().signal };
  return proofTime(run, createLogosClient("validator-0", node), ZERO_ID, true);
}

test("network latency to a distant cluster isn't mistaken for a slow prover", async () => {
  assert.deepEqual([await timedFromAfar(5), await timedFromAfar(900)], [5, 900]);
});

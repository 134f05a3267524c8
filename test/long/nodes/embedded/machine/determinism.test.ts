import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import test from "node:test";
import { randomStream } from "../../../../../lib/core/random.ts";
import { ZERO_ID } from "../../../../../lib/model/chain/types.ts";
import { createSharedMemo } from "../../../../../lib/nodes/embedded/machine/verifier.ts";
import {
  createFixture,
  createNetwork,
  heal,
  partition,
  slotTime,
} from "../../../../unit/nodes/embedded/machine/support/network.ts";
import { Traffic } from "../../../../unit/nodes/embedded/machine/support/traffic.ts";

const fixture = createFixture({
  nodes: 5,
  executors: 1,
  wallets: 10,
  da: { shares: 2, needed: 1, members: [["validator-0"], ["validator-1"]], samples: 1 },
});

/** Runs a network with all kinds of events. Returns a digest of everything its nodes sent, logged and wrote. */
function history(seed: string, memo = createSharedMemo()): string {
  const digest = createHash("sha256");
  const { network, clock } = createNetwork(fixture, {
    seed,
    memo,
    link: { loss: 0.05, jitterMs: 200 },
    watch: (node, output) => {
      digest.update(node);
      digest.update(JSON.stringify(output, (_, value: unknown) => (typeof value === "bigint" ? `${value}n` : value)));
    },
  });
  const traffic = new Traffic(fixture, randomStream(seed, "traffic"));
  for (let slot = 1; slot <= 25; slot++) {
    clock.runUntil(slotTime(slot));
    network.submit("validator-0", traffic.transfer());
    if (slot === 5) network.killAfter("validator-2", 2);
    if (slot === 9) network.start("validator-2");
    if (slot === 12) partition(network, [["validator-0", "validator-1"]]);
    if (slot === 15) heal(network);
    const request = { channel: "cc".repeat(32), parent: ZERO_ID, data: Uint8Array.of(slot) };
    if (slot === 18) network.disperse("executor-0", request).catch(assert.fail);
  }
  return digest.digest("hex");
}

test("the same seed gives the same history byte for byte, regardless of what is cached", () => {
  const memo = createSharedMemo();
  const first = history("one", memo);
  assert.equal(history("one", memo), first, "with a memo from the same history");
  history("two", memo);
  assert.equal(history("one", memo), first, "with a memo that also has another history");
  assert.equal(history("one"), first, "with a new memo");
  assert.notEqual(history("two"), first);
});

import assert from "node:assert/strict";
import test from "node:test";
import { nodeOfRound } from "../../../lib/traffic/operations/outbox.ts";

test("the main leader gets a missing transaction before it counts as left out", () => {
  for (let leader = 0; leader < 7; leader++) {
    const nodes = Array.from({ length: 7 }, (_, index) => ({ planned: { stake: index === leader ? 100 : 1 } }));
    assert.ok(
      [3, 4, 5].some((round) => nodeOfRound(nodes, round) === nodes[leader]),
      `leader ${leader}`,
    );
  }
});

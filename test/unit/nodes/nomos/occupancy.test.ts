import assert from "node:assert/strict";
import test from "node:test";
import { createNomosKind } from "../../../../lib/nodes/nomos/kind.ts";

const CONSENSUS = { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "first-seen" } as const;

test("nomos-run predicts the fraction of occupied slots, even if one node has all the stake", () => {
  const { occupancy } = createNomosKind({}).chain;
  const percent = (...stakes: number[]) =>
    Math.round(
      100 *
        occupancy(
          CONSENSUS,
          stakes,
          stakes.reduce((sum, stake) => sum + stake, 0),
        ),
    );
  assert.deepEqual([percent(1_000), percent(1_000, 1_000), percent(1_000, 1_000, 1_000)], [65, 74, 85]);
});

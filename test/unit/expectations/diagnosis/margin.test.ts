import assert from "node:assert/strict";
import test from "node:test";
import { tight } from "../../../../lib/expectations/diagnosis/margin.ts";
import type { Margin } from "../../../../lib/model/verdict.ts";

test("violated and nearly violated limits are listed worst first", () => {
  const rows = [
    ["farMs", 89, "at most", 100],
    ["nearMs", 91, "at most", 100],
    ["nothing", 0, "at most", 0],
    ["allPercent", 100, "at least", 100],
    ["mostPercent", 99, "at least", 95],
    ["lostPercent", 99.9, "at least", 100],
    ["blocks", 30, "at least", 40],
  ] as const;
  const margins = rows.map(([figure, value, side, limit]): Margin => ({ figure, value, side, limit }));
  assert.deepEqual(
    tight(margins).map(({ figure }) => figure),
    ["lostPercent", "blocks", "nearMs"],
  );
});

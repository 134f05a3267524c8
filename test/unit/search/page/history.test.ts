import assert from "node:assert/strict";
import { test } from "node:test";
import { trendOf } from "../../../../lib/search/page/charts.ts";
import { cellOf, historyOf, joinHistories } from "../../../../lib/search/page/history.ts";
import type { Row } from "../../../../lib/search/runs/entries.ts";

const SUBJECT = { nodes: "nodes", isEmbedded: true, startedAt: "2026-01-01T00:00:00.000Z" };

function row(trial: number, more: Partial<Row> = {}): Row {
  return {
    ...{ type: "run", search: "", subject: "", scenario: "", program: "", settings: "", side: "new", clock: "real" },
    ...{ purpose: "trial", trial, atSeconds: trial, seconds: 1, verdict: "passed" },
    ...{ themes: ["transfers"], faults: ["kill"], bugs: [], seen: [] },
    ...more,
  };
}

test("the coverage grid in a search's HTML report counts only trials that were judged, and no reruns", () => {
  const rows = [
    row(1),
    row(2, { verdict: "failed" }),
    row(3, { verdict: "inconclusive" }),
    row(2, { purpose: "shrink" }),
  ];
  const { trials, judged, failed } = historyOf(rows, SUBJECT);
  const cell = cellOf("theme", "transfers", "kill");
  assert.deepEqual([trials.length, judged[cell], failed[cell]], [3, 2, 1]);
});

test("a search's page counts coverage as new only once, even if several shards reach it", () => {
  const shards = [[row(5, { signals: ["a", "b"] })], [row(2, { signals: ["a"] })]];
  const joined = joinHistories(shards.map((rows) => historyOf(rows, SUBJECT)));
  assert.deepEqual(
    joined?.trials.map(([number, , , signals]) => `${number}: ${signals.length}`),
    ["2: 1", "5: 1"],
  );
});

test("coverage counts as flat only if enough trials have passed and the last quarter of them added nothing", () => {
  const trend = (count: number, lastNew: number, more: Partial<Row> = {}) => {
    const rows = Array.from({ length: count }, (_, i) => row(i + 1, i < lastNew ? { signals: [`${i}`] } : more));
    return trendOf(historyOf(rows, SUBJECT));
  };
  assert.deepEqual(trend(40, 30), { is: "flat", text: "The last 10 trials that passed reached no new coverage." });
  assert.equal(trend(40, 31).is, "rising");
  assert.equal(trend(10, 1).is, "unknown");
  assert.equal(trend(40, 10, { verdict: "failed" }).is, "unknown");
  assert.equal(trend(40, 10, { bugs: ["a marked bug"] }).is, "unknown");
});

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { joinSearches } from "../../../../lib/search/store/shard-results.ts";
import { scratch } from "../../../support/program.ts";

const STORED = join(import.meta.dirname, "../../../batch/released/a2e2bdb7/scenarios/shard-2/search-one-2-of-2.json");

test("the summary of shards names a finding after its bug, including the kind of a custom violation", (t) => {
  const folder = scratch(t);
  const path = join(folder, "search.json");
  const failures = [{ expectation: "own", finding: "", summary: "", file: "a.scenario.ts", bug: "own: stale" }];
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), failures, comparison: undefined }));
  const screen = { write: () => undefined, columns: () => 100, color: false };
  assert.deepEqual(joinSearches([path], screen, folder)[0]?.failures, ["shard 2: own: stale: a.scenario.ts"]);
});

test("the summary of a comparison is inconclusive if no shard has reached a required state", (t) => {
  const folder = scratch(t);
  const path = join(folder, "search.json");
  const lists = { accept: [], entries: [], pairs: [], together: [], doubts: [] };
  const counts = { runs: { old: 1, new: 1, mixed: 0 }, uncompared: 0 };
  const comparison = { against: "old", builds: { old: "a", new: "b" }, ...lists, ...counts, trouble: null };
  const whole = { shard: { index: 1, count: 1 }, sometimes: { "a deep fork": 0 }, comparison };
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), ...whole }));
  const screen = { write: () => undefined, columns: () => 100, color: false };
  assert.equal(joinSearches([path], screen, folder)[0]?.why, "nothing new so far, but no trial reached a deep fork");
});

test("the summary of a plain search names the themes that the budget of its shards left out", (t) => {
  const folder = scratch(t);
  const paths = [1, 2].map((index) => {
    const path = join(folder, `search-${index}.json`);
    const tried = { themes: { blend: 0, bursts: index - 1 }, untried: { themes: ["blend", "bursts"] } };
    const own = { shard: { index, count: 2 }, verdict: "passed", trials: 1, comparison: undefined, ...tried };
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), ...own }));
    return path;
  });
  const screen = { write: () => undefined, columns: () => 100, color: false };
  assert.equal(joinSearches(paths, screen, folder)[0]?.why, "no failure in 2 trials; no trial judged blend");
});

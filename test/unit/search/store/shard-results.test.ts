import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { shardsOutput } from "../../../../lib/cli/search/output.ts";
import { joinSearches } from "../../../../lib/search/store/shard-results.ts";
import { scratch } from "../../../support/program.ts";

const STORED = join(import.meta.dirname, "../../../batch/released/a2e2bdb7/scenarios/shard-2/search-one-2-of-2.json");

test("the summary of shards names a finding after its bug, including the kind of a custom violation", (t) => {
  const folder = scratch(t);
  const path = join(folder, "search.json");
  const failures = [{ expectation: "own", finding: "", summary: "", file: "a.scenario.ts", bug: "own: stale" }];
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), failures, comparison: undefined }));
  assert.deepEqual(joinSearches([path], folder)[0]?.failures, ["shard 2: own: stale: a.scenario.ts"]);
});

test("the summary of a comparison is inconclusive if no shard has reached a required state", (t) => {
  const folder = scratch(t);
  const path = join(folder, "search.json");
  const lists = { accept: [], entries: [], pairs: [], together: [], doubts: [] };
  const counts = { runs: { old: 1, new: 1, mixed: 0 }, uncompared: 0 };
  const comparison = { against: "old", builds: { old: "a", new: "b" }, ...lists, ...counts, trouble: null };
  const whole = { shard: { index: 1, count: 1 }, sometimes: { "a deep fork": 0 }, comparison };
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), ...whole }));
  assert.equal(joinSearches([path], folder)[0]?.why, "nothing new so far, but no trial reached a deep fork");
});

test("the summary of a plain search is inconclusive if the budget of its shards left a theme out", (t) => {
  const folder = scratch(t);
  const paths = [1, 2].map((index) => {
    const path = join(folder, `search-${index}.json`);
    const tried = { themes: { blend: 0, bursts: index - 1 }, untried: { themes: ["blend", "bursts"] } };
    const own = { shard: { index, count: 2 }, verdict: "passed", trials: 1, comparison: undefined, ...tried };
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), ...own }));
    return path;
  });
  const { verdict, why } = joinSearches(paths, folder)[0] ?? {};
  assert.deepEqual([verdict, why], ["inconclusive", "no trial judged blend"]);
});

test("the summary of shards counts a finding that was merged into another finding of the same check", (t) => {
  const folder = scratch(t);
  const path = join(folder, "search.json");
  const joined = { symptoms: ["own"], otherFiles: ["b.scenario.ts"] };
  const failures = [{ expectation: "own", finding: "", summary: "", file: "a.scenario.ts", ...joined }];
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), failures, comparison: undefined }));
  const [search = assert.fail()] = joinSearches([path], folder);
  const text = shardsOutput(search, { write: () => undefined, columns: () => 80, color: false });
  assert.match(text, /also seen in 1 other way/);
});

test("the summary of shards fits one screen, with the verdict first and one entry for each bug", (t) => {
  const folder = scratch(t);
  const bug = (name: string, harm: string, title: string) => {
    const files = { file: `found/${name}.scenario.ts`, page: `found/${name}.md` };
    return { expectation: "keep-up", finding: "", summary: "", bug: name, harm, title, runs: 2, ...files };
  };
  const behind = bug("behind", "lateness", "After a restart, a node stays behind the others");
  const paths = [[behind], [behind, bug("panic", "crash", "A node panics")]].map((failures, i) => {
    const path = join(folder, `search-${i}.json`);
    const own = { shard: { index: i + 1, count: 2 }, verdict: "failed", verdicts: { failed: 2 }, failures };
    const rest = { comparison: undefined, themes: { blend: 0, bursts: 1 } };
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(STORED, "utf8")), ...own, ...rest }));
    return path;
  });
  const [search = assert.fail()] = joinSearches(paths, folder);
  const text = shardsOutput(search, { write: () => undefined, columns: () => 60, color: false });
  assert.deepEqual(text.trim().split("\n"), [
    "FAILED  2 findings in 2 shards",
    "",
    "  1  A node panics",
    "     seen in 2 runs                           found/panic.md",
    "  2  After a restart, a node stays behind the others",
    "     seen in 4 runs                          found/behind.md",
    "",
    "Explored one in 2 shards",
    "  trials       4 failed",
    "  not tested   blend",
  ]);
});

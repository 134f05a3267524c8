/** Later searches must use the files that the searches of build a2e2bdb7 stored, and must not change them. */
import assert from "node:assert/strict";
import { cpSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { SearchResult } from "../../../lib/cli/search/against.ts";
import { EXECUTABLE, nomosRun, scratch } from "../../support/program.ts";

const STORED = join(import.meta.dirname, "a2e2bdb7/scenarios");

/**
 * Runs a search of one trial in a copy of the stored files.
 * @param kept a file that the search must leave as it is
 */
async function explored(t: TestContext, kept: string, words: string): Promise<SearchResult> {
  const cwd = scratch(t);
  cpSync(STORED, cwd, { recursive: true });
  symlinkSync(EXECUTABLE, join(cwd, "nomos-run"));
  const flags = ["--trials", "1", "--seed", "2", "--jobs", "1", "--shrink-budget", "0s", "--json"];
  const { stdout, stderr } = await nomosRun(t, ["explore", ...words.split(" "), ...flags], { cwd });
  assert.ok(stdout, stderr);
  assert.equal(readFileSync(join(cwd, kept), "utf8"), readFileSync(join(STORED, kept), "utf8"));
  return JSON.parse(stdout);
}

test("a search resumes from the coverage and trials that an earlier release stored", async (t) => {
  const { earlier, guidance } = await explored(t, "nomos-findings/corpus.json", "--backend sim");
  assert.deepEqual([earlier.trials, guidance.kept >= 4], [4, true]);
});

test("a search reruns an unexplained anomaly that an earlier release stored", async (t) => {
  const words = "one.scenario.ts --node-bin ./noisy.node --to with-lead --shard 2/2";
  const { repeats, leads } = await explored(t, "with-lead/leads.json", words);
  assert.deepEqual([repeats, leads[0]?.file], [1, "with-lead/leads/trial-1-e561fe85.ts"]);
});

test("a comparison of builds runs an earlier release's findings first, and doesn't save them again", async (t) => {
  const words = "one.scenario.ts --node-bin ./mine.node --against ./old.node --to compared --shard 2/2";
  const { failures, comparison } = await explored(t, "compared/old-builds.json", words);
  assert.deepEqual(
    failures.map(({ isNew }) => isNew),
    [false, false],
  );
  assert.deepEqual(
    comparison?.entries.flatMap(({ state, name }) => (state === "new" ? name : [])),
    ["finding panic in wallet/src/notes.rs: attempt to add with overflow"],
  );
});

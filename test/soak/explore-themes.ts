/** A search without a file must find nothing in healthy embedded nodes. `scripts/soak explore-themes` runs this. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ExploreResult } from "../../lib/search/explore/results.ts";
import { nomosRun, scratch } from "../support/program.ts";
import { childSeconds } from "../support/search.ts";

const TRIALS = Number(process.env["NOMOS_RUN_TEST_TRIALS"] ?? 5_000);
const MOST_INCONCLUSIVE = 0.02;

test(`${TRIALS} search trials of healthy nodes report nothing, and few are inconclusive`, async (t) => {
  const flags = ["--seed", "soak", "--trials", String(TRIALS), "--shrink-budget", "0s", "--json"];
  const { stdout } = await nomosRun(t, ["explore", ...flags], { cwd: scratch(t) });
  const { trials, verdicts, failures, reasons } = JSON.parse(stdout) as ExploreResult;
  t.diagnostic(
    `${JSON.stringify(verdicts)}, with ${(childSeconds() / trials).toFixed(2)} s of CPU time for each trial`,
  );
  assert.deepEqual([trials, failures, verdicts["error"] ?? 0], [TRIALS, [], 0]);
  assert.ok((verdicts["inconclusive"] ?? 0) <= MOST_INCONCLUSIVE * TRIALS, JSON.stringify(reasons));
});

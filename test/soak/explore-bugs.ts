/** `explore` must find each planted bug from its default bounds. The limits are processor time, so load doesn't matter. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ExploreResult } from "../../lib/search/explore/results.ts";
import { nomosRun, scratch } from "../support/program.ts";
import { childSeconds, writeBuggy } from "../support/search.ts";

const CORES = 2;
const BUGS = [
  ["ban-peers-after-pause", 1, /bans all its peers/],
  ["skip-storing-download", 2, /^no-unexpected-exit/],
  ["leak-import-workers", 10, /; 0 left/],
] as const;

for (const [kind, minutes, trace] of BUGS) {
  test(`explore finds ${kind} within ${minutes} min on two cores, with 4 of 5 seeds`, async (t) => {
    let found = 0;
    for (const seed of ["1", "2", "3", "4", "5"]) {
      const cwd = scratch(t);
      const flags = [
        "--seed",
        seed,
        "--trials",
        String(500 * minutes),
        "--jobs",
        String(CORES),
        "--shrink-budget",
        "0s",
      ];
      const before = childSeconds();
      const { stdout } = await nomosRun(
        t,
        ["explore", writeBuggy(cwd, { kind }, 5), "--until-failure", "--json", ...flags],
        { cwd },
      );
      const seconds = Math.round(childSeconds() - before);
      const [failure] = (JSON.parse(stdout) as ExploreResult).failures;
      const logs = await nomosRun(t, ["logs", "latest"], { cwd });
      t.diagnostic(`seed ${seed}: ${failure?.expectation} in trial ${failure?.trial}, after ${seconds} s of CPU time`);
      if (trace.test(`${failure?.expectation}\n${logs.stdout}`) && seconds <= 60 * minutes * CORES) found++;
    }
    assert.ok(found >= 4, `found with ${found} seeds`);
  });
}

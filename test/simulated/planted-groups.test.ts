/**
 * Each case of the selftest plants one bug, so a search should make one finding of it. The data file lists the findings
 * of each case, each with the names of its other symptoms. Users store these names, so a change must be intended:
 * `NOMOS_RUN_TEST_RECORD=1 node --test test/simulated/planted-groups.test.ts` writes the file again.
 */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { SELFTEST_CASES, selftestPlan } from "../../lib/cli/selftest/cases.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { bugOf } from "../../lib/search/triage/identity.ts";
import { bundlesOf } from "../../lib/search/triage/symptoms.ts";
import { tracedFailures } from "../../lib/search/workers/remains.ts";
import { SLOW, THOROUGH } from "../support/marks.ts";
import { scratch } from "../support/program.ts";
import { simulate } from "../support/simulate.ts";

const RECORD = join(import.meta.dirname, "planted-groups.json");
const recorded = JSON.parse(readFileSync(RECORD, "utf8")) as Record<string, Record<string, string[]>>;
const planted = SELFTEST_CASES.filter(({ caught }) => caught);

for (const one of planted) {
  // A case with a single failure has nothing to group, so it only checks a name.
  const mark = Object.entries(recorded[one.name] ?? {}).flat(2).length === 1 ? THOROUGH : SLOW;
  test(`the planted bug ${one.name} gets its recorded findings`, mark, async (t) => {
    const folder = scratch(t);
    const run = await simulate(selftestPlan(one), { seed: "1", folder });
    const bundles = bundlesOf(tracedFailures({ ...run, folder }, referenceKind));
    const findings = Object.fromEntries(bundles.map(({ main, symptoms }) => [bugOf(main), symptoms.map(bugOf)]));
    if (!process.env["NOMOS_RUN_TEST_RECORD"]) return assert.deepEqual(findings, recorded[one.name]);
    recorded[one.name] = findings;
    writeFileSync(RECORD, `${JSON.stringify(recorded, null, 2)}\n`);
  });
}

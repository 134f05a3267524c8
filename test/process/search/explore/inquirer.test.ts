import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import { Findings } from "../../../../lib/search/explore/findings.ts";
import { Inquirer } from "../../../../lib/search/explore/inquirer.ts";
import { coverageOf } from "../../../../lib/search/generate/coverage.ts";
import type { Role } from "../../../../lib/search/triage/identity.ts";
import type { Lead } from "../../../../lib/search/triage/lead.ts";
import { caused } from "../../../support/failures.ts";
import { scriptedQueue } from "../../../support/scripted-queue.ts";
import { openSearch } from "../../../support/search-session.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();
const lead: Lead = { id: "ledger: wallet-behind", expectation: "ledger", kind: "repair", text: "", count: 1 };

/** Investigates an anomaly with reruns that fail one check. No earlier run has failed that check. */
async function concluded(t: TestContext, expectation: string, role: Role, leads: readonly Lead[]) {
  const opened = await openSearch(t, written);
  const { document } = written;
  const { plan, customs } = opened.setting.planner.resolve(document);
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), refused: [], falseAlarm: 0 };
  const run = { document, coverage, naturalConflict: 0, build: "", folder: null };
  const failures = [{ expectation, finding: "", summary: "", ...caused({ bug: expectation, role }) }];
  const { queue } = scriptedQueue(() => ({ verdict: "failed", why: "", failures, leads, run }));
  const findings = new Findings(opened);
  queue.listeners.push(({ trial }) => findings.add(trial, 1));
  const inquirer = new Inquirer(opened, findings, queue, () => false);
  const conclusion = await inquirer.inquire({ lead, document, hasHarm: false, trial: 1 }, [], () => true);
  return conclusion?.bug ?? conclusion?.state;
}

test("a search attributes an anomaly to a new finding of the same check, or to a finding whose symptom recurs together with the anomaly", async (t) => {
  assert.equal(await concluded(t, "ledger", "proof", []), "ledger");
  assert.equal(await concluded(t, "keep-up", "symptom", [lead]), "keep-up");
});

test("an anomaly stays unexplained if its rerun happens to violate an unrelated rule", async (t) => {
  assert.equal(await concluded(t, "chain-rules", "proof", [lead]), "open");
});

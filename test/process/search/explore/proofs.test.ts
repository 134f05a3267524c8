/** Tests whether the commands that a search prints for reproducing a failure ask for real proofs or for dev proofs. */
import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import { Findings } from "../../../../lib/search/explore/findings.ts";
import { Leads } from "../../../../lib/search/explore/leads.ts";
import { coverageOf } from "../../../../lib/search/generate/coverage.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { caused } from "../../../support/failures.ts";
import { scriptedQueue } from "../../../support/scripted-queue.ts";
import { openSearch } from "../../../support/search-session.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();

async function searchWith(t: TestContext, proofs: "real" | "dev") {
  const opened = await openSearch(t, written, false, "dev");
  const { plan, customs } = opened.setting.planner.resolve(written.document);
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), refused: [], falseAlarm: 0 };
  const document = { ...written.document, ...(proofs === "real" && { proofs }) };
  const run = { document, coverage, naturalConflict: 0, build: "", folder: null };
  const passed: Trial = { verdict: "passed", why: "", failures: [], run };
  return { opened, findings: new Findings(opened), passed };
}

for (const proofs of ["real", "dev"] as const) {
  const flag = new RegExp(` --proofs ${proofs}$`);

  test(`the command that reproduces a saved finding uses ${proofs} proofs if its trial did`, async (t) => {
    const { opened, findings, passed } = await searchWith(t, proofs);
    const failures = [{ expectation: "keep-up", finding: "", summary: "", ...caused({ bug: "late" }) }] as const;
    const trial: Trial = { ...passed, verdict: "failed", failures };
    mkdirSync(opened.saved);
    findings.addSaved([{ path: join(opened.saved, "late.scenario.ts"), trial, bugs: ["late"], known: [] }]);
    assert.match(findings.named("late")?.file.command ?? "", flag);
  });

  test(`the command that reproduces an anomaly uses ${proofs} proofs if its trial did`, async (t) => {
    const { opened, findings, passed } = await searchWith(t, proofs);
    const leads = new Leads(opened, findings, scriptedQueue(() => passed).queue, () => false);
    leads.add(
      { ...passed, leads: [{ id: "ledger: behind", expectation: "ledger", kind: "repair", text: "", count: 1 }] },
      1,
    );
    assert.match(leads.results[0]?.command ?? "", flag);
  });
}

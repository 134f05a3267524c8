import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import * as v from "valibot";
import { builtIn } from "../../../lib/cli/registry.ts";
import { Secrets } from "../../../lib/core/secrets.ts";
import { settingsIn } from "../../../lib/core/written-secrets.ts";
import { PlanSchema } from "../../../lib/model/plan.ts";
import { withLaterOptions } from "../../../lib/plan/later-options.ts";
import { recheck } from "../../../lib/runner/record/recheck.ts";
import { RunReportSchema } from "../../../lib/runner/record/run-report.ts";
import { readRecordedRun } from "../../../lib/suites/recorded/recorded-run.ts";

test("a run is read and judged as before, even if each of its own words is somebody's secret", () => {
  const { registry } = builtIn();
  const { lock, events, report } = readRecordedRun(
    join(import.meta.dirname, "../../batch/released/5ceec8b/local-chaos"),
  );
  const run = { plan: withLaterOptions(lock.plan, registry), events, report };
  const words = new Set(
    settingsIn(run).flatMap((setting) => setting.filter((one) => /^[a-z][A-Za-z.-]{0,23}$/.test(one))),
  );
  const secrets = new Secrets(
    Object.fromEntries([...words, "1", "true", "2000"].map((word, i) => [`W${i}_TOKEN`, word])),
  );
  const hidden = secrets.hide(run);
  assert.match(hidden.report.why, /\[secret:/);
  v.parse(PlanSchema, hidden.plan);
  v.parse(RunReportSchema, hidden.report);
  const outcomesOf = (stored: typeof run) =>
    recheck({ ...stored, registry, customs: { workloads: new Map(), expectations: new Map() } }).expectations.map(
      ({ expectation, outcome, figures }) => ({ expectation, outcome, figures }),
    );
  assert.deepEqual(outcomesOf(hidden), outcomesOf(run));
});

test("the search for secrets reads a megabyte of half-finished settings within seconds", () => {
  const text = ["a=", "--a ", "a-", "x://a/", '"a": ']
    .map((piece) => piece.repeat(Math.floor(200_000 / piece.length)))
    .join("");
  const before = process.cpuUsage();
  assert.ok(new Secrets({}).withData({ text }).withCode([text]).isEmpty);
  assert.ok(process.cpuUsage(before).user < 5_000_000);
});

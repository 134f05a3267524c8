import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import type { CliContext } from "../../../lib/cli/context.ts";
import { verdictExit } from "../../../lib/cli/exit-codes.ts";
import type { Output } from "../../../lib/cli/output.ts";
import { forgetReports, openReporting } from "../../../lib/cli/running/reporting.ts";
import { type Random, randomStream } from "../../../lib/core/random.ts";
import { VERDICTS_WORST_FIRST, type Verdict } from "../../../lib/model/verdict.ts";
import { commandResult, countRuns } from "../../../lib/report/command-result.ts";
import { compareRuns, type Sample } from "../../../lib/report/comparison.ts";
import { REPORTERS } from "../../../lib/report/create.ts";
import { summaryHtml } from "../../../lib/report/suite/summary-page.ts";
import { highlightsOf, resultText } from "../../../lib/report/summary.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { header, paper, report, story } from "../report/fixture.ts";

function contextIn(folder: string, env: CliContext["env"] = {}): CliContext {
  const output: Output = {
    ...paper(),
    writeNow: () => undefined,
    isTerminal: false,
    closed: new AbortController().signal,
    lost: null,
    drained: async () => undefined,
  };
  const never = () => () => undefined;
  return { output, errors: output, env, folder, onUncaught: never, onExit: never };
}

function runWith(verdict: Verdict): RunReport {
  const isBroken = verdict === "error" || verdict === "interrupted";
  const expectations = isBroken ? [] : report.expectations.slice(0, 1).map((one) => ({ ...one, outcome: verdict }));
  return { ...report, verdict, why: "so it went", expectations, errors: verdict === "error" ? report.errors : [] };
}

function sample(runId: string, value: number): Sample {
  const metric = { id: "p50", name: "p50 latency", unit: "ms", better: "lower", text: "", value } as const;
  return { runId, plan: header.plan, verdict: "passed", figures: [metric] };
}

/** Generates random results of a command, and records the verdict that each part should get. */
function drawWork(random: Random) {
  const rarely = () => random.float() < 0.15;
  const verdicts = (least: number, most: number) =>
    Array.from({ length: random.int(least, most) }, () => (rarely() ? random.pick(VERDICTS_WORST_FIRST) : "passed"));
  const [runs, searched, isLost, isAbsent] = [verdicts(1, 4), verdicts(0, 2), rarely(), rarely()];
  const baseline = random.pick([null, null, "passed", "passed", "failed", "inconclusive"] as const);
  const now = sample("now", baseline === "failed" ? 200 : 100);
  return {
    runs,
    deserved: [...runs, ...searched, baseline ?? "passed", isLost || isAbsent ? "error" : "passed"],
    work: {
      unfinished: isLost ? [{ title: "lost", runs: 2 }] : [],
      absent: isAbsent ? ["shard 2/2"] : [],
      comparisons: baseline
        ? compareRuns([sample("old", 100)], [now], baseline === "inconclusive" ? {} : { p50: 10 })
        : [],
      searches: searched.map((verdict, i) => ({ name: `s${i}`, verdict, why: "so it went", failures: [] })),
      leftOut: rarely() ? [{ path: "old.zip", why: "it is an archive" }] : [],
    },
  };
}

const EXIT_CODES = { failed: 1, error: 3, inconclusive: 2, interrupted: 130, passed: 0 } as const;

test(
  "for any mix of verdicts, regressions, lost jobs and missing shards, all outputs agree with the exit code",
  SLOW,
  (t) => {
    const folder = scratch(t);
    const random = randomStream("one result");
    const requests = (["junit", "github", "json"] as const).map((name) => ({ name, file: join(folder, name) }));
    const read = (name: string) => readFileSync(join(folder, name), "utf8");
    const seen = new Set<string>();
    for (let round = 0; round < 200; round++) {
      const { runs, deserved, work } = drawWork(random);
      const what = `round ${round}: ${JSON.stringify({ runs, ...work })}`;
      const [verdict = "passed"] = Object.keys(EXIT_CODES).filter((one) => deserved.includes(one)) as Verdict[];
      seen.add(verdict);
      writeFileSync(join(folder, "job.md"), "");
      const reporting = openReporting(requests, contextIn(folder, { GITHUB_STEP_SUMMARY: join(folder, "job.md") }));
      const ended = runs.map(runWith).map((run) => {
        const reporter = reporting.open(header);
        for (const event of story.slice(0, 1)) reporter.event(event);
        reporter.end(run);
        return { ...run, folder, fields: [], command: "", ...highlightsOf(run) };
      });
      const result = commandResult({ ...work, ended, planned: ended.length + countRuns(work.unfinished) });
      reporting.finish(result);
      reporting.close();

      assert.equal(verdictExit(result.verdict, null), EXIT_CODES[verdict], what);
      const searches = work.searches.map((search) => `\n${search.verdict.toUpperCase()}  ${search.why}\n`);
      const terminal = resultText(result, paper(), { lists: true, searches });
      const lastJson = JSON.parse(read("json").trimEnd().split("\n").at(-1) ?? "");
      const isGreen = {
        terminal: /^(\d+ passed|NO REGRESSION .*|PASSED .*)$/.test(terminal.trimEnd().split("\n").at(-1) ?? ""),
        page: summaryHtml(result, folder).includes('<h1><strong class="state passed">'),
        junit: !/<(failure|error) /.test(read("junit")),
        annotations: !/^::(error|warning) /m.test(read("github")),
        jobSummary: !/^### (?!.* against the baseline$|.*: passed$|Left out$)/m.test(read("job.md")),
        json: lastJson.verdict === "passed",
      };
      for (const [output, green] of Object.entries(isGreen))
        assert.equal(green, verdict === "passed", `${output} in ${what}`);
      assert.equal(read("junit").includes("<failure "), verdict === "failed", what);
      assert.equal(
        lastJson.verdict ?? lastJson.type,
        work.unfinished.length > 0 && lastJson.runs === 2 ? "unfinished" : verdict,
        what,
      );
      if (verdict === "failed" || verdict === "error") assert.match(read("github"), /^::error /m, what);
      for (const { path } of work.leftOut) {
        for (const text of [terminal, summaryHtml(result, folder), read("junit"), read("github")])
          assert.ok(text.includes(path), what);
      }
    }
    assert.equal(seen.size, VERDICTS_WORST_FIRST.length);
  },
);

test("a report file overwrites only an earlier report of the same format", (t) => {
  const folder = scratch(t);
  const write = (name: (typeof REPORTERS)[number], file: string, seed: string) => {
    const reporting = openReporting([{ name, file }], contextIn(folder));
    const reporter = reporting.open(header);
    for (const event of story.slice(0, 1)) reporter.event(event);
    reporter.end({ ...runWith("interrupted"), name: seed, seed });
    reporting.progress([]);
    reporting.close();
    return readFileSync(file, "utf8");
  };
  const own = join(folder, "notes.txt");
  writeFileSync(own, '<?xml version="1.0"?>\n<testsuites name="vitest" tests="1"/>\n');
  for (const name of REPORTERS) {
    const file = join(folder, name);
    write(name, file, "first-seed");
    const second = write(name, file, "second-seed");
    assert.ok(!second.includes("first-seed"), name);
    if (name !== "junit") assert.throws(() => write("junit", file, "third-seed"), /the file already exists/);
    assert.throws(() => write(name, own, "third-seed"), /the file already exists/);
    forgetReports([file, own].map((path) => ({ name, file: path })));
    assert.equal(readFileSync(file, "utf8"), "");
  }
  assert.match(readFileSync(own, "utf8"), /vitest/);

  mkdirSync(join(folder, "run"));
  const evidence = join(folder, "run", "events.ndjson");
  write("json", evidence, "first-seed");
  writeFileSync(join(folder, "run", "plan.lock.json"), "{}");
  assert.throws(() => write("json", evidence, "second-seed"), /the file already exists/);
  const twice = (["json", "junit"] as const).map((name) => ({ name, file: join(folder, "both") }));
  assert.throws(() => openReporting(twice, contextIn(folder)), /another reporter has the same file/);
});

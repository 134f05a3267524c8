/**
 * Measures the page of a long search: its size, and the CPU time to write and to draw it. Prints one JSON object, and
 * exits with 1 if the page has 10 MB or takes two seconds to draw. It needs Chromium.
 *
 * Hours of trials would measure nothing more, so the rows of the table are drawn at random. All else is the result of a
 * real search of one trial. Each theme meets each fault, and every trial that passes reaches new coverage.
 *
 * usage: node bench/search-page.ts [--trials 10000] [--findings 30] [--to PAGE.html]
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { chromium } from "playwright-core";
import { randomStream } from "../lib/core/random.ts";
import type { ExploreResult } from "../lib/search/explore/results.ts";
import { historyOf } from "../lib/search/page/history.ts";
import { searchHtml } from "../lib/search/page/page.ts";
import type { Row } from "../lib/search/runs/entries.ts";
import { asJoined } from "../lib/search/store/shard-results.ts";
import { drawingMs } from "../test/needs/browser/drawing-time.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const LIMITS = { bytes: 10e6, drawMs: 2_000 };
const SECONDS = 8 * 3_600;

const { values } = parseArgs({
  options: {
    trials: { type: "string", default: "10000" },
    findings: { type: "string", default: "30" },
    to: { type: "string" },
  },
});
const trials = Number(values.trials);
const random = randomStream("1", "search page");
const bugs = Array.from({ length: Number(values.findings) }, (_, i) => `panic in chain/src/file-${i}.rs`);

function rowOf({ themes, faults }: ExploreResult, trial: number): Row {
  const isFailed = bugs.length > 0 && random.float() < 0.2;
  return {
    ...{ type: "run", search: "", subject: "", scenario: "", program: "", settings: "", seen: [] },
    ...{ purpose: "trial", trial, side: "new", clock: "fast", seconds: 60 },
    atSeconds: (SECONDS * trial) / trials,
    verdict: isFailed ? "failed" : "passed",
    themes: random.shuffle(Object.keys(themes)).slice(0, 3),
    faults: random.shuffle(Object.keys(faults)).slice(0, 4),
    bugs: isFailed ? [random.pick(bugs)] : [],
    signals: isFailed ? [] : [`line ${trial}`],
  };
}

const cwd = mkdtempSync(join(tmpdir(), "nomos-run-search-page-"));
const browser = await chromium.launch({ executablePath: "/usr/bin/chromium" });
try {
  const args = ["explore", "--trials", "1", "--seed", "1", "--json"];
  const result = JSON.parse(execFileSync(EXECUTABLE, args, { cwd, encoding: "utf8" })) as ExploreResult;
  const rows = Array.from({ length: trials }, (_, i) => rowOf(result, i + 1));
  const failures = bugs.map((bug) => ({
    ...{ expectation: "log-errors", finding: bug, bug, summary: bug, file: "bug.scenario.ts", harm: "crash" },
    steps: ["start 3 validators", "at 5s, restart validator-1"],
    seconds: rows.find((row) => row.bugs.includes(bug))?.atSeconds,
  }));

  const before = process.cpuUsage();
  const history = historyOf(rows, {
    nodes: "embedded nodes on sim",
    isEmbedded: true,
    startedAt: new Date().toISOString(),
  });
  const record = { ...result, trials, seconds: SECONDS, failures, history };
  const page = searchHtml(asJoined(record, cwd), { linkTo: () => undefined });
  const { user, system } = process.cpuUsage(before);

  const path = resolve(values.to ?? join(cwd, "page.html"));
  writeFileSync(path, page);
  const metrics = {
    trials,
    bytes: Buffer.byteLength(page),
    recordBytes: JSON.stringify(record).length,
    writeMs: Math.round((user + system) / 1_000),
    drawMs: Math.round(await drawingMs(browser, pathToFileURL(path).href)),
  };
  console.log(JSON.stringify(metrics));
  process.exitCode = metrics.bytes < LIMITS.bytes && metrics.drawMs < LIMITS.drawMs ? 0 : 1;
} finally {
  await browser.close();
  rmSync(cwd, { recursive: true, force: true });
}

import assert from "node:assert/strict";
import test from "node:test";
import { setImmediate } from "node:timers/promises";
import type { Clock } from "../../../lib/core/clock.ts";
import type { Verdict } from "../../../lib/model/verdict.ts";
import { serveMetrics } from "../../../lib/report/metrics-server.ts";
import type { RunHeader } from "../../../lib/report/reporter.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";

/** Serves a run's metrics, on a clock that only the test moves. */
async function served(host = "127.0.0.1") {
  const time = { ms: 0 };
  const clock: Clock = { now: () => time.ms, sleep: () => setImmediate() };
  const notes: string[] = [];
  const server = await serveMetrics(host, 0, clock, (text) => notes.push(text));
  const reporter = server.open({ runId: "r", plan: { name: "smoke" } } as RunHeader);
  const scrape = async (at: number) => {
    time.ms = at;
    return await (await fetch(server.url)).text();
  };
  const end = (at: number, verdict: Verdict = "passed") => {
    time.ms = at;
    reporter.end({ verdict } as RunReport);
    return server.close();
  };
  return { time, notes, scrape, end, url: server.url };
}

test("the metrics server stays up until a scraper has seen the verdict", async () => {
  const { notes, scrape, end } = await served();
  await scrape(0);
  assert.match(await scrape(5_000), /^nomos_run_verdicts_total\{verdict="passed"\} 0$/m);
  const closed = end(6_000);
  assert.match(await scrape(10_000), /^nomos_run_verdicts_total\{verdict="passed"\} 1$/m);
  await closed;
  assert.deepEqual(notes, ["waiting up to 7s for a scrape of the verdict"]);
  await assert.rejects(scrape(11_000));
});

test("the metrics server closes when the next scrape is overdue", async () => {
  const { time, notes, scrape, end } = await served();
  await scrape(0);
  const closed = end(1_000);
  time.ms = 18_000;
  await closed;
  assert.deepEqual(notes, ["waiting up to 17s for a scrape of the verdict"]);
});

test("the metrics server closes at once without a scraper, and after an interrupt", async () => {
  for (const [scrapes, at, verdict] of [
    [[], 1_000, "passed"],
    [[0, 1_000], 60_000, "failed"],
    [[0], 1_000, "interrupted"],
  ] as const) {
    const { notes, scrape, end } = await served();
    for (const each of scrapes) await scrape(each);
    await end(at, verdict);
    assert.deepEqual(notes, []);
  }
});

import assert from "node:assert/strict";
import test from "node:test";
import { agreement } from "../../../lib/expectations/agreement.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { createThresholds } from "../../../lib/expectations/thresholds.ts";
import { aggregate } from "../../../lib/model/evidence/folds/samples.ts";
import type { PlannedComponent } from "../../../lib/model/plan.ts";
import { renderExposition } from "../../../lib/model/telemetry/exposition.ts";
import { parseExposition, parseSelector } from "../../../lib/model/telemetry/parse-exposition.ts";
import { METRIC_NAMES } from "../../../lib/nodes/embedded/kind.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { componentOf, optionsOf, planOf, Recording } from "../../support/recording.ts";
import { simulate } from "../../support/simulate.ts";

const plan = planOf({ validators: 2, executors: 0 }, { expectations: [componentOf("agreement")] });
const thresholds = createThresholds(BUILT_IN_EXPECTATIONS);
const componentFor = (
  ...limits: readonly { subject: string; op: string; limit?: number; limitMs?: number }[]
): PlannedComponent => componentOf("thresholds", { limits });

function judge(subject: string, op: string, limit: number, silent: readonly string[] = []) {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (const [t, pending] of [
    [5_000, 3],
    [6_000, 9],
    [7_000, 1],
  ] as const) {
    for (const node of ["validator-0", "validator-1"]) {
      const value = node === "validator-1" ? pending : 0;
      if (!silent.includes(node)) recording.at(t, "node.metrics", { node, values: { pending: value } });
    }
  }
  for (let height = 4; height <= 30; height++)
    recording.block(height, { parent: height === 4 ? "b1" : `b${height - 1}` });
  const recorded = recording.closed(30, 30).evidence();
  const evidence = {
    ...recorded,
    judgementOf: (name: string) => (name === "agreement" ? agreement.judge(recorded, optionsOf(agreement)) : undefined),
  };
  return thresholds.judge(evidence, optionsOf(thresholds, componentFor({ subject, op, limit }).options));
}

test("node metrics are parsed together with their labels", () => {
  const text = renderExposition([
    { name: "a_total", type: "counter", help: "of all\nkinds", samples: [{ value: 3 }] },
    {
      name: "b",
      type: "gauge",
      samples: [{ labels: { path: 'x"y\\,z\n', status: "200" }, value: 1.5 }, { value: Number.POSITIVE_INFINITY }],
    },
  ]);
  assert.deepEqual(parseExposition(`${text}c 7 1395066363000\nno sample at all here\n`), [
    { name: "a_total", labels: {}, value: 3 },
    { name: "b", labels: { path: 'x"y\\,z\n', status: "200" }, value: 1.5 },
    { name: "b", labels: {}, value: Number.POSITIVE_INFINITY },
    { name: "c", labels: {}, value: 7 },
  ]);
  assert.deepEqual(parseSelector('b{status="200"}'), { name: "b", labels: { status: "200" }, value: 0 });
});

test("a violated threshold on a node metric names the node", () => {
  const failed = judge("max(pending)", "<", 9);
  assert.equal(failed.outcome, "failed");
  assert.equal(failed.summary, "max(pending) < 9: it was 9 on validator-1");
  assert.equal(judge("last(pending)", "<=", 1).outcome, "passed");
  assert.equal(judge("min(pending)", ">=", 1).summary, "min(pending) >= 1: it was 0 on validator-0");
});

test("a limit that a gauge can break between two samples doesn't pass", () => {
  const peak = judge("max(pending)", "<=", 1_000);
  assert.equal(peak.outcome, "inconclusive");
  assert.match(peak.summary, /but may have been higher, .*; a threshold on a percentile of the samples would decide$/);
  assert.equal(judge("min(pending) on validator-1", ">=", 1).outcome, "inconclusive");
  assert.equal(judge("max(pending) on validator-1", ">=", 9).outcome, "passed");
});

test("the thresholds check is inconclusive when a node lacks a metric", () => {
  const judgement = judge("max(pending)", "<=", 9, ["validator-0"]);
  assert.equal(judgement.outcome, "inconclusive");
  assert.match(judgement.summary, /validator-0 did not report it/);
});

test("a threshold can limit a metric of another check, and a misspelt metric name gets a list of the valid names", () => {
  assert.equal(judge("agreement.highestFinal", ">=", 20).outcome, "passed");
  assert.equal(judge("agreement.highestFinal", ">", 20).summary, "agreement.highestFinal > 20: it was 20");
  const unknown = judge("agreement.highest", ">", 1);
  assert.equal(unknown.outcome, "inconclusive");
  assert.match(unknown.summary, /the known figures are naturalConflict, nodes, highestFinal/);
});

test("the thresholds check refuses a limit on a metric of a check that isn't in the plan", () => {
  const component = componentFor({ subject: "transaction-inclusion.inclusionP99Ms", op: "<", limitMs: 1 });
  assert.match(
    thresholds.planning?.object?.(optionsOf(thresholds, component.options), plan, {} as never)[0]?.message ?? "",
    /< 1ms can't be checked: the plan has no expectation/,
  );
});

test("threshold functions aggregate samples, and handle counters that reset on restart", () => {
  const hundred = Array.from({ length: 100 }, (_, i) => 100 - i);
  assert.deepEqual(
    ["p50", "p90", "p95", "p99", "min", "max", "mean", "sum", "count", "last"].map((over) => aggregate(over, hundred)),
    [50, 90, 95, 99, 1, 100, 50.5, 5_050, 100, 1],
  );
  assert.equal(aggregate("p99", [7]), 7);
  assert.equal(aggregate("increase", [3, 5, 5, 2, 4]), 6);
  assert.deepEqual(
    ["increase", "max", "p50"].map((over) => aggregate(over, [])),
    [null, null, null],
  );
  assert.deepEqual(
    ["count", "sum"].map((over) => aggregate(over, [])),
    [0, 0],
  );
});

/** A scenario with custom metrics: a duration, and a failure count that is never recorded. */
function looking(...limits: readonly string[]) {
  const written = scenario("looking")
    .topologyWith((t) => t.networkStar().validators(3))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(2))
    .withWorkload({
      name: "looks",
      metrics: ["lookMs", "failures"],
      async start(ctx) {
        for (let n = 1; !ctx.signal.aborted; n++) {
          ctx.metric("lookMs", n % 10 === 0 ? 300 : 10);
          await ctx.clock.sleep(100, ctx.signal);
        }
      },
    })
    .withExpectation({
      name: "own",
      judge: ({ events }) => ({
        outcome: "passed",
        summary: "it has figures",
        figures: { events: events.length, word: "none" },
        limits: {},
        findings: [],
      }),
    })
    .withRunDuration("40s");
  for (const limit of limits) written.expectThreshold(limit);
  return written.build();
}

async function outcomeOf(...limits: readonly string[]) {
  const { report } = await simulate(looking(...limits), { seed: "limits", profile: "fast" });
  const judged = report.expectations.find(({ kind }) => kind === "thresholds");
  return { outcome: judged?.outcome, summary: judged?.summary, figures: judged?.figures, limits: judged?.limits };
}

test("thresholds work in a full run on metrics of checks, on percentiles, on node metrics and on custom metrics", async () => {
  const judged = await outcomeOf(
    "transaction-inclusion.inclusionP90Ms < 30s",
    "last(consensus_tip_height) > 10",
    "increase(consensus_blocks_refused_total) == 0",
    'last(http_responses_total{status="500"}) == 0',
    "p50(looks.lookMs) < 1s",
    "count(looks.failures) == 0",
    "own.events > 100",
  );
  assert.equal(judged.outcome, "passed", judged.summary);
  assert.equal(judged.limits?.["transaction-inclusion.inclusionP90Ms <"], 3_750, "scaled with the slots");
  assert.equal(judged.figures?.["p50(looks.lookMs)"], 10);
});

test("a threshold on a label that the metric lacks doesn't pass", async () => {
  assert.equal((await outcomeOf('last(http_responses_total{code="200"}) == 0')).outcome, "inconclusive");
});

test("the thresholds check reports every violated limit, and names the node for node metrics", async () => {
  const judged = await outcomeOf("p99(looks.lookMs) <= 100ms", "last(consensus_tip_height) < 5", "own.events > 100");
  assert.equal(judged.outcome, "failed");
  assert.match(judged.summary ?? "", /^p99\(looks\.lookMs\) <= 100ms: it was 300ms; last\(.*\d+ on validator-0, /);
});

test("the thresholds check is inconclusive when the run recorded no value for a threshold", async () => {
  const judged = await outcomeOf(
    "max(looks.failures) < 1",
    "own.word == 1",
    "own.evens > 1",
    "max(resources.residentMiB) < 9",
  );
  assert.equal(judged.outcome, "inconclusive");
  assert.equal(
    judged.summary,
    [
      "max(looks.failures) < 1: looks recorded no samples",
      "own.word == 1: the figure is none",
      "own.evens > 1: the known figures are events, word",
      "max(resources.residentMiB) < 9: the backend doesn't report the nodes' resource use",
    ].join("; "),
  );
});

test("recording an undeclared metric or a non-finite value is an error", async () => {
  const recording = (name: string, value: number, metrics?: string[]) =>
    scenario("undeclared")
      .topologyWith((t) => t.networkStar().validators(1))
      .withWorkload({ name: "looks", ...(metrics && { metrics }), start: async (ctx) => ctx.metric(name, value) })
      .withRunDuration("10s")
      .build();
  const why = async (name: string, value: number, metrics?: string[]) =>
    (await simulate(recording(name, value, metrics), { seed: "7", profile: "fast" })).report.why;
  assert.match(
    await why("lokMs", 1, ["lookMs"]),
    /ctx\.metric\("lokMs"\): looks declares no such metric. Did you mean lookMs\?/,
  );
  assert.match(await why("lookMs", 1), /looks declares no metrics; add metrics: \["lookMs"\]/);
  assert.match(
    await why("lookMs", Number.NaN, ["lookMs"]),
    /ctx\.metric\("lookMs", NaN\): a sample must be a finite number/,
  );
});

test("the list of known metrics matches those of a running node", async () => {
  const shown = new Set<string>();
  const written = scenario("shown")
    .topologyWith((t) => t.networkStar().validators(1))
    .withExpectation({
      name: "own",
      async collect({ cluster }) {
        const text = (await cluster.running()[0]?.client.metrics()) ?? "";
        for (const { name } of parseExposition(text)) shown.add(name);
      },
      judge: () => ({ outcome: "passed", summary: "read", figures: {}, limits: {}, findings: [] }),
    })
    .withRunDuration("10s")
    .build();
  await simulate(written, { seed: "7", profile: "fast" });
  assert.deepEqual([...shown], [...METRIC_NAMES]);
});

test("a threshold can apply to a single node", async () => {
  assert.equal(judge("mean(pending) on validator-0", "<", 1).outcome, "passed");
  assert.equal(
    judge("max(pending) on validator-1", "<", 5).summary,
    "max(pending) on validator-1 < 5: it was 9 on validator-1",
  );
  const slowest = "transaction-inclusion.inclusionMaxMs";
  const written = (node: string) =>
    scenario("single")
      .topologyWith((t) => t.validators(2))
      .wallets(20)
      .transactionsWith((txs) => txs.rate(2))
      .withRunDuration("20s")
      .expectThreshold(`${slowest} < 60s`)
      .expectThreshold(`${slowest} on validator-0 < 60s`)
      .expectThreshold(`${slowest} on ${node} < 60s`)
      .build();
  const { report } = await simulate(written("validator-1"), { seed: "single" });
  const [all, ...each] = Object.values(report.expectations.at(-1)?.figures ?? {}).map((ms) => Math.round(Number(ms)));
  assert.equal(Math.max(...each), all);
  assert.equal(new Set(each).size, 2);
  await assert.rejects(simulate(written("validator-7"), { seed: "single" }), /there is no node validator-7/);
});

test("a failed threshold prints enough digits to tell the value from the limit, and the check names a threshold that has no samples", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  recording.at(5_000, "metric.recorded", { by: "w", name: "slowMs", value: 2_004 });
  recording.at(5_000, "metric.recorded", { by: "w", name: "quickMs", value: 0.04 });
  const { options } = componentFor(
    { subject: "max(w.slowMs)", op: "<=", limitMs: 2_000 },
    { subject: "max(w.quickMs)", op: "<", limitMs: 0.02 },
    { subject: "max(w.never)", op: "<", limit: 5 },
  );
  const { summary, findings } = thresholds.judge(recording.closed(30, 30).evidence(), optionsOf(thresholds, options));
  assert.equal(summary, "max(w.slowMs) <= 2s: it was 2004ms; max(w.quickMs) < 0.02ms: it was 0.04ms");
  assert.ok(findings.includes("max(w.never) < 5 wasn't judged: w recorded no samples"), findings.join("\n"));
});

test("a metric with an upper and a lower threshold reports the value of the node that left the range", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  recording.at(5_000, "node.metrics", { node: "validator-0", values: { pending: 50 } });
  recording.at(5_000, "node.metrics", { node: "validator-1", values: { pending: 5 } });
  const subject = "max(pending)";
  const { options } = componentFor({ subject, op: "<", limit: 10 }, { subject, op: ">", limit: 0 });
  const { figures } = thresholds.judge(recording.closed(30, 30).evidence(), optionsOf(thresholds, options));
  assert.deepEqual(figures, { [subject]: 50 });
});

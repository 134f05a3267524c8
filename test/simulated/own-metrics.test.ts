import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { foldHistory } from "../../lib/expectations/diagnosis/fold-history.ts";
import { lookUp } from "../../lib/expectations/diagnosis/lives.ts";
import { type CustomWorkload, scenario } from "../../lib/index.ts";
import { reasonsFor } from "../../lib/report/explanation.ts";
import { runData } from "../../lib/report/page/run-data.ts";
import { evidenceOf } from "../../lib/runner/record/recheck.ts";
import { registryOf, type SimulatedRun, simulate } from "../support/simulate.ts";

const registry = registryOf([]);
const historyOf = ({ plan, events }: SimulatedRun) => foldHistory(evidenceOf(plan, events, registry));
const whyOf = (run: SimulatedRun) => reasonsFor(run.report, [], historyOf(run)).flatMap(({ culprits }) => culprits);
const pageOf = (run: SimulatedRun, report: SimulatedRun["report"] | null = run.report) =>
  runData({ ...run, report, folder: import.meta.dirname }, registry);

const reads: CustomWorkload = {
  name: "reads",
  metrics: ["readMs", "errors", "timeout", "level", "unlimited"],
  async start(ctx) {
    while (!ctx.signal.aborted) {
      for (const { client, planned } of ctx.cluster.running()) {
        const began = ctx.clock.now();
        const isAnswered = await client.info({ timeoutMs: 1_000 }).then(
          () => true,
          () => false,
        );
        ctx.metric("readMs", ctx.clock.now() - began, planned.name);
        ctx.metric("errors", Number(!isAnswered));
        if (!isAnswered) ctx.metric("timeout", 1);
        ctx.metric("level", -0.5, planned.name);
      }
      ctx.metric("unlimited", 0);
      await ctx.clock.sleep(500, ctx.signal);
    }
  },
};

let paused: Promise<SimulatedRun> | undefined;
const pausedRun = () =>
  (paused ??= simulate(
    scenario("own")
      .topologyWith((t) => t.networkFull().validators(3))
      .wallets(10)
      .transactionsWith((txs) => txs.rate(1))
      .expect("transaction-inclusion", { max: "60s" })
      .enableNodeControl()
      .chaosWith((c) => c.pause({ at: "10s", for: "8s", targets: "validator-1" }))
      .withWorkload(reads)
      .withExpectation({ name: "short", judge: () => ({ outcome: "failed", summary: "reads failed" }) })
      .expectThreshold("max(reads.readMs) <= 500ms")
      .expectThreshold("max(reads.readMs) on validator-0 <= 500ms")
      .expectThreshold("sum(reads.errors) == 0")
      .expectThreshold("count(reads.timeout) < 1")
      .expectThreshold("min(reads.level) >= 0")
      .expectThreshold("max(mempool_transactions_pending) <= 1000")
      .withRunDuration("36s")
      .build(),
    { seed: "1" },
  ));

test("a custom check that returns only a failed outcome and a summary fails the run", async () => {
  const { outcome, summary } = must(
    (await pausedRun()).report.expectations.find(({ expectation }) => expectation === "short"),
    "short",
  );
  assert.deepEqual([outcome, summary], ["failed", "reads failed"]);
});

test("the why command blames the fault during which a metric was bad, unless it was equally bad at other times", async () => {
  const run = await pausedRun();
  const counts = whyOf(run).filter((line) => /^\d+ .*samples? /.test(line));
  const pause = "while validator-1 was paused (pause, chaos 1)";
  assert.deepEqual(
    counts.map((line) => line.replace(/^\d+( of \d+)?/, "N")),
    [
      `N samples of reads.readMs were above 500ms ${pause}`,
      `N samples added to sum(reads.errors) ${pause}`,
      `N samples added to count(reads.timeout) ${pause}`,
      "N samples of reads.level were below 0 for no known reason",
    ],
  );
  const [life] = lookUp("reads.readMs", historyOf(run));
  assert.ok(life?.steps.some(({ text }) => text === "was 1s on validator-1 during chaos 1 (pause of validator-1)"));
});

test("the report has a chart for each metric, and begins with the metric that failed the run", async () => {
  const { metrics, limits, focus, failure, why } = pageOf(await pausedRun());
  const titled = (title: string) =>
    must(
      metrics.find((one) => one.title === title),
      title,
    );
  const { name, lines } = titled("Samples of reads.readMs");
  assert.equal(focus.charts[0], name);
  assert.deepEqual(
    lines.map(({ label }) => label),
    ["validator-1", "validator-0", "validator-2"],
  );
  assert.deepEqual(
    limits.filter(({ chart }) => chart === name).map(({ label, isBroken }) => [label, isBroken]),
    [
      ["max: limit 500ms", true],
      ["max on validator-0: limit 500ms", false],
    ],
  );
  assert.equal(why, "short: reads failed (and 1 more failure)");
  assert.equal(failure?.title, "Bad samples of reads.readMs, by cause");
  assert.equal(titled("Running total of sum(reads.errors)").lines[0]?.points.at(-1)?.[1], failure?.counts[0]?.[1]);
  for (const title of ["Samples of reads.unlimited", "Samples of mempool_transactions_pending"])
    assert.ok(titled(title).lines.length > 0, title);
});

test("the report of a run in progress shows the plan's limits, and marks none as violated", async () => {
  const { limits } = pageOf(await pausedRun(), null);
  assert.deepEqual(
    limits.filter(({ isBroken }) => isBroken),
    [],
  );
  const labels = limits.map(({ label }) => label);
  for (const label of ["maximum latency: limit 60s", "max: limit 500ms", "sum: must be 0"])
    assert.ok(labels.includes(label), `${label} among ${labels.join()}`);
});

test("in a single-node network, the why command mentions no other node, and no output has a stack trace", async () => {
  const run = await simulate(
    scenario("alone")
      .topologyWith((t) => t.networkFull().validators(1))
      .wallets(20)
      .enableNodeControl()
      .transactionsWith((txs) => txs.rate(2))
      .chaosWith((c) => c.diskFull({ at: "10s", for: "4s", targets: "validator-0" }))
      .expect("transaction-inclusion", { max: "6s" })
      .withRunDuration("36s")
      .build(),
    { seed: "1" },
  );
  const text = [...whyOf(run), ...lookUp("validator-0", historyOf(run)).map(({ fate }) => fate)].join("\n");
  assert.match(
    text,
    /validator-0 accepted it but lost it during chaos 1 \(disk-full of validator-0\), and accepted it again/,
  );
  assert.doesNotMatch(text, /forward|other node|pass them on/);
  assert.match(JSON.stringify(run.report), /Error: the disk is full/);
  assert.doesNotMatch(JSON.stringify(run.report) + run.stream, /\.ts:\d+/);
});

test("the page of a failed custom check opens with its metric and its broken limit", async () => {
  let limits = {};
  const written = scenario("own-chart")
    .topologyWith((t) => t.validators(2))
    .withRunDuration("16s")
    .withExpectation({
      name: "backlog",
      metrics: ["pending"],
      observe: async (ctx) => ctx.metric("pending", 16),
      judge: () => ({ outcome: "failed", summary: "wrong", figures: { pending: 16, peers: 8 }, limits }),
    });
  for (const [own, broken] of [
    [{ pending: 5 }, ["limit 5"]],
    [{ pending: 20 }, ["minimum 20"]],
    [{ pending: 5, "peers >=": 2 }, ["limit 5"]],
    [{}, []],
  ] as const) {
    limits = own;
    const { focus, keyMetrics } = pageOf(await simulate(written.build(), { seed: "1" }));
    assert.equal(focus.charts[0], "metric 0");
    assert.deepEqual(
      keyMetrics.flatMap(({ limit }) => (limit?.isBroken ? limit.text : [])),
      broken,
    );
  }
});

/** Compares the figures of simulated runs with the nodes' own logs, which no figure of embedded nodes is made from. */

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS, EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { marginsIn } from "../../lib/expectations/diagnosis/culprits.ts";
import { tight } from "../../lib/expectations/diagnosis/margin.ts";
import { type Comparison, keepsTo } from "../../lib/expectations/judging/limits.ts";
import { aggregate } from "../../lib/model/evidence/folds/samples.ts";
import { findWindow } from "../../lib/model/evidence/folds/window.ts";
import type { Evidence } from "../../lib/model/expectation.ts";
import { lotteryOf } from "../../lib/model/node/node-kind.ts";
import type { Json } from "../../lib/model/plan.ts";
import type { Outcome } from "../../lib/model/verdict.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { optionsOf } from "../support/recording.ts";
import { simulate } from "../support/simulate.ts";

/** Logs have whole milliseconds. */
const LOG_ERROR_MS = 1;

/** Simulates a run, and returns its logs and the means to judge it again with other limits. */
async function run(written: ScenarioBuilder) {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-figures-"));
  using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
  const { plan, events, report } = await simulate(written.build(), { seed: "figures", folder });
  const search = findWindow(events);
  assert.ok("window" in search);
  const { window } = search;
  const lines = plan.topology.nodes.flatMap(({ name: node }) =>
    readFileSync(join(folder, "logs", `${node}.log`), "utf8")
      .split("\n")
      .map((text) => ({ node, text, t: Date.parse(text.split(" ")[0] ?? "") })),
  );
  const logged = (pattern: RegExp) =>
    lines.flatMap(({ node, t, text }) => {
      const match = pattern.exec(text);
      return match ? { node, t, found: match[1] ?? "" } : [];
    });
  const judgementOf = (name: string) => report.expectations.find(({ expectation }) => expectation === name);
  const evidence: Evidence = { plan, events, occupancy: lotteryOf(referenceKind, plan), judgementOf };
  const judge = (name: string, options: Record<string, Json>) => {
    const kind = BUILT_IN_EXPECTATIONS.get(name);
    assert.ok(kind);
    const planned = plan.expectations.find((one) => one.name === name)?.options;
    return kind.judge(evidence, optionsOf(kind, { ...planned, ...options }));
  };
  const threshold = (subject: string, op: Comparison, limit: number) =>
    EXPECTATIONS.thresholds.judge(evidence, optionsOf(EXPECTATIONS.thresholds, { limits: [{ subject, op, limit }] }));
  const madeAt = new Map(logged(/proposed block with id 0x(\w+)/).map(({ found, t }) => [found, t]));
  const driveEnds = events.find((event) => event.type === "stage.ended" && event.stage === "drive")?.t ?? 0;
  return { events, window, driveEnds, logged, madeAt, judgementOf, judge, threshold };
}
type Run = Awaited<ReturnType<typeof run>>;

/**
 * Asserts that no limit passes which the truth breaks, and that none fails which it keeps.
 * @param resolution limits that are further from the truth must get a verdict
 */
function assertTrue(
  judge: (limit: number) => Outcome,
  op: Comparison,
  truth: number,
  resolution: number,
  what: string,
) {
  const error = what.endsWith("Ms") ? LOG_ERROR_MS : 0;
  for (const distance of [0.5 + error, 5, 50, 200, 600, 5_000, resolution + 0.5 + error]) {
    for (const limit of [truth - distance, truth + distance].filter((one) => one > 0 && one < Infinity)) {
      const right = keepsTo(truth, op, limit) ? "passed" : "failed";
      const allowed = distance > resolution + error ? [right] : [right, "inconclusive"];
      const outcome = judge(limit);
      assert.ok(allowed.includes(outcome), `${what} ${op} ${limit} is ${outcome}, and the truth is ${truth}`);
    }
  }
}

function assertThreshold({ threshold }: Run, subject: string, truth: number | null, resolution: number) {
  assert.ok(truth !== null, subject);
  for (const op of ["<", ">"] as const)
    assertTrue((limit) => threshold(subject, op, limit).outcome, op, truth, resolution, subject);
}

/** Returns how long the final blocks of the drive took to each node. */
function waysIn({ logged, madeAt, window, driveEnds }: Run): number[] {
  const final = new Set(logged(/block 0x(\w+) at height \d+ is final/).map(({ found }) => found));
  return logged(/imported block with id 0x(\w+)/).flatMap(({ found, t }) => {
    const from = madeAt.get(found) ?? 0;
    const isJudged = from >= window.chainStart + window.fromSlot * window.slotMs && from <= driveEnds;
    return final.has(found) && isJudged ? t - from : [];
  });
}

function linked(delayMs: number) {
  const all = [0, 1, 2];
  const links = (node: number) =>
    Object.fromEntries(all.filter((peer) => peer !== node).map((peer) => [`validator-${peer}`, { delayMs }]));
  return scenario("figures").topologyWith((topology) =>
    all.reduce(
      (t, node) => t.nodeConfigPatch(node, { peers: { links: links(node) } }),
      topology.networkFull().validators(3).activeSlotCoeff(0.5).slotDuration("2s"),
    ),
  );
}

for (const delayMs of [1, 3_000]) {
  for (const hasStreams of [true, false]) {
    const source = hasStreams ? "streams" : "polls";
    test(`with links of ${delayMs} ms, limits on propagation and forks from ${source} agree with the logs`, async () => {
      const written = linked(delayMs).withRunDuration("100s");
      const made = await run(hasStreams ? written.expectThreshold("propagation.arrivalMaxMs < 1m") : written);
      const resolution = hasStreams ? 0 : Infinity;
      const check = (figure: string, truth: number | null) =>
        assertThreshold(made, `propagation.${figure}`, truth, resolution);
      const ways = waysIn(made);
      check("arrivalP50Ms", aggregate("p50", ways));
      check("arrivalP95Ms", aggregate("p95", ways));
      check("arrivalMaxMs", aggregate("max", ways));
      const depths = made
        .logged(/(\d+) blocks removed/)
        .filter(({ t }) => t >= made.window.openedAt && t <= made.window.closedAt)
        .map(({ found }) => Number(found));
      assert.ok(depths.length > 3);
      check("reorgsDepth1", depths.filter((depth) => depth === 1).length);
      check("reorgsDepth2", depths.filter((depth) => depth === 2).length);
      check("reorgsDeeper", depths.filter((depth) => depth > 2).length);
      check("deepestReorg", aggregate("max", depths));
      const slotOf = (t: number) => Math.floor((t - made.window.chainStart) / made.window.slotMs);
      const slots = [...made.madeAt.values()].map(slotOf);
      const blocks = slots.filter((slot) => slot >= made.window.fromSlot && slot <= made.window.toSlot);
      assertThreshold(made, "propagation.blocks", blocks.length, 0);
    });
  }
}

const loaded = () =>
  scenario("figures")
    .topologyWith((t) => t.networkFull().validators(3))
    .wallets(100)
    .transactionsWith((txs) => txs.rate(10))
    .expect("transaction-throughput", { atLeast: 1, per: "second" })
    .expectThreshold("max(mempool_transactions_pending) <= 1000")
    .withRunDuration("21s");

for (const hasStreams of [true, false]) {
  test(`limits on traffic from ${hasStreams ? "streams" : "polls"} agree with the logs`, async () => {
    const made = await run(hasStreams ? loaded().expect("transaction-inclusion", { max: "1m" }) : loaded());
    const { events, logged, madeAt, driveEnds } = made;
    const final = new Set(logged(/block 0x(\w+) at height \d+ is final/).map(({ found }) => found));
    const blocks = events.filter((event) => event.type === "block.seen").filter(({ block }) => final.has(block));
    const includedAt = new Map(blocks.flatMap(({ block, txs }) => txs.map((tx) => [tx, madeAt.get(block) ?? 0])));
    const due = new Map(events.filter((event) => event.type === "tx.planned").map(({ n, intended }) => [n, intended]));
    const sent = events.filter((event) => event.type === "tx.submitted");
    const latencies = [
      ...new Map(sent.map(({ tx, n }) => [n, (includedAt.get(tx) ?? 0) - (due.get(n) ?? 0)])).values(),
    ];
    // Percentiles are rounded to three digits. A block that only the list of branches shows can be a slot late.
    const resolution = hasStreams ? 5 : 2_000;
    for (const [figure, option, over] of [
      ["inclusionP50Ms", "p50Ms", "p50"],
      ["inclusionMaxMs", "maxMs", "max"],
    ] as const) {
      const truth = aggregate(over, latencies) ?? 0;
      assertThreshold(made, `transaction-inclusion.${figure}`, truth, resolution);
      const judge = (limit: number) => made.judge("transaction-inclusion", { [option]: limit }).outcome;
      assertTrue(judge, "<=", truth, resolution, option);
    }
    const included = [...includedAt.values()].filter((t) => t <= driveEnds).length;
    assertThreshold(made, "transaction-throughput.included", included, hasStreams ? 0 : 30);
    const judge = (atLeast: number) => made.judge("transaction-throughput", { atLeast }).outcome;
    assertTrue(judge, ">=", included / 21, hasStreams ? 0 : 2, "atLeast");
  });
}

test("a limit on the mempool doesn't pass if a peak between two samples breaks it", async () => {
  const made = await run(loaded());
  const subject = "max(mempool_transactions_pending)";
  const fullest =
    aggregate(
      "max",
      made.logged(/containing (\d+) transactions/).map(({ found }) => Number(found)),
    ) ?? 0;
  const sampled = Number(made.judgementOf("thresholds")?.figures[subject]);
  assert.ok(sampled < fullest, `the samples show ${sampled}, and a block took ${fullest} from the mempool`);
  const { outcome, summary } = made.threshold(subject, "<", fullest);
  assert.equal(outcome, "inconclusive");
  assert.match(summary, /but may have been anything from \d+ to \d+, because it can change between two samples/);
  assert.equal(made.threshold(subject, "<=", fullest + 10).outcome, "passed");
  assert.equal(made.threshold(subject, "<", sampled).outcome, "failed");
});

test("limits on the recovery from a restart, and on counts across it, agree with the logs", async () => {
  const counter = "increase(consensus_blocks_imported_total) on validator-1";
  const made = await run(
    scenario("figures")
      .topologyWith((t) => t.networkFull().validators(3))
      .enableNodeControl()
      .chaosWith((chaos) => chaos.kill({ at: "3s", for: "10s", targets: "validator-1" }))
      .expectConvergence()
      .expectThreshold(`${counter} > 0`)
      .withRunDuration("30s"),
  );
  const endedAt = made.events.find((event) => event.type === "fault.ended")?.t ?? 0;
  const heights = made.logged(/imported block with id \w+ at height (\d+)/);
  const height = Math.max(...heights.filter(({ t }) => t <= endedAt).map(({ found }) => Number(found)));
  const own = heights.filter(({ node, t }) => node === "validator-1" && t >= made.window.openedAt);
  const backAt = own.find(({ found }) => Number(found) >= height)?.t ?? 0;
  assertThreshold(made, "convergence.slowestMs", Math.max(0, backAt - endedAt), 500);
  const imports = own.filter(({ t }) => t <= made.window.closedAt).length;
  assertThreshold(made, counter, imports, Infinity);
  assert.equal(made.threshold(counter, ">", imports - 3).outcome, "passed");
  for (const subject of ["convergence.longestLagMs", "keep-up.longestLagMs"])
    assert.notEqual(made.threshold(subject, "<", 10).outcome, "passed", subject);
});

test("a long chain with about the expected blocks is not near the limit of liveness", async () => {
  const { judgementOf } = await run(
    scenario("figures")
      .topologyWith((t) => t.networkFull().validators(2))
      .expectConsensusLiveness()
      .withRunDuration("20m"),
  );
  const judged = judgementOf("liveness");
  assert.ok(judged);
  const near = (blocks: unknown) =>
    tight(marginsIn({ ...judged, figures: { ...judged.figures, blocks: Number(blocks) } })).map(({ figure }) => figure);
  assert.deepEqual(near(judged.figures["expectedBlocks"]), []);
  assert.deepEqual(near(Number(judged.limits["minimumBlocks"]) + 1), ["blocks"]);
});

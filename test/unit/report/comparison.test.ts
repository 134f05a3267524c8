import assert from "node:assert/strict";
import test from "node:test";
import { randomStream } from "../../../lib/core/random.ts";
import { studentTail } from "../../../lib/core/statistics/student.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { commandResult } from "../../../lib/report/command-result.ts";
import { compareRuns, judgeComparisons, type Sample } from "../../../lib/report/comparison.ts";
import { comparisonTables, comparisonVerdict } from "../../../lib/report/comparison-text.ts";
import { junitDocument } from "../../../lib/report/junit.ts";
import { type KeyMetric, keyMetrics, stepsTime } from "../../../lib/report/metrics.ts";
import { standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { paper, report } from "./fixture.ts";

const PLAN = standInPlan(3);
const P50 = { id: "p50", name: "p50 latency", unit: "ms", better: "lower", text: "" } as const;
const THROUGHPUT = { id: "throughput", name: "throughput", unit: "tx/s", better: "higher", text: "" } as const;
const TEN = { others: 10 };

let made = 0;
/** Returns a run for each value, with the seeds `<seed>-0`, `<seed>-1` ... */
function runs(seed: string, values: readonly number[], plan: Plan = PLAN, metric: Omit<KeyMetric, "value"> = P50) {
  return values.map(
    (value, i): Sample => ({
      runId: `run-${made++}`,
      verdict: "passed",
      plan: { ...plan, seed: `${seed}-${i}` },
      figures: [{ ...metric, value }],
    }),
  );
}

function outcome(before: readonly Sample[], after: readonly Sample[]) {
  return compareRuns(before, after, TEN)[0]?.changes[0]?.outcome;
}

const outcomeOf = (comparisons: Parameters<typeof judgeComparisons>[0]) => judgeComparisons(comparisons).verdict;

test("the tail of Student's distribution matches the published critical values", () => {
  for (const [t, freedom, tail] of [
    [6.314, 1, 0.05],
    [6.965, 2, 0.01],
    [7.173, 4, 0.001],
    [4.032, 5, 0.005],
    [4.501, 8, 0.001],
    [2.045, 29, 0.025],
  ] as const) {
    assert.ok(Math.abs(studentTail(t, freedom) / tail - 1) < 0.005, `t ${t} with ${freedom} degrees of freedom`);
  }
});

test("with five seeds for each build, a 20 % slower median is a regression, and equal builds show none", () => {
  const random = randomStream("comparison");
  const five = (seed: string, mean: number, spread: number) =>
    runs(
      seed,
      Array.from({ length: 5 }, () => mean * (1 + spread * (random.float() + random.float() - 1))),
    );
  const count = (after: number, spread: number) =>
    Array.from({ length: 200 }, () => outcome(five("a", 1_000, spread), five("b", after, spread))).filter(
      (one) => one === "regressed",
    ).length;
  assert.equal(count(1_200, 0.06), 200);
  assert.equal(count(1_000, 0.06), 0);
  // With this much noise, the means often differ by more than the tolerance, yet regressions must rarely be reported.
  assert.ok(count(1_000, 0.6) <= 2);
});

test("with too few runs to measure the noise, the tolerance alone decides what is a regression", () => {
  assert.equal(outcome(runs("a", [1_000]), runs("a", [1_100])), "tolerated");
  assert.equal(outcome(runs("a", [1_000]), runs("a", [1_104])), "regressed");
  assert.equal(outcome(runs("a", [1_000]), runs("a", [700])), "better");
  assert.equal(outcome(runs("a", [900, 1_100]), runs("b", [1_800, 2_200])), "regressed");
  assert.equal(outcome(runs("a", [0]), runs("a", [5])), "regressed");
  assert.equal(outcome(runs("a", [10], PLAN, THROUGHPUT), runs("a", [8], PLAN, THROUGHPUT)), "regressed");
  assert.equal(outcome(runs("a", [10], PLAN, THROUGHPUT), runs("a", [12], PLAN, THROUGHPUT)), "better");
  const text = comparisonVerdict(compareRuns(runs("a", [1_000]), runs("a", [1_104]), TEN), paper());
  assert.match(text, /--repeat 5 .*\nREGRESSED .* from 1s to 1\.1s \(\+10\.4 %, tolerance 10 %\)\n$/);
});

test("comparing runs with equal seeds reveals a regression that the spread between seeds would hide", () => {
  const [before, after] = [
    [1_000, 1_500, 2_000, 2_500, 3_000],
    [1_210, 1_790, 2_410, 3_020, 3_570],
  ];
  assert.equal(outcome(runs("a", before), runs("a", after).toReversed()), "regressed");
  assert.equal(outcome(runs("a", before), runs("b", after)), "noise");
});

test("a regression is detected even if the new runs are erratic or lack the metric", () => {
  const steady = runs("a", [1_000, 1_020, 990, 1_010, 980]);
  assert.equal(outcome(steady, runs("b", [1_500, 40_000, 2_000, 80_000, 1_400])), "regressed");
  assert.equal(
    outcome(
      steady,
      runs("b", [1]).map((run) => ({ ...run, figures: [] })),
    ),
    "regressed",
  );
});

test("a p99 latency that rises by one slot isn't a regression, even if the five baseline runs happen to have nearly equal values", () => {
  const p99 = (seed: string, values: number[]) => runs(seed, values, PLAN, { ...P50, id: "p99" });
  const before = p99("a", [4_123, 4_139, 4_090, 4_150, 4_110]);
  const against = (values: number[]) => outcomeOf(compareRuns(before, p99("b", values), { p99: 10 }));
  assert.equal(against([4_971, 5_439, 4_719, 4_963, 4_139]), "inconclusive");
  assert.equal(against([6_683, 7_015, 6_775, 6_899, 6_607]), "failed");
});

test("an excess that may be noise is inconclusive and says how many runs would decide, but a noisy gain passes", () => {
  const before = runs("a", [1_000, 1_600, 700]);
  const { verdict, why } = judgeComparisons(compareRuns(before, runs("b", [1_400, 2_300, 900]), TEN));
  assert.equal(verdict, "inconclusive");
  assert.match(why, /p50 latency is more than 10 % worse, which may be noise; --repeat \d\d on both sides/);
  assert.equal(outcomeOf(compareRuns(before, runs("b", [700, 1_200, 500]), TEN)), "passed");
});

test("a tolerance for a figure that no run has measured makes a comparison inconclusive", () => {
  const compared = compareRuns(runs("a", [1_000]), runs("a", [1_000]), { p50: 10, recovery: 10 });
  assert.match(judgeComparisons(compared).why, /^recovery has a tolerance, but no run of the baseline has measured it/);
});

test("a baseline comparison counts copies of one simulation as one run", () => {
  const [one] = runs("a", [1_000]);
  assert.ok(one);
  assert.deepEqual(compareRuns([one, one, one], [one], TEN)[0]?.runs.before, [one.runId]);
});

test("runs that newly fail are a regression, and a comparison with nothing to compare is inconclusive", () => {
  const failed = runs("a", [1_000]).map((run) => ({ ...run, verdict: "failed" as const }));
  assert.equal(outcomeOf(compareRuns(runs("a", [1_000]), failed, TEN)), "failed");
  assert.equal(outcomeOf(compareRuns(failed, failed, TEN)), "passed");
  assert.equal(outcomeOf(compareRuns(runs("a", [1_000]), runs("a", [1_000]), { recovery: 10 })), "inconclusive");
  assert.equal(outcomeOf(compareRuns(runs("a", [1_000]), [], TEN)), "inconclusive");
});

test("each plan of a matrix is compared with its own baseline, and a new plan isn't compared", () => {
  const longer = (nodes: number) => ({ ...standInPlan(nodes), name: "m", durationMs: 123_000 });
  const before = [3, 5].flatMap((nodes) => runs("a", [nodes * 100], { ...standInPlan(nodes), name: "m" }));
  const after = [5, 9, 3].flatMap((nodes) => runs("a", [nodes * 100], longer(nodes)));
  const comparisons = compareRuns(before, after, TEN);
  assert.deepEqual(
    comparisons.map(({ title, changes }) => [title, changes[0]?.percent]),
    [
      ["m [nodes=5]", 0],
      ["m [nodes=9]", undefined],
      ["m [nodes=3]", 0],
    ],
  );
  assert.match(
    comparisonTables(comparisons),
    /^the plan changed: durationMs .*\n\nm \[nodes=9\] is not in the baseline$/m,
  );
});

test("cells of a matrix that differ in its own fields are never compared", () => {
  const cells = (...durations: number[]) =>
    durations.flatMap((durationMs) => runs("a", [durationMs], { ...PLAN, durationMs }));
  for (const [before, after] of [
    [cells(4, 6), cells(1, 2)],
    [cells(4), cells(1, 2)],
    [cells(4, 6), cells(1)],
  ] as const)
    assert.equal(outcomeOf(compareRuns(before, after, TEN)), "inconclusive");
  assert.equal(outcomeOf(compareRuns(cells(4), cells(4, 9), TEN)), "passed");
});

test("idle time after the last stage of a load doesn't lower its throughput", () => {
  const options = { stages: [{ forMs: 60_000, rate: 4, per: "block" }] };
  const plan = { ...PLAN, workloads: [{ kind: "transactions", name: "transactions", options, custom: false }] };
  const measure = (ms: number) => {
    const judged = {
      expectations: [{ kind: "transaction-inclusion", figures: { included: 120 } }],
      stages: [{ stage: "drive", ms }],
    };
    return keyMetrics(judged as never, [], plan).find(({ id }) => id === "throughput")?.value;
  };
  assert.deepEqual([30_000, 60_000, 180_000].map(measure), [4, 2, 2]);
});

test("a baseline comparison names a plan that only one side ran, also in its verdict", () => {
  const of = (name: string) => runs("a", [100], { ...PLAN, name });
  const comparisons = compareRuns([...of("both"), ...of("gone")], [...of("both"), ...of("fresh")], TEN);
  assert.match(comparisonTables(comparisons), /^fresh is not in the baseline\n\ngone is only in the baseline$/m);
  assert.match(comparisonVerdict(comparisons, paper()), /^NO REGRESSION .*; not compared: fresh and gone$/m);
});

test("a changed number of blocks counts as neutral if the compared runs differ in length", () => {
  const blocks = { ...THROUGHPUT, id: "blocks", name: "blocks", unit: "" } as const;
  const stepped: Plan = { ...PLAN, workloads: [{ kind: "steps", name: "steps", options: {}, custom: false }] };
  const change = (before: Plan, after: Plan, value: number) =>
    compareRuns(runs("a", [100], before, blocks), runs("a", [value], after, blocks), { blocks: 10 })[0]?.changes[0];
  for (const value of [50, 200]) {
    assert.equal(change(stepped, stepped, value)?.outcome, "neutral");
    assert.equal(change(PLAN, { ...PLAN, durationMs: PLAN.durationMs + 1 }, value)?.outcome, "neutral");
    assert.equal(change(PLAN, PLAN, value)?.outcome, value < 100 ? "regressed" : "better");
  }
});

test("a baseline comparison reports slower steps as a regression, and faster steps as an improvement", () => {
  const judged = report.expectations.slice(0, 1).map((one) => ({ ...one, kind: "steps" }));
  const took = (ms: number) => {
    const figures = stepsTime({
      expectations: judged,
      stages: [{ stage: "drive", outcome: "done", startedAt: 0, ms }],
    });
    return runs("a", [0]).map((run) => ({ ...run, figures }));
  };
  const against = (ms: number) => compareRuns(took(200_000), took(ms), { steps: 10 })[0]?.changes[0]?.outcome;
  assert.deepEqual([against(100_000), against(400_000)], ["better", "regressed"]);
});

test("a baseline comparison counts simulations with the same id once only if their results are equal too", () => {
  const [passed] = runs("s", [100]);
  assert.ok(passed);
  const failed: Sample = { ...passed, verdict: "failed" };
  assert.equal(outcomeOf(compareRuns([passed], [failed, passed], TEN)), "failed");
  assert.equal(compareRuns([passed], [passed, { ...passed }], TEN)[0]?.runs.after.length, 1);
});

test("a baseline comparison doesn't judge the speed of runs that used different clocks", () => {
  const [before, after] = [runs("a", [100]), runs("a", [50], { ...PLAN, clock: "fast" })];
  assert.deepEqual([outcome(before, after), outcomeOf(compareRuns(before, after, TEN))], ["neutral", "inconclusive"]);
  assert.match(comparisonTables(compareRuns(before, after, TEN)), /another clock/);
});

test("a baseline comparison passes only within its tolerance, and the command, the terminal and JUnit agree", () => {
  const random = randomStream("baselines");
  const side = (seed: string, mean: number) =>
    runs(
      seed,
      Array.from({ length: random.int(0, 6) }, () => mean * (0.5 + random.float())),
    );
  const words = { passed: "NO REGRESSION", failed: "REGRESSED", inconclusive: "INCONCLUSIVE" };
  const seen = new Set<string>();
  for (let round = 0; round < 300; round++) {
    const comparisons = compareRuns(side("a", 1_000), side("b", random.pick([1_000, 1_300, 5_000])), TEN);
    if (comparisons.length === 0) continue;
    const result = commandResult({ ended: [], planned: 0, comparisons });
    const { verdict } = result;
    assert.ok(verdict === "passed" || verdict === "failed" || verdict === "inconclusive");
    seen.add(verdict);
    const percent = comparisons[0]?.changes[0]?.percent ?? Infinity;
    assert.equal(verdict === "passed", percent <= 10, `round ${round}: ${percent} %`);
    assert.match(comparisonVerdict(comparisons, paper()), new RegExp(`^${words[verdict]} `, "m"));
    const [, failures, errors] =
      /<testsuites[^>]* failures="(\d+)" errors="(\d+)"/.exec(junitDocument([], [], result)) ?? [];
    assert.deepEqual([failures !== "0", errors !== "0"], [verdict === "failed", verdict === "inconclusive"]);
  }
  assert.equal(seen.size, 3);
});

test("latencies from streams are compared as polling saw them, if the other side only polled", () => {
  const streamed = runs("a", [1_000]).map((run) => ({ ...run, polled: [{ ...P50, value: 1_300 }] }));
  const polled = runs("a", [1_300]).map((run) => ({ ...run, polled: null }));
  assert.deepEqual([outcome(streamed, polled), outcome(polled, streamed)], ["same", "same"]);
});

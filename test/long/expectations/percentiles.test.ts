import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { judgePercentile, percentileBounds, samplesFor } from "../../../lib/expectations/judging/percentiles.ts";
import { aggregate } from "../../../lib/model/evidence/folds/samples.ts";
import { exactly } from "../../../lib/model/evidence/measured.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { simulate } from "../../support/simulate.ts";

test("a percentile needs enough samples that it isn't simply the maximum", () => {
  assert.deepEqual([50, 90, 95, 99, 99.9].map(samplesFor), [5, 10, 20, 100, 1_000]);
});

test("a percentile's bounds hold whatever values the missing samples have", () => {
  const value = fc.integer({ min: 0, max: 20 });
  fc.assert(
    fc.property(fc.array(value, { maxLength: 20 }), fc.array(value, { maxLength: 20 }), (there, missing) => {
      for (const percent of [50, 90, 95, 99]) {
        const all = [...there, ...missing];
        if (all.length === 0) continue;
        const { least, most } = percentileBounds(there, percent, all.length);
        const truth = aggregate(`p${percent}`, all) ?? Number.NaN;
        assert.ok(least <= truth && truth <= most, `${truth} of ${all} is not in ${least} to ${most}`);
      }
    }),
    { seed: 1 },
  );
});

test("a percentile with too few samples gets a verdict only if more samples couldn't change it", () => {
  const outcome = (samples: readonly number[], percent: number, limit: number, minSamples: number | null) => {
    const value = aggregate(`p${percent}`, samples) ?? 0;
    return judgePercentile(samples.map(exactly), percent, exactly(value), {
      of: "thresholds",
      op: "<",
      limit,
      minSamples,
      shown: String,
    }).outcome;
  };
  const [quick, one, two] = [Array(6).fill(1), [1, 1, 1, 1, 1, 9], [1, 1, 1, 1, 9, 9]];
  assert.equal(outcome(quick, 99, 5, null), "inconclusive");
  assert.equal(outcome(one, 99, 5, null), "inconclusive", "100 healthy samples may also contain one outlier");
  assert.equal(outcome(two, 99, 5, null), "failed");
  assert.equal(outcome(quick, 50, 5, null), "passed");
  assert.equal(outcome(quick, 99, 5, 6), "passed", "the scenario asks for fewer");
  assert.equal(outcome(quick, 50, 5, 60), "inconclusive", "or for more");
  assert.equal(outcome(one, 99, 5, 1), "failed", "plans of older versions accept any number");
});

/** Measures a request once a second, as a user's workload does. */
const asks = (seconds: number, askMs: (n: number) => number) =>
  scenario("asks")
    .topologyWith((t) => t.networkFull().validators(3))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(1))
    .withWorkload({
      name: "ask",
      metrics: ["askMs"],
      async start(ctx) {
        for (let n = 0; !ctx.signal.aborted; n++) {
          ctx.metric("askMs", askMs(n));
          await ctx.clock.sleep(1_000, ctx.signal);
        }
      },
    })
    .withRunDuration(`${seconds}s`);

async function thresholdsOf(written: ReturnType<typeof asks>, profile: "default" | "fast") {
  const { report } = await simulate(written.build(), { seed: "asks", profile });
  const judged = report.expectations.find(({ kind }) => kind === "thresholds");
  assert.ok(judged);
  return { ...judged, verdict: report.verdict, why: report.why };
}

test("the fast profile doesn't scale thresholds on custom metrics, and 8 samples are too few for a p99", async () => {
  const few = await thresholdsOf(asks(60, () => 100).expectThreshold("p99(ask.askMs) < 500ms"), "fast");
  assert.equal(few.verdict, "inconclusive", few.why);
  assert.match(
    few.why,
    /^thresholds: p99\(ask\.askMs\) < 500ms: it was 100ms of 8 samples, but p99 needs 100, unless .*thresholds\.options\.minSamples=8$/,
  );
  assert.match(few.findings.at(-1) ?? "", /the worst were 100ms at [\d.]+s, /);
  const allowed = asks(60, () => 100)
    .expectThreshold("p99(ask.askMs) < 500ms")
    .expect("thresholds", { minSamples: 8 });
  assert.equal((await thresholdsOf(allowed, "fast")).verdict, "passed");
});

test("latency thresholds need enough samples too, and findings name the slowest transactions", async () => {
  const written = asks(40, () => 1)
    .expectThreshold("transaction-inclusion.inclusionP99Ms < 1m")
    .expect("transaction-inclusion", { p99: "1m" });
  const judged = await thresholdsOf(written, "default");
  assert.equal(judged.outcome, "inconclusive");
  assert.match(
    judged.findings.at(-1) ?? "",
    /the worst were [\d.]+m?s transaction [0-9a-f]{64} \(transactions \d+\), accepted by validator-\d/,
  );
  assert.match(
    judged.why,
    /transaction-inclusion: too few transactions for a percentile; .* p99 until inclusion .* of \d+ samples, but p99 needs 100/,
  );
  assert.equal(judged.outcome, "inconclusive");
});

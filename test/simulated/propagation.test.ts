import assert from "node:assert/strict";
import test from "node:test";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { variants } from "../support/repeats.ts";
import { simulate } from "../support/simulate.ts";

/** Returns five nodes with the slots and ties of real ones. */
const network = (f: number) =>
  scenario("propagation").topologyWith((t) =>
    t.networkFull().validators(5).activeSlotCoeff(f).securityParam(30).tieBreak("first-seen"),
  );

async function judged(written: ScenarioBuilder, kind: string) {
  const { report } = await simulate(written.build(), { seed: "propagation" });
  const found = report.expectations.find((one) => one.kind === kind);
  assert.ok(found, report.why);
  return { ...found, verdict: report.verdict, why: report.why };
}

for (const f of variants({ usual: [0.9], thorough: [0.5] })) {
  test(
    `if nodes prefer the first block seen and f is ${f}, healthy nodes lose blocks but pass the propagation and fair-share checks`,
    SLOW,
    async () => {
      const { verdict, why, figures } = await judged(network(f).expectFairShare().withRunDuration("8m"), "propagation");
      assert.equal(verdict, "passed", why);
      assert.ok(Number(figures["blocksLost"]) > 20 && Number(figures["reorgsDepth1"]) > 20, JSON.stringify(figures));
    },
  );
}

test("a node that withholds its blocks fails a run that has only the default checks", SLOW, async () => {
  const written = network(0.2).topologyWith((t) => t.nodeConfigPatch(2, { misbehave: { kind: "withhold-blocks" } }));
  const { verdict, summary } = await judged(written.withRunDuration("16m"), "propagation");
  assert.equal(verdict, "failed");
  assert.match(summary, /^only \d of the \d+ blocks of validator-2 reached the chain[^;]*; \.without[^;]*$/);
});

test("a delay on all links increases the measured block propagation time", SLOW, async () => {
  const slow = async (written: ScenarioBuilder) =>
    Number((await judged(written.withRunDuration("2m"), "propagation")).figures["arrivalP95Ms"]);
  const delayed = network(0.5)
    .enableNodeControl()
    .chaosWith((c) => c.delay({ at: "2s", for: "100s", delay: "800ms" }));
  assert.ok((await slow(network(0.5))) <= 400);
  assert.ok((await slow(delayed)) >= 800);
});

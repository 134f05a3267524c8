import assert from "node:assert/strict";
import test from "node:test";
import { selftestPlan } from "../../lib/cli/selftest/cases.ts";
import { RULE_CASES } from "../../lib/cli/selftest/rule-cases.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

const failed = ({ report }: SimulatedRun) => report.expectations.filter(({ outcome }) => outcome === "failed");

for (const one of RULE_CASES) {
  test(`only the chain-rules check notices that ${one.what}`, async () => {
    const run = await simulate(selftestPlan(one), { seed: "rules" });
    const [judged] = failed(run);
    assert.deepEqual(
      failed(run).map(({ kind }) => kind),
      ["chain-rules"],
      run.report.why,
    );
    for (const name of one.caught?.names ?? []) assert.match([judged?.summary, judged?.findings].join(), name);
  });
}

test("a run of steps fails if its chain stands still until the end", async () => {
  const written = scenario("still")
    .topologyWith((t) => t.validators(1).nodeConfigPatch(0, { misbehave: { kind: "stall", fromSlot: 8 } }))
    .steps(async ({ ctx }) => await ctx.clock.sleep(60_000, ctx.signal));
  const run = await simulate(written.build(), { seed: "rules" });
  assert.deepEqual(
    failed(run).map(({ violations }) => violations?.[0]?.kind),
    ["chain-stood-still"],
  );
});

test("the chain-rules check accepts a wipe by a custom workload, and a node whose patch changes k", async () => {
  const written = scenario("allowed")
    .topologyWith((t) => t.validators(3).nodeConfigPatch(1, { consensus: { k: 12 } }))
    .enableNodeControl()
    .withWorkload({
      name: "wiper",
      async start({ clock, cluster: { control }, signal }) {
        await clock.sleep(40_000, signal);
        await control.stop("validator-2");
        await control.wipe("validator-2");
        await control.start("validator-2");
      },
    })
    .withRunDuration("60s");
  const run = await simulate(written.build(), { seed: "rules" });
  assert.equal(run.report.verdict, "passed", run.report.why);
  assert.ok(run.events.some(({ type }) => type === "node.wiped"));
});

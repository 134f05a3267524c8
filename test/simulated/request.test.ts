import assert from "node:assert/strict";
import test from "node:test";
import { XMLParser } from "fast-xml-parser";
import { verdictExit } from "../../lib/cli/exit-codes.ts";
import { builtIn } from "../../lib/cli/registry.ts";
import { must } from "../../lib/core/errors.ts";
import { randomStream } from "../../lib/core/random.ts";
import { BUILT_IN_EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import type { Plan } from "../../lib/model/plan.ts";
import { standingOf } from "../../lib/model/standing.ts";
import { withOtherLimits } from "../../lib/plan/later-options.ts";
import { withRequest } from "../../lib/plan/request.ts";
import { Sources } from "../../lib/plan/sources.ts";
import { createReporter } from "../../lib/report/create.ts";
import { junitDocument } from "../../lib/report/junit.ts";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { deciding, type RunReport } from "../../lib/runner/record/run-report.ts";
import { repeats } from "../support/repeats.ts";
import { simulate } from "../support/simulate.ts";
import { assertPassed, mesh, simulateSteps } from "../support/steps.ts";
import { paper } from "../unit/report/fixture.ts";

const { registry } = builtIn();
const NO_CUSTOMS = { workloads: new Map(), expectations: new Map() };
const toHeight = (height: number, network = mesh()) =>
  simulateSteps(({ nodes, expect }) => expect(nodes).toReachHeight(height, { within: "300s" }), network);

test("a check without evidence leaves a short run passed, unless the scenario names it", async () => {
  assertPassed(await toHeight(2));
  const { report } = await toHeight(2, mesh().expect("agreement"));
  assert.deepEqual([report.verdict, report.decidedBy], ["inconclusive", ["agreement"]]);
  assert.match(report.why, /^agreement: asked for, but not judged: .*; let the run go on until two nodes have final/);
  assertPassed(await toHeight(30, mesh().expect("agreement")));
});

test("a named leadership check doesn't pass while a node with stake has made no block", async () => {
  const idle = mesh().topologyWith((t) => t.validators(5).nodeConfigPatch(1, { misbehave: { kind: "stop-leading" } }));
  assert.match((await toHeight(5, idle.expect("leadership"))).report.why, /^leadership: asked for, but not judged/);
  assertPassed(await toHeight(40, mesh().expect("leadership")));
});

test("a limit on the time to converge doesn't pass without a fault, but the check without one does", async () => {
  const calm = (limit = {}) => simulate(mesh().expectConvergence(limit).withRunDuration("30s").build(), { seed: "1" });
  assertPassed(await calm());
  assert.deepEqual((await calm({ within: "10s" })).report.decidedBy, ["convergence"]);
});

test("a custom check that examined nothing makes its run inconclusive", async () => {
  const judge = () => ({ outcome: "passed", notJudged: true, summary: "no read was sent" }) as const;
  const { report } = await toHeight(2, mesh().withExpectation({ name: "reads", judge }));
  assert.deepEqual([report.verdict, report.decidedBy], ["inconclusive", ["reads"]]);
});

test("a limit from --set asks for its check, as a limit in the scenario does", async () => {
  const { plan, events } = await toHeight(1);
  const set = { path: "expectations.propagation.maxLostPercent", value: "3", at: "--set" };
  const limited = withOtherLimits(plan, [set], registry);
  assert.equal(recheck({ plan, events, registry, customs: NO_CUSTOMS }).verdict, "passed");
  assert.equal(recheck({ plan: limited, events, registry, customs: NO_CUSTOMS }).verdict, "inconclusive");
});

test("a run is inconclusive if no node ran one of the programs that it names", async () => {
  const { report } = await toHeight(
    2,
    mesh()
      .program("old")
      .program("new", { patch: { mempoolCapacity: 100 } }),
  );
  assert.equal(report.verdict, "inconclusive");
  assert.match(report.why, /^no node ran the program new; /);
});

/** The events without which a run has no verdict at all. */
const isFrame = ({ type }: RunEvent) => /^(run|stage|window|step|workload)\./.test(type) || type === "chain.scheduled";

/** Returns the verdict that each output of a run gives. */
function verdictsShown(report: RunReport, plan: Plan): string[] {
  const [terminal, json] = (["quiet", "json"] as const).map((name) => {
    const screen = paper();
    createReporter(name, { runId: report.runId, folder: "/runs/one", plan }, screen, systemClock).end(report);
    return screen.text();
  });
  const parser = new XMLParser({ ignoreAttributes: false, attributeNamePrefix: "" });
  const { failures, errors } = parser.parse(junitDocument([report])).testsuites;
  return [
    must(["passed", "failed", "inconclusive"][verdictExit(report.verdict, null)], "a verdict's exit code"),
    must(/^(PASSED|FAILED|INCONCLUSIVE) /m.exec(terminal ?? "")?.[1], "the last line").toLowerCase(),
    JSON.parse(json ?? "").verdict,
    failures > 0 ? "failed" : errors > 0 ? "inconclusive" : "passed",
  ];
}

test("removing evidence never turns a run into a pass, and exit code, terminal, JSON and JUnit agree", async () => {
  const runs = [await toHeight(2, mesh().wallets(2)), await toHeight(25, mesh().wallets(2))];
  const random = randomStream("request");
  const seen = new Set<string>();
  for (let round = 0; round < repeats({ usual: 60, few: 20, thorough: 1_000 }); round++) {
    const run = random.pick(runs);
    const named = run.plan.expectations.filter(() => random.float() < 0.3);
    const plan = withRequest(
      run.plan,
      BUILT_IN_EXPECTATIONS,
      new Sources(new Map()),
      named.map(({ name }) => ({ name, options: {} })),
    );
    let { events } = run;
    let lacking: string | undefined;
    for (let removals = 0; removals < 6; removals++) {
      const judged = recheck({ plan, events, registry, customs: NO_CUSTOMS });
      const { verdict, why } = judged;
      seen.add(verdict);
      assert.ok(verdict !== "passed" || lacking === undefined, `round ${round} passes, although before: ${lacking}`);
      if (verdict === "inconclusive") lacking = why;
      for (const one of verdict === "passed" ? judged.expectations : []) {
        const isNamed = named.some(({ name }) => name === one.expectation);
        assert.ok(!isNamed || standingOf(one) === "passed", `round ${round} passes without ${one.expectation}`);
      }
      const shown = verdictsShown({ ...run.report, ...judged, decidedBy: deciding(judged) }, plan);
      assert.deepEqual(shown, [verdict, verdict, verdict, verdict], why);
      const gone = random.pick([...new Set(events.filter((event) => !isFrame(event)).map(({ type }) => type))]);
      events = events.filter(({ type }) => type !== gone);
    }
  }
  assert.ok(seen.has("passed") && seen.has("inconclusive"));
});

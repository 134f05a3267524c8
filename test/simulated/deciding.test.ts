import assert from "node:assert/strict";
import test from "node:test";
import { createSimulationDeployer } from "../../lib/deployers/simulation/simulation.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { registryOf, type SimulatedRun, simulate } from "../support/simulate.ts";

const judged = ({ expectations }: Pick<SimulatedRun["report"], "expectations">, name: string) =>
  expectations.find(({ expectation }) => expectation === name) ?? assert.fail(`${name} was not judged`);

function again({ plan, events }: Pick<SimulatedRun, "plan" | "events">) {
  const customs = { workloads: new Map(), expectations: new Map() };
  return recheck({ plan, events, customs, registry: registryOf([createSimulationDeployer({})]) });
}

/** Judges the run as if its nodes had been starved during this period. */
function starved({ plan, events }: SimulatedRun, from: number, to: number) {
  const waits = { v: 1, seq: 0, t: to, type: "machine.waits", ms: to - from, percent: 90 } as const;
  const at = events.findIndex(({ t }) => t >= to);
  return again({ plan, events: events.toSpliced(at, 0, waits).map((event, seq): RunEvent => ({ ...event, seq })) });
}

test(
  "CPU starvation excuses a node's failure to recover only if it covers the wait for the recovery",
  SLOW,
  async () => {
    const written = scenario("banned")
      .topologyWith((t) =>
        t
          .validators(3)
          .securityParam(40)
          .nodeConfigPatch(2, { misbehave: { kind: "ban-peers-after-pause" } }),
      )
      .enableNodeControl()
      .chaosWith((chaos) => chaos.pause({ at: "30s", for: "8s", targets: "validator-2" }))
      .withRunDuration("120s");
    const run = await simulate(written.build(), { seed: "1" });
    const { lateSinceMs = 0, atMs = 0 } = judged(run.report, "fault-recovery").violations?.[0] ?? {};
    const outcome = (from: number, to: number) => judged(starved(run, from, to), "fault-recovery").outcome;
    assert.equal(outcome(5_000, 14_000), "failed");
    assert.equal(outcome(lateSinceMs, atMs), "inconclusive");
  },
);

test("CPU starvation never excuses a corrupt blob share", SLOW, async () => {
  const written = scenario("corrupt")
    .topologyWith((t) =>
      t
        .validators(3)
        .executors(1)
        .nodeConfigPatch(2, { misbehave: { kind: "corrupt-shares" } }),
    )
    .daWith((da) => da.channelRate(1).blobRate(1))
    .withRunDuration("20s");
  const run = await simulate(written.build(), { seed: "1" });
  assert.equal(judged(starved(run, 0, 40_000), "data-availability").outcome, "failed");
});

const crashing = () =>
  scenario("crash")
    .topologyWith((t) =>
      t
        .networkFull()
        .validators(4)
        .nodeConfigPatch(2, { misbehave: { kind: "skip-storing-download" } }),
    )
    .wallets(20)
    .transactionsWith((txs) => txs.rate(1))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos.wipe({ at: "20s", for: "2s", targets: "validator-2" }).restart({ at: "40s", targets: "validator-2" }),
    )
    .expectFairShare()
    .withRunDuration("10m");

test("a run ends soon after a node has died, and leaves the checks that it cut short unjudged", SLOW, async () => {
  const run = await simulate(crashing().build(), { seed: "1" });
  const { report, events, plan } = run;
  const died = events.find((event) => event.type === "node.ended" && !event.expected) ?? assert.fail("no node died");
  assert.ok((events.at(-1)?.t ?? 0) - died.t < 40_000, `the run ended at ${events.at(-1)?.t} ms`);
  assert.equal(report.verdict, "failed");
  assert.match(report.why, /the run ended early, because no-unexpected-exit had failed/);
  const open = report.expectations.filter(({ outcome }) => outcome !== "passed").map(({ kind }) => kind);
  assert.deepEqual(open, ["no-unexpected-exit"]);
  assert.equal(judged(report, "fair-share").notJudged, true);
  assert.deepEqual(again(run).expectations, report.expectations);

  const expectations = plan.expectations.filter(({ kind }) => kind !== "no-unexpected-exit");
  assert.equal(again({ plan: { ...plan, expectations }, events }).verdict, "inconclusive");
});

test(
  "a run ends soon after nodes finalise conflicting blocks, and is inconclusive if CPU starvation could have caused the conflict",
  SLOW,
  async () => {
    const written = scenario("split")
      .topologyWith((t) => t.validators(3).nodeConfigPatch(2, { misbehave: { kind: "ban-peers-after-pause" } }))
      .enableNodeControl()
      .chaosWith((chaos) => chaos.pause({ at: "30s", for: "6s", targets: "validator-2" }))
      .withRunDuration("10m");
    const run = await simulate(written.build(), { seed: "1" });
    const { lateSinceMs = 0, atMs = 0 } = judged(run.report, "agreement").violations?.[0] ?? {};
    assert.ok((run.events.at(-1)?.t ?? 0) - atMs < 40_000, `the conflict was certain at ${atMs} ms`);
    assert.equal(starved(run, 5_000, 14_000).verdict, "failed");
    assert.equal(starved(run, lateSinceMs, atMs).verdict, "inconclusive");
  },
);

import assert from "node:assert/strict";
import test from "node:test";
import type { NodeControl } from "../../../lib/model/backend/cluster.ts";
import type { ChaosBuilder } from "../../../lib/scenario/builder/chaos.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { one } from "../../../lib/workloads/faults/targets.ts";
import type { CustomWorkload } from "../../../lib/workloads/steps/workload-faults.ts";
import { SLOW } from "../../support/marks.ts";
import { simulate } from "../../support/simulate.ts";

/*
 * Runs that tested little or nothing must not pass. The verdict says why, and names the setting that accepts such a
 * run.
 */

async function coverageOf(written: ReturnType<typeof network>, seed = "1") {
  const { report } = await simulate(written.build(), { seed });
  const judged = report.expectations.find(({ kind }) => kind === "coverage");
  const liveness = report.expectations.find(({ kind }) => kind === "liveness")?.summary ?? "";
  const { summary = "", findings = [] } = judged ?? {};
  return { verdict: report.verdict, why: report.why, summary, findings, liveness };
}

const network = (name: string, validators: number) =>
  scenario(name)
    .topologyWith((t) => t.networkFull().validators(validators).securityParam(40))
    .enableNodeControl();

const killing = (make: (chaos: ChaosBuilder) => ChaosBuilder) =>
  network("kills", 5).chaosWith(make).withRunDuration("150s");

test("a run reports why faults were skipped, and is inconclusive if most are skipped", SLOW, async () => {
  const some = await coverageOf(killing((c) => c.kill({ every: "15s", for: "14s", targets: one() })));
  assert.equal(some.verdict, "passed", some.why);
  assert.match(some.summary, /^3 of 9 planned faults were skipped \(.*at most 1 may be unavailable; /);

  const most = (c: ChaosBuilder) => c.kill({ every: "4s", for: "3s", targets: one() });
  const few = await coverageOf(killing(most));
  assert.equal(few.verdict, "inconclusive");
  const [, skipped, of, percent] =
    /^coverage: (\d+) of (\d+) planned faults were skipped .*; at most 50 % may be skipped, unless .*maxSkippedPercent=(\d+)/.exec(
      few.why,
    ) ?? [];
  assert.ok(Number(skipped) > Number(of) / 2, few.why);
  const allowed = await coverageOf(killing(most).expect("coverage", { maxSkippedPercent: Number(percent) }));
  assert.equal(allowed.verdict, "passed", allowed.why);
});

/** Returns a workload that does something to every node 10 s after the start, and undoes it 20 s later. */
const toAll = (
  act: (control: NodeControl, node: string, signal: AbortSignal) => Promise<void>,
  undo?: typeof act,
): CustomWorkload => ({
  name: "power-cut",
  async start({ clock, cluster, plan, signal }) {
    const each = async (action: typeof act) => {
      for (const { name } of plan.topology.nodes) await action(cluster.control, name, signal);
    };
    await clock.sleep(10_000, signal);
    await each(act);
    await clock.sleep(20_000, signal);
    if (undo) await each(undo);
  },
});

const OUTAGES: Readonly<Record<string, { readonly workload: CustomWorkload; readonly says: RegExp }>> = {
  "all nodes are killed and restarted": {
    workload: toAll(
      (control, node, signal) => control.kill(node, signal),
      (control, node, signal) => control.start(node, signal),
    ),
    says: /no node was up for 2\d(\.\d)?s, from 15\.\ds on.*: the last node, validator-2, ended: SIGKILL/,
  },
  "all nodes are stopped permanently": {
    workload: toAll((control, node, signal) => control.stop(node, signal)),
    says: /no node was up for 40(\.\d)?s, from 15\.\ds on/,
  },
  "all nodes are paused": {
    workload: toAll(
      (control, node, signal) => control.pause(node, signal),
      (control, node, signal) => control.resume(node, signal),
    ),
    says: /no node was up for 2\d(\.\d)?s, .*: the last node, validator-2, was paused/,
  },
  "every link is cut": {
    workload: {
      name: "scissors",
      async start({ clock, cluster, plan, signal }) {
        const names = plan.topology.nodes.map(({ name }) => name);
        const cut = { delayMs: 0, jitterMs: 0, loss: 1 };
        const all = names.flatMap((from) => names.filter((to) => to !== from).map((to) => ({ from, to, ...cut })));
        await clock.sleep(10_000, signal);
        await cluster.control.setLinks(all, signal);
        await clock.sleep(20_000, signal);
        await cluster.control.setLinks([], signal);
      },
    },
    says: /every node was cut off from all others for 20(\.\d)?s, .*: the links between them were cut/,
  },
};

for (const [what, { workload, says }] of Object.entries(OUTAGES)) {
  test(`a full network outage makes the run inconclusive: ${what}`, async () => {
    const written = () => network("outage", 3).withWorkload(workload).expectConsensusLiveness().withRunDuration("50s");
    const { verdict, why, findings, liveness } = await coverageOf(written());
    assert.equal(verdict, "inconclusive", why);
    if (what !== "every link is cut") assert.match(liveness, /; in \d+ slots no node could make a block$/);
    assert.match(findings[0] ?? "", says);
    const enough = /--set expectations\.coverage\.options\.maxOutageMs=(\d+s)/.exec(why)?.[1] as `${number}s`;
    const allowed = await coverageOf(written().expect("coverage", { maxOutage: enough }));
    assert.doesNotMatch(allowed.why, /coverage/);
  });
}

test("a run still passes if all nodes restart together, or if a planned fault kills the hub", async () => {
  const restart = toAll((control, node, signal) => control.restart(node, signal));
  const restarted = await coverageOf(network("restart", 3).withWorkload(restart).withRunDuration("40s"));
  assert.equal(restarted.verdict, "passed", restarted.why);
  const star = scenario("hub")
    .topologyWith((t) => t.networkStar().validators(5).securityParam(40))
    .enableNodeControl()
    .chaosWith((c) => c.kill({ at: "10s", for: "8s", targets: "validator-0" }))
    .withRunDuration("40s");
  const hub = await coverageOf(star);
  assert.equal(hub.verdict, "passed", hub.why);
});

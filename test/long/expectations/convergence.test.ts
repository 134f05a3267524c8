import assert from "node:assert/strict";
import test from "node:test";
import { convergence } from "../../../lib/expectations/convergence.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { minority } from "../../../lib/workloads/faults/targets.ts";
import { SLOW } from "../../support/marks.ts";
import { componentOf, optionsOf, planOf, Recording } from "../../support/recording.ts";
import { simulate } from "../../support/simulate.ts";
import { runVirtually } from "../../support/virtual-run.ts";

const plan = planOf({ validators: 3, executors: 0 });
const faulty = planOf({ validators: 3, executors: 0 }, { workloads: [componentOf("chaos")] });
const judge = (recording: Recording, withinMs = 10_000, of = plan) =>
  convergence.judge({ ...recording.evidence(), plan: of }, optionsOf(convergence, { withinMs }));

/** Restarts validator-2 at 20 s; its new process starts at 24 s. */
function restarted(recording = new Recording(plan)): Recording {
  recording.boot();
  for (let height = 1; height <= 9; height++) recording.block(height);
  return recording
    .opened(2, 1)
    .at(20_000, "fault.planned", { fault: "f0", kind: "restart", target: "validator-2", at: 20_000 })
    .at(20_000, "fault.started", { fault: "f0", kind: "restart", target: "validator-2" })
    .at(21_000, "node.ended", { node: "validator-2", start: 1, expected: true, why: "SIGTERM, as asked" })
    .at(24_000, "node.started", { node: "validator-2", start: 2, handle: "pid 2", by: "fault" })
    .at(24_500, "fault.effective", { fault: "f0", seen: "a new process" });
}

const others = ["validator-0", "validator-1"];

test("the convergence check passes when nodes share a chain again in time", () => {
  const recording = restarted();
  recording.block(10, { slot: 13, on: others }).block(11, { slot: 14 });
  const judgement = judge(recording.closed(40, 11));
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.equal(judgement.figures.slowestMs, 4_500);
});

test("the convergence check reports a node that catches up too late, and how long it took", () => {
  const recording = restarted();
  for (let height = 10; height <= 19; height++) recording.block(height, { slot: height + 3, on: others });
  const judgement = judge(recording.block(20, { slot: 23 }).closed(40, 20));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.findings[0] ?? "", /^f0 \(restart of validator-2\).*22.5s later/);
});

test("a second fault excuses slow convergence only if it starts within the time limit", () => {
  const judged = (next: number) => {
    const recording = restarted();
    for (let height = 10; height <= 15; height++) recording.block(height, { slot: height + 3, on: others });
    recording
      .at(next, "fault.planned", { fault: "f1", kind: "pause", target: "validator-0", at: next })
      .at(next, "fault.started", { fault: "f1", kind: "pause", target: "validator-0" })
      .at(next, "fault.effective", { fault: "f1", seen: "it is paused" })
      .at(next + 1_000, "fault.ended", { fault: "f1" });
    return judge(recording.block(16, { slot: 19 }).closed(40, 16));
  };
  assert.equal(judged(30_000).outcome, "passed");
  assert.match(judged(36_000).findings[0] ?? "", /^f0 \(restart of validator-2\).*14.5s later/);
});

test("the convergence check names a node on a separate branch, and its block", () => {
  const recording = restarted();
  for (let height = 10; height <= 20; height++) {
    recording.block(height, { slot: height + 3, on: others });
    const parent = height === 10 ? "b9" : `x${height - 1}`;
    recording.block(height, { slot: height + 3, branch: "x", parent, on: ["validator-2"] });
  }
  const judgement = judge(recording.closed(40, 20));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /validator-2; at most 10s allowed/);
  assert.match(judgement.findings[0] ?? "", /validator-2 had not converged: it was at height \d+ on block x\d+/);
});

test("the convergence check fails when a node is on the common chain but far behind", () => {
  const recording = restarted();
  recording.block(3, { slot: 13, on: ["validator-2"] });
  for (let height = 10; height <= 20; height++) recording.block(height, { slot: height + 4, on: others });
  assert.equal(judge(recording.closed(40, 20)).outcome, "failed");
});

test("the convergence check is inconclusive if no fault has ended, or if the judged period ends before the time limit", () => {
  const quiet = new Recording(plan).boot().block(1).opened(2, 1).block(2).closed(2, 2);
  assert.match(judge(quiet, 10_000, faulty).summary, /no fault took effect and ended/);
  assert.match(judge(quiet).summary, /^no node was more than 0 slots behind the others, at most 4.2 slots allowed/);
  const short = restarted().block(10, { slot: 13, on: others }).closed(13, 10);
  const judgement = judge(short);
  assert.equal(judgement.outcome, "inconclusive");
  assert.match(judgement.summary, /before 1 fault had been over for 10s/);
});

test("the convergence check refuses a time limit that is too short for healthy nodes", () => {
  const component = componentOf("convergence", { withinMs: 3_000 });
  assert.match(
    convergence.planning?.object?.(optionsOf(convergence, component.options), plan, {} as never)[0]?.message ?? "",
    /within 3s is less than 2 slots of 2s/,
  );
});

const firstSeen: Plan = { ...faulty, consensus: { ...faulty.consensus, tieBreak: "first-seen" } };

/** After its restart, validator-2 builds its own branch up to height 20. Each of its blocks comes `lag` slots late. */
function sideBySide(lag: number): Recording {
  const recording = restarted();
  for (let height = 10; height <= 20; height++) {
    const [slot, parent] = [2 * height - 7, height === 10 ? "b9" : `x${height - 1}`];
    recording.block(height, { slot, on: others });
    recording.block(height, { slot: slot + lag, branch: "x", parent, on: ["validator-2"] });
  }
  return recording;
}

test("if nodes break ties by the first block seen, the convergence check doesn't count the time in which branches are equally long", () => {
  const merged = (lag: number) => sideBySide(lag).block(21, { slot: 35 }).closed(40, 21);
  const judgement = judge(merged(0), 10_000, firstSeen);
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.equal(judgement.figures.slowestMs, 2_500);
  assert.equal(judge(merged(0), 10_000, faulty).outcome, "failed", "other nodes must break a tie at once");
  const behind = judge(merged(1), 10_000, firstSeen);
  assert.equal(behind.outcome, "failed");
  assert.match(behind.findings[0] ?? "", /shared a chain 24.5s later, not counting 22s of ties/);
});

test("the convergence check is inconclusive if nodes that prefer the first block seen are still on equally long branches at the end", () => {
  assert.equal(judge(sideBySide(0).closed(40, 20), 10_000, firstSeen).outcome, "inconclusive");
});

test("the convergence check passes in a run with a killed node, in which nodes break ties by the first block seen", async () => {
  const written = scenario("ties")
    .topologyWith((t) => t.networkFull().validators(4).tieBreak("first-seen").securityParam(30))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ every: "30s", for: "6s" }))
    .expectConvergence()
    .withRunDuration("3m")
    .build();
  const { report } = await simulate(written, { seed: "ties" });
  assert.equal(report.verdict, "passed", report.why);
  assert.equal(report.expectations.find(({ kind }) => kind === "convergence")?.figures["converged"], 5);
});

/** Records 40 slots in which validator-2 shows each block from height 10 on `lag` slots late. */
function lagging(lag: number): Recording {
  const recording = new Recording(plan).boot();
  const shown = [...Array(40).keys()].flatMap((i) => {
    const height = i + 1;
    return height < 10
      ? [{ slot: height, height, on: plan.topology.nodes.map(({ name }) => name) }]
      : [
          { slot: height, height, on: others },
          { slot: height + lag, height, on: ["validator-2"] },
        ];
  });
  recording.opened(2, 1);
  for (const { slot, height, on } of shown.filter((one) => one.slot <= 40).sort((a, b) => a.slot - b.slot)) {
    recording.block(height, { slot, on });
  }
  return recording.closed(40, 40);
}

test("the convergence check names a healthy node only when it lags by more than the limit", () => {
  const judgement = judge(lagging(8));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /^validator-2 fell behind without a fault: up to 8.7 slots behind/);
  assert.match(
    judgement.findings[0] ?? "",
    /^validator-2 was 8.7 slots behind: the others reached height 33 at 66.5s, but it had not by the end of the window/,
  );
  assert.equal(judgement.limits["lagMs"], 10_400);
  assert.equal(judge(lagging(4)).outcome, "passed");
  assert.equal(judge(lagging(100)).figures["stale"], 1);
});

test("the convergence check tolerates lag that is caused by a pause or by slow links", () => {
  const paused = lagging(8);
  paused.events.splice(20, 0, { ...event(paused), type: "node.paused", node: "validator-2", paused: true } as never);
  assert.equal(judge(paused).outcome, "passed");
  const slow = lagging(8);
  const conditions = [{ from: "validator-0", to: "validator-2", delayMs: 9_000, jitterMs: 0, loss: 0 }];
  slow.events.splice(20, 0, { ...event(slow), type: "links.set", conditions } as never);
  assert.equal(judge(slow).outcome, "passed");
});

test("the convergence check doesn't blame other nodes for lacking a withheld block", () => {
  const recording = new Recording(plan).boot().opened(2, 1);
  for (let height = 1; height <= 10; height++) recording.block(height);
  recording.block(11, { slot: 12, branch: "x", parent: "b10", on: ["validator-0"] });
  for (let height = 11; height <= 30; height++) recording.block(height, { slot: height + 9 });
  assert.equal(judge(recording.closed(40, 30)).outcome, "passed");
});

/** Returns time and sequence number for an event that is inserted after the first 20. */
function event(recording: Recording) {
  const { t = 0, seq = 0 } = recording.events[19] ?? {};
  return { v: 1 as const, t, seq };
}

test("the convergence check skips a fault if the next one starts before the nodes have converged", () => {
  const recording = restarted();
  recording
    .at(26_000, "fault.planned", { fault: "f1", kind: "restart", target: "validator-1", at: 26_000 })
    .at(26_000, "fault.started", { fault: "f1", kind: "restart", target: "validator-1" })
    .at(26_100, "node.ended", { node: "validator-1", start: 1, expected: true, why: "SIGTERM, as asked" })
    .at(44_000, "node.started", { node: "validator-1", start: 2, handle: "pid 3", by: "fault" })
    .at(44_100, "fault.effective", { fault: "f1", seen: "a new process" });
  const judgement = judge(recording.block(10, { slot: 23 }).closed(40, 10));
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.deepEqual([judgement.figures.faults, judgement.figures.overtaken], [2, 1]);
});

test("the convergence check passes in a run with restarts, but not with a stricter limit", SLOW, async () => {
  const written = scenario("restarts")
    .topologyWith((t) => t.networkStar().validators(4))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }))
    .expectConvergence({ within: "20s" })
    .withRunDuration("90s")
    .build();
  const run = await runVirtually(written, { seed: "converge", profile: "fast" });
  const judged = run.expectations.find(({ kind }) => kind === "convergence");
  assert.equal(judged?.outcome, "passed", judged?.summary);
  const slowest = Number(judged?.figures.slowestMs);
  const evidence = { plan: run.plan, events: run.events, occupancy: () => 0.9, judgementOf: () => undefined };
  const within = (withinMs: number) => convergence.judge(evidence, optionsOf(convergence, { withinMs })).outcome;
  assert.equal(within(slowest - 1), "inconclusive", "polling may explain that");
  assert.equal(within(slowest), "passed");
});

test("the convergence check measures how long both sides need to share a chain after a partition", async () => {
  const written = scenario("split")
    .topologyWith((t) => t.networkFull().validators(5))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ at: "20s", for: "8s", targets: minority() }))
    .expectConvergence({ within: "10s" })
    .withRunDuration("60s")
    .build();
  const { plan: split, events, report } = await simulate(written, { seed: "split" });
  const judged = report.expectations.find(({ kind }) => kind === "convergence");
  assert.equal(judged?.outcome, "passed", judged?.summary);
  const slowest = Number(judged?.figures["slowestMs"]);
  assert.ok(slowest > 0, judged?.summary);
  const evidence = { plan: split, events, occupancy: () => 0.9, judgementOf: () => undefined };
  const tighter = convergence.judge(evidence, optionsOf(convergence, { withinMs: slowest / 2 }));
  assert.equal(tighter.outcome, "inconclusive");
  assert.match(
    tighter.summary,
    /the slowest after \S+, but may have been anything from 0\S* to \S+, because .* polled/,
  );
});

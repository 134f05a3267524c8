import assert from "node:assert/strict";
import test from "node:test";
import { foldFaultHistories } from "../../lib/expectations/diagnosis/fold-faults.ts";
import { mayFailRequests } from "../../lib/expectations/judging/fault-times.ts";
import { foldWipes } from "../../lib/expectations/judging/wipes.ts";
import { type CustomWorkload, scenario, type WorkloadContext } from "../../lib/index.ts";
import type { NodeControl } from "../../lib/model/backend/cluster.ts";
import { Timeline } from "../../lib/model/evidence/folds/timeline.ts";
import { Narrator } from "../../lib/report/narrator.ts";
import { SLOW } from "../support/marks.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

const [A, B, C] = ["validator-0", "validator-1", "validator-2"] as const;
const CLEAR = { delayMs: 0, jitterMs: 0, loss: 0 };

const network = () =>
  scenario("calls")
    .topologyWith((t) => t.networkFull().validators(3))
    .enableNodeControl()
    .withRunDuration("30s");

const own = (start: CustomWorkload["start"]): CustomWorkload => ({ name: "own", start });
const run = (builder: ReturnType<typeof network>) => simulate(builder.build(), { seed: "1" });

function faultsIn({ events, plan }: SimulatedRun) {
  return foldFaultHistories(events, plan, events.at(-1)?.t ?? 0);
}

/** Returns the lines that a terminal shows above its panel, without the first. */
function linesOf({ events }: SimulatedRun): readonly string[] {
  const narrator = new Narrator("nodes", "screen");
  return events.flatMap((event) => narrator.line(event)?.text ?? []).slice(1);
}

type Calls = (control: NodeControl) => Promise<unknown>;
const linksOfB = (effect: object) => (control: NodeControl) =>
  control.setLinks([A, C].map((to) => ({ from: B, to, ...CLEAR, ...effect })));
const start: Calls = (control) => control.start(B);
const release: Calls = (control) => control.release();

const CALLS: Readonly<Record<string, readonly [begin: Calls, end: Calls, line: string]>> = {
  stop: [(control) => control.stop(B), start, `stopping ${B}`],
  kill: [(control) => control.kill(B), start, `killing ${B}`],
  restart: [(control) => control.restart(B), release, `restarting ${B}`],
  pause: [(control) => control.pause(B), (control) => control.resume(B), `pausing ${B}`],
  partition: [linksOfB({ loss: 1 }), release, `cutting off ${B}`],
  loss: [linksOfB({ loss: 0.3 }), (control) => control.setLinks([]), `dropping packets of ${B}`],
  delay: [linksOfB({ delayMs: 200 }), release, `delaying the links of ${B}`],
  "clock-offset": [(control) => control.setClockOffset(B, -3_000), release, `shifting the clock of ${B}`],
  "power-cut": [
    (control) => Promise.resolve(control.setDisk?.(B, "volatile")).then(() => control.kill(B)),
    (control) => control.release().then(() => control.start(B)),
    `cutting the power of ${B}`,
  ],
};

const calling = (begin: Calls, end: Calls) =>
  own(async ({ clock, cluster, signal }) => {
    await clock.sleep(4_000, signal);
    await begin(cluster.control);
    await clock.sleep(6_000, signal);
    await end(cluster.control);
  });

for (const [kind, [begin, end, line]] of Object.entries(CALLS)) {
  test(`a workload's control call is a fault in the history, and one line in the terminal: ${kind}`, async () => {
    const ran = await run(network().allowFaults("powerCut").withWorkload(calling(begin, end)));
    assert.equal(ran.report.verdict, "passed", ran.report.why);
    const faults = faultsIn(ran);
    assert.deepEqual(
      faults.map(({ name, by, kind, targets, state }) => ({ name, by, kind, targets, state })),
      [{ name: "control call 1", by: "own", kind, targets: [B], state: "healed" }],
    );
    const lastedMs = (faults[0]?.harm.until ?? 0) - (faults[0]?.intended ?? 0);
    assert.equal(Math.round(lastedMs / 6_000), kind === "restart" ? 0 : 1, String(lastedMs));
    assert.deepEqual(linesOf(ran), [`${line} (called by own)`]);
  });
}

test("cutting a node's links through the control API excuses stale state only on that node, and only during the cut", async () => {
  const ran = await run(network().withWorkload(calling(linksOfB({ loss: 1 }), release)));
  const timeline = new Timeline(ran);
  const from = faultsIn(ran)[0]?.intended ?? 0;
  const after = (ms: number) => ({ from: from + ms, to: from + ms });
  assert.ok(timeline.explains("stale-state", after(3_000), B));
  assert.ok(!timeline.explains("stale-state", after(3_000), A));
  for (const ms of [-1_000, 30_000]) assert.ok(!timeline.explains("stale-state", after(ms), B));
  assert.ok(!mayFailRequests(timeline, after(3_000), B));
});

test("a node that was wiped through the control API isn't blamed for losing its final blocks", async () => {
  const wiping = own(async ({ clock, cluster: { control }, signal }) => {
    await clock.sleep(40_000, signal);
    for (const call of ["stop", "wipe", "start"] as const) await control[call](B);
  });
  const ran = await run(network().withWorkload(wiping).withRunDuration("60s"));
  assert.equal(ran.report.verdict, "passed", ran.report.why);
  assert.deepEqual(
    foldWipes(ran.events).map(({ node, isEmpty }) => ({ node, isEmpty })),
    [{ node: B, isEmpty: true }],
  );
});

test("a refused control call isn't recorded as a fault, and leaves the links as they were", async () => {
  const refused = own(async ({ cluster: { control } }) => {
    await assert.rejects(control.wipe(B), { code: "NR-NODE-STATE" });
    await assert.rejects(control.stop("nobody"), { code: "NR-NODE-UNKNOWN" });
    await assert.rejects(control.setLinks([{ from: A, to: B }] as never), /control\.setLinks: conditions\.0\.delayMs/);
    await linksOfB({ delayMs: 50 })(control);
    await assert.rejects(control.setLinks([{ from: A, to: "nobody", ...CLEAR, loss: 1 }]));
  });
  const ran = await run(network().withWorkload(refused));
  assert.equal(ran.report.verdict, "passed", ran.report.why);
  const faults = faultsIn(ran);
  assert.deepEqual(
    faults.map(({ kind }) => kind),
    ["delay"],
  );
  assert.equal(Math.round(((faults[0]?.harm.until ?? 0) - (faults[0]?.intended ?? 0)) / 1_000), 30);
});

test("a refused control call is never shown as a fault that took place", async () => {
  const refused = own(async ({ cluster: { control } }) => {
    await assert.rejects(control.wipe(B));
    await assert.rejects(control.setLinks([{ from: A, to: "nobody", ...CLEAR, delayMs: 50 }]));
  });
  assert.deepEqual(linesOf(await run(network().withWorkload(refused).withRunDuration("10s"))), [
    `delaying packets from ${A} to nobody (called by own)`,
    `delaying packets from ${A} to nobody failed (called by own)`,
  ]);
});

for (const [layout, kind, target, line] of [
  ["networkFull", "loss", A, `dropping packets from ${A} to ${B}`],
  ["networkStar", "partition", B, `cutting off ${B}`],
] as const) {
  test(`a dropped link is a partition only if it cuts a node off: ${layout}`, async () => {
    const dropping = calling((control) => control.setLinks([{ from: A, to: B, ...CLEAR, loss: 1 }]), release);
    const ran = await run(
      network()
        .topologyWith((t) => t[layout]().validators(3))
        .withWorkload(dropping),
    );
    assert.deepEqual(linesOf(ran), [`${line} (called by own)`]);
    assert.deepEqual(
      faultsIn(ran).map((fault) => [fault.kind, fault.target]),
      [[kind, target]],
    );
  });
}

test("control calls from steps are recorded as faults, and an outage that a step causes prints only the step's line", async () => {
  const ran = await run(
    network().steps(async ({ nodes: [, b], faults, ctx }) => {
      await b.kill();
      await b.start();
      await faults.restart({ targets: C });
      await ctx.cluster.control.pause(A);
      await ctx.cluster.control.resume(A);
    }),
  );
  assert.equal(ran.report.verdict, "passed", ran.report.why);
  assert.deepEqual(
    faultsIn(ran).map(({ name, kind, target }) => `${name}: ${kind} ${target}`),
    [`steps 1: restart ${C}`, `control call 1: kill ${B}`, `control call 2: pause ${A}`],
  );
  assert.deepEqual(
    linesOf(ran).map((line) => line.replace(/ \([\d.]+m?s\)$/, "")),
    [`step 1: kill ${B}`, `step 2: start ${B}`, `step 3: inject restart of ${C}`, `pausing ${A} (called by steps)`],
  );
});

test("a failure names the control call that caused it in one short sentence", SLOW, async () => {
  const outage = own(async ({ clock, cluster: { control }, signal }) => {
    await clock.sleep(10_000, signal);
    await control.kill(A);
    await clock.sleep(26_000, signal);
    await control.start(A);
  });
  const { report } = await run(
    network()
      .topologyWith((t) => t.networkStar().validators(3).securityParam(30))
      .wallets(30)
      .transactionsWith((txs) => txs.rate(2))
      .withWorkload(outage)
      .expect("transaction-inclusion", { p95: "8s" })
      .withRunDuration("60s"),
  );
  const [failed, ...others] = report.expectations.filter(({ outcome }) => outcome !== "passed");
  assert.deepEqual(others, []);
  assert.match(failed?.causes?.[0] ?? "", /^killing validator-0 split the star for 26s, and \d+ transactions waited/);
});

test("a custom workload can inject the same faults as steps, and the run completes a fault that outlasts the workloads", async () => {
  const injecting = own(async ({ faults }) => {
    await faults.partition({ targets: B, for: "6s" });
    await faults.kill({ targets: C }, () => Promise.resolve());
    await faults.pause({ targets: A }, () => Promise.resolve());
    await faults.stop({ targets: B, for: "18s" });
  });
  const ran = await run(network().allowFaults("partition").withWorkload(injecting).withRunDuration("24s"));
  assert.equal(ran.report.verdict, "passed", ran.report.why);
  assert.deepEqual(
    faultsIn(ran).map(({ name, kind, state }) => `${name}: ${kind} ${state}`),
    ["own 1: partition healed", "own 2: kill healed", "own 3: pause healed", "own 4: stop healed"],
  );
  assert.equal(ran.events.find((event) => event.type === "workload.ended")?.why, "the drive ended");
  assert.deepEqual(linesOf(ran), [
    `cutting off ${B} (own 1)`,
    `killing ${C} (own 2)`,
    `pausing ${A} (own 3)`,
    `stopping ${B} (own 4)`,
  ]);
});

test("a workload's fault from which the nodes don't recover fails the run, even if the error is caught", async () => {
  const stuck = ({ cluster, faults }: WorkloadContext) =>
    faults.delay({ targets: B, delay: "200ms" }, () => cluster.control.pause(B));
  for (const start of [stuck, (ctx: WorkloadContext) => stuck(ctx).catch(() => undefined)]) {
    const { report } = await run(network().allowFaults("delay").withWorkload(own(start)).withRunDuration("3m"));
    assert.equal(report.verdict, "failed", report.why);
    assert.match(report.why, /^workload own failed: .*recover from the delay/);
  }
});

test("a workload's fault that shows no effect leaves the run inconclusive", async () => {
  const unseen = own(async ({ cluster, faults }) => {
    const pausing = faults.pause({ targets: B, for: "4s" });
    await cluster.control.kill(B);
    await pausing;
  });
  const { report } = await run(network().withWorkload(unseen));
  assert.equal(report.verdict, "inconclusive", report.why);
  assert.match(report.why, /the pause of validator-1 had no visible effect/);
});

test("control.setLinks leaves the links of a planned fault in force", async () => {
  const ran = await run(
    network()
      .chaosWith((chaos) => chaos.partition({ at: "2s", for: "12s", targets: C }))
      .withWorkload(calling(linksOfB({ delayMs: 50 }), (control) => control.setLinks([]))),
  );
  const cuts = ran.events
    .filter((event) => event.type === "links.set")
    .map(({ conditions }) => conditions.filter(({ loss }) => loss === 1).length);
  assert.deepEqual(cuts, [4, 4, 4, 0]);
});

const between = (one: string, ...others: readonly string[]) =>
  others.flatMap((other) => [
    { from: one, to: other, ...CLEAR, loss: 1 },
    { from: other, to: one, ...CLEAR, loss: 1 },
  ]);
const star = (k: number) => network().topologyWith((t) => t.networkStar().validators(3).securityParam(k));

const SPLITS = {
  "a workload's control call": () =>
    network().withWorkload(own(({ cluster }) => cluster.control.setLinks(between(C, A, B)))),
  "a workload's fault": () =>
    network()
      .allowFaults("partition")
      .withWorkload(
        own(({ clock, faults, signal }) => faults.partition({ targets: C }, () => clock.sleep(2e5, signal))),
      ),
  "a step": () =>
    star(10).steps(async ({ nodes: [hub], sleep }) => {
      await hub.stop();
      await sleep("80s");
    }),
};

for (const [who, splitting] of Object.entries(SPLITS)) {
  test(`the agreement check blames no node if ${who} keeps nodes apart until the chain splits`, SLOW, async () => {
    const { report } = await run(splitting().withRunDuration("100s"));
    const { outcome, summary } = report.expectations.find(({ kind }) => kind === "agreement") ?? assert.fail();
    assert.match(`${outcome}: ${summary}`, /^inconclusive: your (partition|stop of validator-0).* outlasted finality/);
    assert.equal(report.verdict, "inconclusive", report.why);
  });
}

test("a pause by a control call doesn't excuse a node that diverges from the others afterwards", SLOW, async () => {
  const { report } = await run(
    network()
      .topologyWith((t) => t.validators(3).nodeConfigPatch(2, { misbehave: { kind: "ban-peers-after-pause" } }))
      .withWorkload(calling((control) => control.pause(C), release))
      .withRunDuration("5m"),
  );
  assert.equal(report.expectations.find(({ kind }) => kind === "agreement")?.outcome, "failed", report.why);
});

test("a run passes even if every node is restarted", SLOW, async () => {
  const restartsAll = own(async ({ clock, cluster, plan, signal }) => {
    for (const { name } of plan.topology.nodes) {
      await cluster.control.restart(name);
      await clock.sleep(2_000, signal);
    }
  });
  const written = scenario("restarts")
    .topologyWith((t) => t.networkFull().validators(4))
    .enableNodeControl()
    .withWorkload(restartsAll)
    .expectConsensusLiveness()
    .withRunDuration("120s");
  const { report, events } = await simulate(written.build(), { seed: "1", profile: "fast" });
  assert.equal(report.verdict, "passed", report.why);
  assert.equal(events.filter(({ type }) => type === "node.started").length, 8);
});

test(
  "control calls that disconnect all nodes from each other leave the run inconclusive, unless they only restart a hub",
  SLOW,
  async () => {
    const stopHub: Calls = (control) => control.stop(A);
    const cutRest: Calls = (control) => stopHub(control).then(() => control.setLinks(between(B, C)));
    const undo: Calls = (control) => control.release().then(() => control.start(A));
    const verdicts = [];
    for (const builder of [
      star(30).withWorkload(calling(stopHub, undo)),
      star(30).withWorkload(calling(stopHub, release)),
      network().withWorkload(calling(cutRest, undo)),
    ]) {
      const { report } = await run(builder);
      verdicts.push(`${report.verdict}${report.why.startsWith("coverage: every node was cut off") ? ", apart" : ""}`);
    }
    assert.deepEqual(verdicts, ["passed", "inconclusive, apart", "inconclusive, apart"]);
  },
);

test("a chaos fault waits for the recovery of a node that a control call keeps paused", SLOW, async () => {
  const pausing = own(async ({ clock, cluster: { control }, signal }) => {
    await clock.sleep(11_000, signal);
    await control.pause(C);
    await clock.sleep(85_000, signal);
    await control.resume(C);
  });
  const { report } = await run(
    network()
      .chaosWith((chaos) => chaos.partition({ at: "4s", for: "8s", targets: C }))
      .withWorkload(pausing)
      .withRunDuration("110s"),
  );
  assert.equal(report.verdict, "passed", report.why);
});

import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import type { SimulationOptions } from "../../lib/deployers/simulation/simulation.ts";
import { compatibility } from "../../lib/expectations/compatibility.ts";
import { foldHistory } from "../../lib/expectations/diagnosis/fold-history.ts";
import { lotteryOf } from "../../lib/model/node/node-kind.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import type { JsonObject } from "../../lib/plan/written.ts";
import { reasonsFor } from "../../lib/report/explanation.ts";
import type { Upgrade } from "../../lib/workloads/faults/kinds/upgrade.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../support/steps.ts";

const two = (patch: JsonObject = { mempoolCapacity: 100 }) => mesh().program("old").program("new", { patch });
/** A patch with an unknown peer. Only the node itself notices the mistake, and then exits. */
const CRASHES = { peers: { neighbours: ["nobody"] } };

function upgraded(options: Partial<Upgrade>, network = two(), simulation: SimulationOptions = {}) {
  const written = network
    .enableNodeControl()
    .chaosWith((chaos) => chaos.maxUnavailable(3).upgrade({ at: "30s", to: "new", ...options }))
    .withRunDuration("100s");
  return simulate(written.build(), { seed: "upgrade", ...simulation });
}

const compatibilityOf = ({ report }: SimulatedRun) =>
  must(
    report.expectations.find(({ kind }) => kind === "compatibility"),
    "the judgement",
  );

const evidenceOf = ({ plan, events }: SimulatedRun) => ({
  plan,
  events,
  occupancy: lotteryOf(referenceKind, plan),
  judgementOf: () => undefined,
});

const laterStarts = ({ events }: SimulatedRun) =>
  events.flatMap((one) => (one.type === "node.started" && one.start > 1 ? [`${one.node} ${one.program?.name}`] : []));

test("a rolling upgrade changes one node after another, and rolls one back", async () => {
  const run = await upgraded({ rollback: "validator-1" });
  assertPassed(run);
  assert.deepEqual(laterStarts(run), ["validator-0 new", "validator-1 new", "validator-2 new", "validator-1 old"]);
  assert.match(compatibilityOf(run).summary, /new accepted \d+ blocks of old, old accepted \d+ blocks of new/);
});

test("upgrading all nodes at once never runs both versions together, and neither does the rollback", async () => {
  const run = await upgraded({ atOnce: true, rollback: true });
  assertPassed(run);
  assert.match(compatibilityOf(run).summary, /in 6 changes of program; no two programs ran side by side/);
});

test("an upgrade or rollback that the end of the run or of the steps cuts short is inconclusive", async () => {
  const chaos = (options: Partial<Upgrade>) =>
    two()
      .enableNodeControl()
      .expect("coverage", { maxSkippedPercent: 100 })
      .chaosWith((one) => one.upgrade({ at: "10s", to: "new", pause: "20s", ...options }));
  const cut = [
    [await upgraded({ at: "75s" }), "validator-2 never changed to new"],
    [await simulateSteps(({ sleep }) => sleep("40s"), chaos({})), "validator-2 never changed to new"],
    [await simulateSteps(({ sleep }) => sleep("60s"), chaos({ rollback: true })), "validator-2 never changed to old"],
  ] as const;
  for (const [{ report }, text] of cut) {
    assert.equal(report.verdict, "inconclusive");
    assert.match(report.why, new RegExp(`an upgrade or rollback is unfinished: ${text}`));
  }
});

test("a repeating upgrade with rollback skips a round that it has no time to finish", async () => {
  const run = await upgraded({ every: "60s", targets: "validator-1", rollback: true });
  assertPassed(run);
  assert.deepEqual(laterStarts(run), ["validator-1 new", "validator-1 old"]);
});

test("a rolling upgrade stops if the new program exits, and the failure names each node's version", async () => {
  const run = await upgraded({}, two(CRASHES));
  const { summary, findings } = compatibilityOf(run);
  assert.equal(run.report.verdict, "failed");
  assert.deepEqual(laterStarts(run), ["validator-0 new"]);
  assert.match(summary, /^validator-0 ended 600ms after its change from old \S+ to new \S+ at/);
  assert.match(findings.join("\n"), /validator-0 logged: .*no entry for nobody/);
  assert.match(run.report.why, /old \S+ on validator-1 and validator-2; new \S+ on validator-0/);
  const reasons = reasonsFor(run.report, [], foldHistory(evidenceOf(run)));
  assert.match(reasons.at(-1)?.culprits.at(-1) ?? "", /^new \S+ on validator-0$/);
});

test("an upgraded node that rejects blocks is excused only if the host machine stalled at that time", async () => {
  const run = await upgraded({ targets: "validator-1" }, two({ misbehave: { kind: "stall" } }));
  const outcomeWith = (ms: number) => {
    const events = [
      ...run.events,
      {
        v: 1,
        seq: run.events.findIndex(({ type }) => type === "window.opened"),
        t: ms,
        type: "machine.stalled",
        ms,
        asleep: false,
      } as const,
    ];
    return compatibility.judge({ ...evidenceOf(run), events }, { minAccepted: 1, maxMissed: 7, rejoinMs: 3_000 })
      .outcome;
  };
  assert.deepEqual([20_000, 600_000].map(outcomeWith), ["failed", "inconclusive"]);
});

test("builds that have exchanged blocks still count as compatible if a node receives no blocks after a quick restart", async () => {
  const network = mesh()
    .program("old")
    .program("new", { patch: { mempoolCapacity: 100 }, nodes: ["validator-0", "validator-2"] });
  const written = network
    .enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ at: "30s", targets: "validator-1" }));
  const run = await simulate(written.withRunDuration("150s").build(), { seed: "deaf" });
  const restart = must(
    run.events.find((event) => event.type === "node.ended" && event.node === "validator-1"),
    "the restart",
  );
  const outcomeIfDownFor = (ms: number) => {
    const events = run.events
      .filter((event) => !(event.type === "chain.view" && event.node === "validator-1" && event.t > restart.t + 10_000))
      .map((event) => (event === restart ? { ...event, t: event.t - ms } : event));
    return compatibility.judge({ ...evidenceOf(run), events }, { minAccepted: 1, maxMissed: 7, rejoinMs: 3_000 })
      .outcome;
  };
  assert.deepEqual([0, 15_000].map(outcomeIfDownFor), ["passed", "failed"]);
});

test("a build that accepts some blocks after an upgrade and then stops isn't excused by the upgrade's quick restart", async () => {
  const written = two()
    .enableNodeControl()
    .chaosWith((chaos) => chaos.upgrade({ at: "30s", to: "new", targets: "validator-1" }));
  const run = await simulate(written.withRunDuration("200s").build(), { seed: "deaf" });
  const events = run.events.filter(
    (one) => !(one.type === "chain.view" && one.node === "validator-1" && one.t > 70_000),
  );
  const options = { minAccepted: 1, maxMissed: 7, rejoinMs: 3_000 };
  assert.match(compatibility.judge({ ...evidenceOf(run), events }, options).summary, /^new \S+ doesn't accept/);
});

test("a build is incompatible if another build's non-empty blocks reach it only by a later download, not by gossip", async () => {
  const network = mesh()
    .program("old")
    .program("new", { patch: { mempoolCapacity: 100 }, nodes: ["validator-0", "validator-1"] });
  const written = network.wallets(20).transactionsWith((t) => t.rate(1));
  const run = await simulate(written.withRunDuration("60s").build(), { seed: "gossip" });
  const seen = run.events.filter((event) => event.type === "block.seen");
  const filled = new Set(seen.filter(({ txs }) => txs.length > 0).map(({ block }) => block));
  const judgedWithLate = (...nodes: string[]) => {
    const events = run.events.map((event) =>
      event.type === "chain.view" && nodes.includes(event.node) && filled.has(event.tip)
        ? { ...event, t: event.t + 5_000 }
        : event,
    );
    // `rejoinMs` is the time that real nodes get to rejoin after a fault. The check must not grant that time at the
    // start of a run.
    return compatibility.judge({ ...evidenceOf(run), events }, { minAccepted: 1, maxMissed: 7, rejoinMs: 63_000 });
  };
  assert.equal(judgedWithLate().outcome, "passed");
  assert.match(judgedWithLate("validator-2").summary, /^old \S+ doesn't get the blocks of new \S+ by gossip: \d+ of /);
  // Blocks that are slow to verify come late to the nodes of both builds.
  assert.equal(judgedWithLate("validator-0", "validator-1", "validator-2").outcome, "passed");
});

test("nodes that discard their state in an upgrade are reported as having lost final blocks", async () => {
  const run = await upgraded({ atOnce: true }, two(), {
    begin: (cluster) => cluster.onEnd(({ node }) => cluster.network.wipe(node)),
  });
  assert.match(compatibilityOf(run).summary, /^validator-0 lost its final block at height \d+ in its change from old/);
  assert.equal(compatibilityOf(run).outcome, "failed");
});

test("a node that discards its state in a rolling upgrade fails, although its peers give it the chain again", async () => {
  const run = await upgraded({}, two(), {
    begin: (cluster) => cluster.onEnd(({ node }) => cluster.network.wipe(node)),
  });
  assert.match(
    compatibilityOf(run).summary,
    /^validator-0 lost its final block .*: it started with a chain of height 0$/,
  );
  assert.equal(run.report.verdict, "failed");
  const early = await upgraded({ at: "8s" }, two(), {
    begin: (cluster) => cluster.onEnd(({ node }) => cluster.network.wipe(node)),
  });
  assert.match(compatibilityOf(early).summary, /^validator-0 lost its \d+ blocks in its change/);
});

test("a discarded chain is noticed without the check chain-rules", async () => {
  const run = await upgraded({}, two().without("chain-rules"), {
    begin: (cluster) => cluster.onEnd(({ node }) => cluster.network.wipe(node)),
  });
  assert.ok(run.events.some(({ type }) => type === "chain.logged"));
  assert.match(compatibilityOf(run).summary, /it started with a chain of height 0$/);
});

test("an upgrade doesn't count if the backend finds the node running an unexpected executable", async () => {
  const run = await upgraded({ targets: "validator-1" }, two(), {
    begin(cluster) {
      const { observe } = cluster;
      const executable = { seen: "/bin/old", isRendered: false };
      Object.assign(cluster, { observe: async (name: string) => ({ ...(await observe(name)), executable }) });
    },
  });
  assert.equal(run.report.verdict, "inconclusive");
  const missed = run.events.find((event) => event.type === "fault.ineffective");
  assert.match(missed?.seen ?? "", /validator-1 runs \/bin\/old, which is not the program new/);
});

test("the compatibility check ignores blocks that a node version missed because of a partition", async () => {
  const written = mesh()
    .topologyWith((t) => t.securityParam(40))
    .program("old")
    .program("new", { patch: { logLevel: "WARN" }, nodes: "validator-2" })
    .expect("compatibility", { maxMissed: 0 })
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ at: "4s", for: "30s", targets: "validator-2" }));
  assertPassed(await simulate(written.build(), { seed: "apart" }));
});

test("a node that a step upgraded keeps its new program on restart, and a later rolling upgrade skips it", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], faults }) => {
    await a.upgrade("new");
    await a.restart();
    await faults.upgrade({ to: "new", pause: "1s", rollback: [b] });
  }, two());
  assertPassed(run);
  assert.deepEqual(
    laterStarts(run),
    ["0 new", "0 new", "1 new", "2 new", "1 old"].map((end) => `validator-${end}`),
  );
});

test("an upgrade step fails if the new program exits, unless the step expects the exit", async () => {
  const failure = failureIn(await simulateSteps(({ nodes: [a] }) => a.upgrade("new"), two(CRASHES)));
  assert.match(failure.seen, /no entry for nobody/);
  const injected = failureIn(await simulateSteps(({ faults }) => faults.upgrade({ to: "new" }), two(CRASHES)));
  assert.match(injected.seen, /validator-0 ended with the program new/);
  const expected = await simulateSteps(async ({ nodes: [a], expect }) => {
    await a.stop();
    await expect(a).toRefuseToStart({ program: "new", saying: /nobody/ });
    await a.start({ program: "old" });
  }, two(CRASHES));
  assertPassed(expected);
});

for (const [program, says] of [
  ["old", /validator-0 already runs the program old/],
  ["nwe", /has no program "nwe"/],
] as const) {
  test(`an upgrade step refuses an upgrade from old to ${program}`, async () => {
    assert.match(wrongUseIn(await simulateSteps(({ nodes: [a] }) => a.upgrade(program), two())).message, says);
  });
}

test("a failed upgrade quotes the first error of the node that exited, not the errors that followed", async () => {
  const lines = ["ERROR no peers", "INFO ready", "ERROR the state is unreadable", "ERROR no start", "", "Exiting..."];
  const written = two(CRASHES).steps(({ nodes: [a] }) => a.upgrade("new"));
  const run = await simulate(written.build(), {
    seed: "exit",
    begin: (cluster) => Object.assign(cluster, { log: () => lines }),
  });
  assert.equal(compatibilityOf(run).findings.at(-1), "validator-0 logged: ERROR the state is unreadable");
});

test("a failed upgrade quotes the cause of the exit, even if other services went on logging after it", async () => {
  const at = (time: string, text: string) => `2027-01-04T21:21:${time}Z ${text}`;
  const cause = at("27.199503", "ERROR runner: the state is unreadable");
  const ready = Array.from({ length: 40 }, (_, i) => at("27.207118", `INFO node: service ${i} is ready`));
  const lines = [at("21.050116", "ERROR chain: no block"), cause, ...ready, at("27.218917", "ERROR relay: closed")];
  const written = two(CRASHES).steps(({ nodes: [a] }) => a.upgrade("new"));
  const run = await simulate(written.build(), {
    seed: "exit",
    begin: (cluster) => Object.assign(cluster, { log: () => lines }),
  });
  assert.equal(compatibilityOf(run).findings.at(-1), `validator-0 logged: ${cause}`);
});

import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { createSharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { all } from "../../lib/workloads/faults/targets.ts";
import { SLOW } from "../support/marks.ts";
import { scratch } from "../support/program.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

const memo = createSharedMemo();
const network = () =>
  scenario("four")
    .topologyWith((t) => t.networkFull().validators(4))
    .expectConsensusLiveness()
    .withRunDuration("90s");
const judged = ({ report }: SimulatedRun, name: string) => report.expectations.find(({ kind }) => kind === name);

test(
  "a node that freezes by itself stays frozen, fails the run, and doesn't relax the liveness check",
  SLOW,
  async () => {
    const run = await simulate(network().build(), {
      seed: "frozen",
      memo,
      begin: (cluster, clock) => clock.at(40_000, () => void cluster.act("validator-2", "pause")),
    });
    assert.equal(run.report.verdict, "failed");
    assert.match(run.report.why, /^no-unexpected-exit: validator-2 stopped answering without a fault/);
    assert.match(judged(run, "no-unexpected-exit")?.findings[0] ?? "", /for good/);
    const { slots, expectedBlocks } = judged(run, "liveness")?.figures ?? {};
    // The expected count omits the first slots, because the nodes had only just started then.
    assert.ok(Number(expectedBlocks) >= 0.9 * (Number(slots) - 2), `${expectedBlocks} blocks in ${slots} slots`);
  },
);

test("the verdict quotes the panic of a node that crashed", async (t) => {
  const folder = scratch(t);
  const run = await simulate(network().build(), {
    seed: "panic",
    memo,
    folder,
    begin: (cluster, clock) =>
      clock.at(40_000, () => {
        // Reading the log writes out the lines that the simulation still holds.
        assert.ok([...cluster.log("validator-2")].length > 0);
        appendFileSync(join(folder, "logs/validator-2.log"), "thread 'main' panicked at src/a.rs:1:2:\nno funds\n");
        cluster.end("validator-2", false, "exit code 101, not by us");
      }),
  });
  assert.equal(
    run.report.why,
    "no-unexpected-exit: validator-2 ended unexpectedly: exit code 101, not by us; it panicked at src/a.rs:1:2: no funds; log-errors: validator-2 panicked in src/a.rs:1:2: no funds; the run ended early, because no-unexpected-exit had failed",
  );
});

test("a network passes a restart and a power cut of all its nodes", SLOW, async () => {
  const written = network()
    .topologyWith((t) => t.validators(3).executors(1))
    .daWith((da) => da.channelRate(2).blobRate(1))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(1))
    .enableNodeControl()
    .chaosWith((c) =>
      c.maxUnavailable(4).restart({ at: "20s", targets: all() }).kill({ at: "50s", for: "6s", targets: all() }),
    )
    .expectConvergence();
  const run = await simulate(written.build(), { seed: "all", memo });
  assert.equal(run.report.verdict, "passed", run.report.why);
  assert.equal(judged(run, "fault-recovery")?.figures["healed"], 2);
  assert.match(judged(run, "transaction-inclusion")?.summary ?? "", /\d+ more found no node during a planned outage/);
  assert.match(judged(run, "coverage")?.summary ?? "", /as planned, no node was up for 6/);
});

test("a run whose nodes all crash before their first block ends at once, with the cause", async () => {
  const slow = network().topologyWith((t) => t.slotDuration("20s"));
  const { report, events } = await simulate(slow.build(), {
    seed: "early",
    begin: (cluster, clock) =>
      clock.at(5_000, () => {
        for (const { planned } of cluster.nodes()) cluster.end(planned.name, false, "exit code 101, not by us");
      }),
  });
  assert.equal(report.errors[0]?.code, "NR-RUN-NODE-DIED", report.why);
  assert.equal(report.errors[0].stage, "baseline");
  assert.match(report.why, /exit code 101/);
  assert.ok((events.at(-1)?.t ?? 0) < 6_000);
});

test("a step that waits for a node fails as soon as that node crashes", async () => {
  const waiting = scenario("waiting")
    .topologyWith((t) => t.validators(2))
    .steps(({ nodes, expect }) => expect(nodes).toReachHeight(500, { within: "10m" }));
  const { report, events } = await simulate(waiting.build(), {
    seed: "crash",
    begin: (cluster, clock) => clock.at(30_000, () => cluster.end("validator-1", false, "exit code 101, not by us")),
  });
  assert.match(report.why, /^steps: .* last seen: validator-1 has ended: exit code 101/);
  assert.ok((events.at(-1)?.t ?? 0) < 31_000);
});

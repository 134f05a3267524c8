import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { SELFTEST_CASES, selftestPlan } from "../../lib/cli/selftest/cases.ts";
import type { Cluster } from "../../lib/model/backend/cluster.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { scratch } from "../support/program.ts";
import { registryOf, type SimulatedRun, simulate } from "../support/simulate.ts";

const NODE = "validator-1";
const report = (message: string) => `thread 'main' panicked at src/a.rs:1:2:\n${message}\n`;
const failedIn = ({ report: { expectations } }: SimulatedRun) =>
  expectations.filter(({ outcome }) => outcome === "failed").map(({ kind }) => kind);
const pair = () => scenario("last").topologyWith((t) => t.validators(2));

/** Returns a folder for a run, and a function that adds lines to the log of {@link NODE} in it. */
function logOf(t: TestContext) {
  const folder = scratch(t);
  const write = (cluster: Cluster, text: string) => {
    // Reading the log writes out the lines that the simulation still holds.
    assert.ok([...(cluster.log?.(NODE) ?? [])].length > 0);
    appendFileSync(join(folder, `logs/${NODE}.log`), text);
  };
  return { folder, write };
}

test("a panic during the last stop fails the run although the node exits with 0, and log rules see it", async (t) => {
  const { folder, write } = logOf(t);
  let cluster: Cluster;
  const written = pair()
    .expectLog({ mustNot: /no flush/ })
    .steps(({ nodes, expect }) => expect(nodes).toReachHeight(2));
  const run = await simulate(written.build(), {
    seed: "last",
    folder,
    begin: (given) => void (cluster = given),
    listener: (event: RunEvent) => {
      if (event.type === "node.stopped" && event.node === NODE) write(cluster, report("no flush"));
    },
  });
  assert.deepEqual(failedIn(run).toSorted(), ["log-errors", "logs"], run.report.why);
  const customs = { workloads: new Map(), expectations: new Map() };
  assert.equal(recheck({ ...run, registry: registryOf([]), customs }).why, run.report.why);
});

for (const [earlier, failed] of [
  ["", []],
  [report("out of turn"), ["log-errors"]],
  [report("disk full"), ["log-errors"]],
] as const) {
  test(`an exit that the run allows excuses only the panic that caused it, with ${earlier.split("\n")[1] ?? "nothing"} logged earlier`, async (t) => {
    const { folder, write } = logOf(t);
    const written = pair().steps(({ sleep }) => sleep("22s"));
    const run = await simulate(written.build(), {
      seed: "allowed",
      folder,
      begin: (cluster, clock) =>
        clock.at(20_000, () => {
          write(cluster, earlier);
          cluster.starts.allowExit(NODE);
          write(cluster, report("disk full") + report("the store is gone"));
          cluster.end(NODE, false, "exit code 101, not by us");
        }),
    });
    assert.deepEqual(failedIn(run), failed, run.report.why);
    assert.doesNotMatch(run.report.why, /2 times|more|store/);
  });
}

for (const verb of ["stop", "kill"] as const) {
  test(`a node is compared with the ledger model before a step's ${verb}`, async () => {
    const written = pair()
      .topologyWith((t) => t.nodeConfigPatch(1, { misbehave: { kind: "miscount-balances" } }))
      .wallet("alice", { notes: [100] })
      .wallet("bob")
      .steps(async ({ nodes: [a, b], wallets: { alice, bob }, expect }) => {
        await expect(await alice.pay(bob, 10, { via: a! })).toBeIncluded();
        await b![verb]();
      });
    const run = await simulate(written.build(), { seed: "stop" });
    assert.match(run.report.why, /^ledger: validator-1 reports a balance of (91|11) /);
  });
}

test("a node's API routes are checked before a step stops it", async () => {
  const written = pair()
    .topologyWith((t) => t.validators(6).nodeConfigPatch(5, { misbehave: { kind: "cut-headers" } }))
    .steps(async ({ nodes, expect }) => {
      await expect(nodes).toReachHeight(3);
      await nodes[5]!.stop();
    });
  const run = await simulate(written.build(), { seed: "stop" });
  assert.match(run.report.why, /^chain-rules: validator-5 listed /);
});

test("a run with steps is extended until the leadership check can decide whether a node has stopped making blocks", async () => {
  const written = pair()
    .topologyWith((t) => t.nodeConfigPatch(1, { misbehave: { kind: "stop-leading" } }))
    .steps(({ nodes, expect }) => expect(nodes).toReachHeight(9));
  const run = await simulate(written.build(), { seed: "drought" });
  assert.match(run.report.why, /^leadership: validator-1 made no block after its start/);
});

test("a run warns if a node never forwards a step's payment to its peers", async () => {
  const warningsWith = async (patch: object) => {
    const written = pair()
      .topologyWith((t) => t.stake(1, 1).nodeConfigPatch(1, { ...patch }))
      .wallet("alice", { notes: [100] })
      .wallet("bob")
      .steps(async ({ nodes: [, b], wallets: { alice, bob } }) => void (await alice.pay(bob, 10, { via: b! })));
    const { report: result } = await simulate(written.build(), { seed: "mute" });
    return result.expectations.flatMap(({ warnings = [] }) => warnings.map(({ kind, node }) => `${kind} ${node}`));
  };
  assert.deepEqual(await warningsWith({}), []);
  const mute = await warningsWith({ misbehave: { kind: "withhold-transactions" } });
  assert.deepEqual(mute, ["transactions-not-passed-on validator-1"]);
});

test(
  "a node that makes blocks in too few of the slots that it won fails, even if no single gap between its blocks is too long",
  SLOW,
  async () => {
    const rare = SELFTEST_CASES.find(({ name }) => name === "lead-rarely") ?? assert.fail("no such case");
    const run = await simulate(selftestPlan(rare), { seed: "1" });
    assert.deepEqual(failedIn(run), ["leadership"]);
    assert.match(run.report.why, /^leadership: validator-2 made a block in only \d+ of the \d+ won slots/);
  },
);

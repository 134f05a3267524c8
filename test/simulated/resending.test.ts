import assert from "node:assert/strict";
import test from "node:test";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { simulate } from "../support/simulate.ts";

/** One node stalls, so the stage `heal` lasts long. Two nodes drop most of what they accept. */
const lossy = () =>
  scenario("long-heal")
    .topologyWith((t) =>
      t
        .networkFull()
        .validators(3)
        .executors(1)
        .nodeConfigPatch(1, { misbehave: { kind: "stall", fromSlot: 3 } })
        .nodeConfigPatch(2, { misbehave: { kind: "drop-transactions", percent: 60 } })
        .nodeConfigPatch(3, { misbehave: { kind: "drop-transactions", percent: 60 } }),
    )
    .withRunDuration("6s");

const TRAFFIC: Readonly<Record<string, readonly [(plan: ScenarioBuilder) => ScenarioBuilder, RunEvent["type"]]>> = {
  transactions: [(plan) => plan.wallets(60).transactionsWith((txs) => txs.rate(5)), "tx.submitted"],
  inscriptions: [(plan) => plan.inscriptionsWith((inscriptions) => inscriptions.rate(4)), "tx.submitted"],
  "channel messages": [(plan) => plan.daWith((da) => da.channelRate(8).blobRate(1)), "inscription.submitted"],
};

for (const [name, [withTraffic, sent]] of Object.entries(TRAFFIC)) {
  test(`lost ${name} are resent while the run waits for a stalled node to heal`, async () => {
    const { events, report } = await simulate(withTraffic(lossy()).build(), { seed: "1" });
    const heal = report.stages.find(({ stage }) => stage === "heal") ?? assert.fail("there was no stage heal");
    assert.ok(heal.ms > 60_000, `heal took only ${heal.ms} ms`);
    const sends = events
      .filter(({ type, t }) => type === sent && t > heal.startedAt)
      .map(({ t }) => t - heal.startedAt);
    assert.ok(sends.length > 0, "nothing was lost");
    assert.ok(Math.min(...sends) < 20_000, `the first was resent ${Math.min(...sends)} ms after the drive`);
  });
}

test("a node isn't blamed for failing to forward transactions while the hub of its star is down", async () => {
  const written = scenario("hub")
    .topologyWith((t) => t.networkStar().validators(3).securityParam(30))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(8).users(10))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ at: "6s", for: "40s", targets: "validator-0" }))
    .withRunDuration("70s")
    .build();
  const { report } = await simulate(written, { seed: "2" });
  const inclusion = report.expectations.find(({ kind }) => kind === "transaction-inclusion");
  assert.notEqual(inclusion?.outcome, "failed", inclusion?.summary ?? "");
  assert.match(inclusion?.summary ?? "", /(\d+) of \1 accepted transactions included/);
});

test("resending a transaction to another node doesn't hide that the first node never forwarded it", async () => {
  const written = scenario("kept")
    .topologyWith((t) =>
      t
        .networkFull()
        .validators(3)
        .stake(2, 1)
        .nodeConfigPatch(2, { misbehave: { kind: "withhold-transactions", percent: 100 } }),
    )
    .operationsWith((ops) =>
      ops.send("payment", { node: "validator-0" }).send("payment", { at: "12s", node: "validator-2" }),
    )
    .withRunDuration("20s")
    .build();
  const { report } = await simulate(written, { seed: "1" });
  const violations = report.expectations.find(({ kind }) => kind === "operations")?.violations ?? [];
  assert.deepEqual(
    violations.map(({ kind, node }) => [kind, node]),
    [["handed-over", "validator-2"]],
  );
});

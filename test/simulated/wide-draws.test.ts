import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { scenario } from "../../lib/index.ts";
import type { Json } from "../../lib/model/plan.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

const violationsOf = ({ report }: SimulatedRun) =>
  report.expectations.flatMap(({ violations = [] }) => violations.map(({ kind, node }) => `${node} ${kind}`));

const three = (misbehave?: Json) =>
  scenario("wide").topologyWith((t) => {
    t.networkFull().validators(3);
    if (misbehave) t.nodeConfigPatch(2, { misbehave });
  });

test("with allowQuorumLoss, a run may stop and restart a majority of nodes, and still fails if a node has lost blocks", async () => {
  const stopping = (misbehave?: Json) =>
    three(misbehave)
      .enableNodeControl()
      .chaosWith((chaos) =>
        chaos
          .maxUnavailable(2)
          .allowQuorumLoss()
          .stop({ at: "25s", for: "15s", targets: ["validator-1", "validator-2"] }),
      )
      .withRunDuration("60s")
      .build();
  const healthy = await simulate(stopping(), { seed: "majority" });
  assert.equal(healthy.report.verdict, "passed", healthy.report.why);
  assert.ok(healthy.events.some(({ type }) => type === "fault.healed"));
  const broken = await simulate(stopping({ kind: "forget-recent-blocks" }), { seed: "majority" });
  assert.ok(violationsOf(broken).includes("validator-2 height-fell-over-restart"), broken.report.why);
});

test("allowQuorumLoss allows neither a wipe of the majority nor a pause of all", () => {
  const all = ["validator-0", "validator-1", "validator-2"];
  for (const [kind, targets] of [
    ["wipe", all.slice(1)],
    ["pause", all],
  ] as const) {
    const written = three()
      .enableNodeControl()
      .chaosWith((chaos) => chaos.maxUnavailable(3).allowQuorumLoss()[kind]({ at: "10s", for: "5s", targets }));
    assert.throws(() => written.build(), /NR-PLAN-QUORUM/);
  }
});

test("with the option age, an operation waits until its notes are final, or until its node has restarted", async () => {
  const written = three()
    .topologyWith((t) => t.securityParam(12))
    .operationsWith((ops) =>
      ops
        .send("join", { age: "final", at: "1s" })
        .send("join", { age: "restarted", at: "1s", wallet: 1, node: "validator-1" })
        .send("wrong", { flaw: "overspend", order: "after", at: "1s", wallet: 2 }),
    )
    .enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ at: "20s", targets: "validator-1" }));
  const { events, report } = await simulate(written.withRunDuration("50s").build(), { seed: "ages" });
  assert.equal(report.verdict, "passed", report.why);
  const made = (n: number) => events.filter((event) => event.type === "operation.made").filter((one) => one.n === n);
  const [split, joined] = made(0);
  const seen = events.filter((event) => event.type === "block.seen");
  const { height } = must(
    seen.find(({ txs }) => txs.includes(split?.tx ?? "")),
    "the block with the notes",
  );
  const view = events.findLast(
    (one) => one.type === "chain.view" && one.node === "validator-0" && one.seq < Number(joined?.seq),
  );
  assert.ok(view?.type === "chain.view" && Number(view.libHeight) >= height);
  const restart = events.find((event) => event.type === "node.started" && event.start === 2);
  assert.deepEqual(
    made(1).map(({ seq }) => seq > Number(restart?.seq)),
    [false, true],
  );
  assert.deepEqual(
    made(2).map(({ role }) => role),
    ["valid", "wrong"],
  );
});

test("the final audit finds a few old blocks that a node has lost", async () => {
  const written = three({ kind: "lose-old-blocks", percent: 5, fromSlot: 52 }).topologyWith((t) => t.securityParam(12));
  const run = await simulate(written.withRunDuration("100s").build(), { seed: "lost" });
  assert.deepEqual(violationsOf(run), ["validator-2 block-vanished"]);
});

test("a node fails if it reports wrong notes only for older blocks", async () => {
  const written = three({ kind: "ignore-named-block", slots: 12 })
    .topologyWith((t) => t.securityParam(30))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(1));
  const run = await simulate(written.withRunDuration("80s").build(), { seed: "older" });
  assert.deepEqual(violationsOf(run), ["validator-2 wrong-older-holdings"], run.report.why);
});

import assert from "node:assert/strict";
import test from "node:test";
import { EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import type { Json } from "../../lib/model/plan.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../lib/plan/written.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../support/marks.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";
import { registry } from "../unit/search/support.ts";

const network = (misbehave?: { readonly [key: string]: Json }) =>
  scenario("prompt")
    .topologyWith((t) => {
      t.networkFull().validators(4);
      if (misbehave) t.nodeConfigPatch(2, { misbehave });
    })
    .expect("promptness")
    .withRunDuration("60s");

const run = (written: ReturnType<typeof network>) => simulate(written.build(), { seed: "prompt" });

/** Judges a run as if no other expectation had failed. */
const judged = ({ plan, events }: Pick<SimulatedRun, "plan" | "events">) =>
  EXPECTATIONS.promptness.judge({ plan, events, occupancy: () => 1, judgementOf: () => undefined }, {});

const found = (ran: Parameters<typeof judged>[0]) => judged(ran).violations?.map(({ kind, node }) => `${kind} ${node}`);

test("healthy nodes pass the promptness check between faults that lose messages", SLOW, async () => {
  const { report } = await run(
    network()
      .wallets(10)
      .transactionsWith((txs) => txs.rate(2))
      .enableNodeControl()
      .chaosWith((chaos) =>
        chaos
          .partition({ at: "5s", for: "6s", targets: "validator-1" })
          .loss({ at: "25s", for: "8s", loss: 0.6, targets: "validator-1" })
          .kill({ at: "50s", for: "10s", targets: "validator-3" }),
      )
      .withRunDuration("100s"),
  );
  const { outcome, summary, figures } = report.expectations.find(({ kind }) => kind === "promptness")!;
  assert.equal(outcome, "passed", summary);
  assert.ok(Number(figures["blocks"]) > 100 && Number(figures["emptySlots"]) > 0, JSON.stringify(figures));
});

test("the promptness check names a node that withholds a few of its blocks", async () => {
  const ran = await run(network({ kind: "withhold-blocks", percent: 30 }));
  assert.ok(found(ran)?.includes("block-not-passed-on validator-2"), judged(ran).summary);
});

test("the promptness check names a node that doesn't forward a few transactions", async () => {
  const withholding = network({ kind: "withhold-transactions", percent: 30 });
  const ran = await run(withholding.wallets(20).transactionsWith((txs) => txs.rate(3)));
  assert.deepEqual(found(ran), ["transaction-not-passed-on validator-2"]);
});

test("the promptness check names a node that skips slots it won, unless a more serious check has failed", async () => {
  const ran = await run(network({ kind: "lead-rarely" }));
  assert.deepEqual(found(ran), ["turn-missed validator-2"]);
  const failed = { outcome: "failed", summary: "", figures: {}, limits: {}, findings: [] } as const;
  const { notJudged } = EXPECTATIONS.promptness.judge({ ...ran, occupancy: () => 1, judgementOf: () => failed }, {});
  assert.equal(notJudged, true);
});

test("the promptness check names a node that makes a block before it is online, or that miscounts its peers", async () => {
  const { plan, events } = await run(network().withRunDuration("30s"));
  assert.equal(found({ plan, events }), undefined);
  const isOnline = (event: RunEvent) => event.type === "node.online" && event.node === "validator-2";
  assert.deepEqual(found({ plan, events: events.filter((event) => !isOnline(event)) }), [
    "led-while-bootstrapping validator-2",
  ]);
  const miscounted = events.map((one) =>
    one.type === "peers.counted" && one.node === "validator-1" ? { ...one, peers: 4 } : one,
  );
  assert.deepEqual(found({ plan, events: miscounted }), ["peers-miscounted validator-1"]);
  const joined = (node: string): RunEvent[] => [
    ...miscounted,
    { v: 1, seq: events.length, t: 0, type: "peer.joined", node },
  ];
  assert.deepEqual(found({ plan, events: joined("validator-0") }), ["peers-miscounted validator-1"]);
  assert.equal(found({ plan, events: joined("validator-1") }), undefined, "a node counts the test peer too");
});

test("a reconnected node may lack its neighbour's pending transaction only if a burst of traffic could have filled the mempool", async () => {
  const cut = network()
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ at: "5s", for: "6s", targets: "validator-1" }));
  const { plan, events } = await run(cut.withRunDuration("30s"));
  const { v, seq, t } = events.findLast(({ type }) => type === "links.set")!;
  const lack = { tx: "ab", acceptedAt: t - 400, pending: ["validator-0"], unknown: ["validator-1"] };
  const after = (kind: string): RunEvent[] => [
    ...events,
    { v, seq, t: t - 2_000, type: "operation.started", n: 1, kind },
    { v, seq, t: t + 900, type: "tx.uneven", ...lack },
  ];
  assert.deepEqual(found({ plan, events: after("payment") }), ["transaction-not-sent-again validator-0"]);
  assert.equal(found({ plan, events: after("byte-burst") }), undefined);
});

test("plan refuses the promptness check for a run in real time", () => {
  assert.throws(
    () => resolve(network().build(), { drawnSeed: "1", deployer: "local" }, registry),
    (thrown) =>
      thrown instanceof RefusedPlan && /can only judge simulated nodes/.test(thrown.problems[0]?.message ?? ""),
  );
});

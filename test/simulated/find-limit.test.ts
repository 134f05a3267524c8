import assert from "node:assert/strict";
import test from "node:test";
import { transactionLimit } from "../../lib/expectations/transaction-limit.ts";
import { txHash } from "../../lib/model/chain/suite.ts";
import type { EventOf, RunEvent } from "../../lib/model/events/events.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import type { TransactionsBuilder } from "../../lib/scenario/builder/transactions.ts";
import type { ConductedRun } from "../support/conduct-run.ts";
import { SLOW } from "../support/marks.ts";
import { componentOf, optionsOf, planOf } from "../support/recording.ts";
import type { Tampering } from "../support/virtual-cluster.ts";
import { runVirtually } from "../support/virtual-run.ts";

/** The profile `fast` has slots of 250 ms, which shortens the durations in these scenarios to an eighth. */
const SLOT_MS = 250;

const searching = (name: string, limit: Parameters<TransactionsBuilder["findLimit"]>[0]) =>
  scenario(name)
    .topologyWith((t) => t.networkStar().validators(2).executors(0))
    .wallets(60)
    .transactionsWith((txs) => txs.findLimit(limit))
    .withRunDuration("20m")
    .build();

/**
 * Simulates nodes that together accept `perSlot` transactions per slot. If more arrive, they refuse every transaction
 * that first arrives within the next four slots, even if it is offered again later.
 */
function taking(perSlot: number): Tampering {
  let now = () => 0;
  let slot = -1;
  let came = 0;
  let closedUntil = 0;
  const offered = new Map<string, { takes: boolean; at: number }>();
  const takesNow = (current: number) => {
    if (current !== slot) [slot, came] = [current, 0];
    if (current >= closedUntil && ++came > perSlot) closedUntil = current + 4;
    return current >= closedUntil;
  };
  return {
    begin(_network, _cluster, clock) {
      now = () => clock.now();
    },
    submit(_node, { tx }) {
      const id = txHash(tx);
      const before = offered.get(id);
      const again = before && (before.takes || now() - before.at < SLOT_MS);
      const takes = again ? before.takes : takesNow(Math.floor(now() / SLOT_MS));
      offered.set(id, { takes, at: now() });
      return takes ? null : { accepted: false, status: 500, reason: "too many" };
    },
  };
}

const SEARCH = { percentile: 80, within: "8s", from: 2, to: 8, precision: 0.2 } as const;

function limitOf(run: ConductedRun) {
  const judged = run.expectations.find(({ kind }) => kind === "transaction-limit");
  assert.ok(judged);
  return judged;
}

const probesOf = (run: ConductedRun) =>
  run.events.filter((event): event is EventOf<"limit.probe"> => event.type === "limit.probe");

test(
  "findLimit finds a network's highest transaction rate to the requested precision, and a recheck agrees",
  SLOW,
  async () => {
    const plan = searching("limit", SEARCH);
    const perSlot = 3;
    const run = await runVirtually(plan, { seed: "limit", profile: "fast", tampering: taking(perSlot) });
    const { outcome, summary, figures, findings } = limitOf(run);
    const { low, high, closed } = figures;
    // A slot has a block with probability 0.9, so a rate of 1 per block is 0.9 transactions per slot.
    const limit = perSlot / 0.9;
    assert.equal(outcome, "passed", `${summary}\n${findings.join("\n")}`);
    assert.ok(closed && Number(low) <= limit && limit <= Number(high), `${low} to ${high} does not hold ${limit}`);
    assert.ok(Number(high) / Number(low) <= 1.2 + 1e-9);
    assert.equal(run.verdict, "passed", run.why);

    const probes = probesOf(run);
    assert.deepEqual(
      probes.slice(0, 3).map(({ rate }) => rate),
      [2, 8, 4],
    );
    for (const { rate, from, countFrom, countUntil, drained } of probes) {
      assert.ok(drained, `${rate}`);
      assert.ok(countFrom - from >= 5_000 - 1e-6, "each rate has a warm-up of within / precision");
      assert.ok(rate > limit || countUntil - countFrom >= 32 * SLOT_MS, `${rate} was counted for too short a time`);
    }
    const numbers = run.events.filter((event) => event.type === "tx.planned").map(({ n }) => n);
    assert.deepEqual(numbers, [...numbers.keys()], "transaction numbers continue from one rate to the next");

    const again = (options: object) =>
      transactionLimit.judge(
        { plan: run.plan, events: run.events, occupancy: () => 0.9, judgementOf: () => undefined },
        optionsOf(transactionLimit, options as never),
      );
    assert.deepEqual(again({}).figures, figures);
    assert.equal(again({ atLeast: 2.5 }).outcome, "passed");
    assert.equal(again({ atLeast: 6 }).outcome, "failed");
    assert.equal(again({ atLeast: limit }).outcome, "inconclusive", "the required rate lies within the interval");
    assert.equal(again({ withinMs: 1 }).outcome, "inconclusive", "no rate is sustained if every transaction is late");
  },
);

test("findLimit reports no limit for a network that sustains the highest rate tried", SLOW, async () => {
  const plan = searching("no-limit", { ...SEARCH, to: 3 });
  const run = await runVirtually(plan, { seed: "no-limit", profile: "fast" });
  const { outcome, summary, figures } = limitOf(run);
  assert.equal(outcome, "inconclusive");
  assert.match(
    summary,
    /^the limit lies above 3 transactions per block: 3, the highest rate, was not shown to overload the network/,
  );
  assert.deepEqual([figures.low, figures.high, figures.probes], [3, null, 2]);
});

test("findLimit is inconclusive if the load generator itself can't sustain the rate", () => {
  const window = [
    { type: "chain.scheduled", chainStart: 0, slotMs: 1_000 },
    { type: "window.opened", slot: 0, height: 0 },
  ];
  const starts = Array.from({ length: 60 }, (_, n) => n).flatMap((n) => [
    { type: "tx.planned", workload: "transactions", n, intended: n * 1_000 },
    { type: "tx.missed", workload: "transactions", n, intended: n * 1_000, why: "late", generator: true },
  ]);
  const probe = {
    workload: "transactions",
    probe: 0,
    rate: 2,
    per: "block",
    from: 0,
    countFrom: 0,
    countUntil: 60_000,
  };
  const stream = [
    ...window,
    ...starts,
    { type: "limit.probe", ...probe, drained: true },
    { type: "window.closed", slot: 60, height: 0 },
  ].map((event, seq) => ({ v: 1, seq, t: seq, ...event })) as unknown as RunEvent[];
  const plan = planOf(
    { validators: 1, executors: 0 },
    { workloads: [componentOf("transactions", { limit: { percentile: 80, withinMs: 1_000, from: 2, to: 8 } })] },
  );
  const judged = transactionLimit.judge(
    { plan, events: stream, occupancy: () => 0.9, judgementOf: () => undefined },
    optionsOf(transactionLimit),
  );
  assert.equal(judged.outcome, "inconclusive");
  assert.match(judged.summary, /the generator could not sustain 2 per block/);
});

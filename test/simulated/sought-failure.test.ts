import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../lib/index.ts";
import { failuresOf } from "../../lib/search/triage/failure.ts";
import { SLOW } from "../support/marks.ts";
import { simulate } from "../support/simulate.ts";

const miscounting = scenario("miscounting")
  .topologyWith((t) => t.validators(3).nodeConfigPatch(2, { misbehave: { kind: "miscount-balances" } }))
  .wallets(10)
  .transactionsWith((txs) => txs.rate(1))
  .withRunDuration("4m")
  .build();

test(
  "a run made for shrinking ends early once it shows the failure being shrunk, but not for another failure",
  SLOW,
  async () => {
    const whole = await simulate(miscounting, { seed: "1", endsAt: { expectation: "ledger", finding: "another" } });
    assert.ok(!whole.events.some(({ type }) => type === "window.cut"));
    const [sought] = failuresOf(whole.report, whole).filter(({ expectation }) => expectation === "ledger");
    assert.ok(sought);

    const otherWay = await simulate(miscounting, { seed: "1", endsAt: { ...sought, way: "another" } });
    assert.ok(!otherWay.events.some(({ type }) => type === "window.cut"));

    const short = await simulate(miscounting, { seed: "1", endsAt: sought });
    assert.ok(failuresOf(short.report, short).some(({ finding }) => finding === sought.finding));
    assert.ok(Number(short.events.at(-1)?.t) < 120_000, `it took ${short.events.at(-1)?.t} ms`);
  },
);

test("a run made for shrinking ends once a node has been behind for too long, and not sooner", async () => {
  const stalling = scenario("stalling")
    .topologyWith((t) => t.validators(3).nodeConfigPatch(2, { misbehave: { kind: "stall", fromSlot: 3 } }))
    .withRunDuration("4m")
    .build();
  const run = await simulate(stalling, { seed: "1", endsAt: { expectation: "keep-up", finding: "node behind" } });
  assert.ok(failuresOf(run.report, run).some(({ finding }) => finding === "node behind"));
  assert.ok(Number(run.events.at(-1)?.t) < 120_000, `it took ${run.events.at(-1)?.t} ms`);
});

test("a run made for shrinking doesn't end early because something is overdue, since the full run might still catch up and pass", async () => {
  const silent = scenario("silent")
    .topologyWith((t) =>
      t
        .validators(3)
        .securityParam(10)
        .nodeConfigPatch(2, { misbehave: { kind: "skip-final-blocks" } }),
    )
    .withRunDuration("60s")
    .build();
  const sought = { expectation: "chain-rules", finding: "final-stream-gap" };
  const run = await simulate(silent, { seed: "1", endsAt: sought });
  assert.ok(failuresOf(run.report, run).some(({ finding }) => finding === sought.finding));
  assert.ok(!run.events.some(({ type }) => type === "window.cut"));
});

test("a run made for shrinking ends once a node has logged the error being shrunk, and records the logs only once", async () => {
  const complaining = scenario("complaining")
    .topologyWith((t) =>
      t.validators(3).nodeConfigPatch(2, { misbehave: { kind: "keep-logging-errors", fromSlot: 3 } }),
    )
    .expect("log-errors", { failOnUnusual: true })
    .withRunDuration("4m")
    .build();
  const whole = await simulate(complaining, { seed: "1", endsAt: { expectation: "log-errors", finding: "another" } });
  assert.ok(!whole.events.some(({ type }) => type === "window.cut"));
  const [sought] = failuresOf(whole.report, whole);
  assert.equal(sought?.expectation, "log-errors");

  const short = await simulate(complaining, { seed: "1", endsAt: sought });
  assert.ok(failuresOf(short.report, short).some(({ finding }) => finding === sought.finding));
  assert.ok(Number(short.events.at(-1)?.t) < 60_000, `it took ${short.events.at(-1)?.t} ms`);
  assert.equal(short.events.filter(({ type }) => type === "log.read").length, 1);
});

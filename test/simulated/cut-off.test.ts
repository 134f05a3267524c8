import assert from "node:assert/strict";
import { test } from "node:test";
import { CodedError } from "../../lib/core/errors.ts";
import { scenario } from "../../lib/index.ts";
import { failuresOf } from "../../lib/search/triage/failure.ts";
import { simulate } from "../support/simulate.ts";

function cutOffAt(atMs: number, bug?: "miscount-balances" | "panic-in-task") {
  const written = scenario("cut")
    .topologyWith((t) =>
      t
        .networkFull()
        .validators(3)
        .nodeConfigPatch(2, bug ? { misbehave: { kind: bug } } : {}),
    )
    .wallets(10)
    .transactionsWith((txs) => txs.rate(1))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.stop({ at: "20s", for: "10s", targets: "validator-1" }))
    .expectConvergence()
    .withRunDuration("4m")
    .build();
  const budget = new AbortController();
  const listener = ({ t }: { t: number }) => {
    if (t >= atMs) budget.abort(new CodedError("NR-CORE-INTERRUPTED", "the budget has ended"));
  };
  return simulate(written, { seed: "1", judgesCutOff: true, interrupt: budget.signal, listener });
}

for (const [bug, check] of [
  ["miscount-balances", "ledger"],
  ["panic-in-task", "log-errors"],
] as const) {
  test(`a trial that is cut off still fails ${check}`, async () => {
    const run = await cutOffAt(100_000, bug);
    assert.deepEqual(new Set(failuresOf(run.report, run).map(({ expectation }) => expectation)), new Set([check]));
  });
}

test("a healthy trial that is cut off neither passes nor fails", async () => {
  for (const atMs of [1, 12_000, 31_000, 39_000]) assert.equal((await cutOffAt(atMs)).report.verdict, "interrupted");
});

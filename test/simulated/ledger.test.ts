import assert from "node:assert/strict";
import test from "node:test";
import { selftestPlan } from "../../lib/cli/selftest/cases.ts";
import { LEDGER_CASES } from "../../lib/cli/selftest/ledger-cases.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";
import { failureIn } from "../support/steps.ts";

const ledgerOf = ({ report }: SimulatedRun) =>
  report.expectations.find(({ kind }) => kind === "ledger") ?? assert.fail(report.why);

const miscounting = () =>
  scenario("ledger")
    .topologyWith((t) =>
      t
        .validators(3)
        .networkFull()
        .nodeConfigPatch(1, { misbehave: { kind: "miscount-balances" } }),
    )
    .wallet("alice", { notes: [100] })
    .wallet("bob");

for (const tested of LEDGER_CASES) {
  test(`only the ledger check catches ${tested.name}`, async () => {
    const run = await simulate(selftestPlan(tested), { seed: "ledger" });
    const { report } = run;
    const failed = report.expectations.filter(({ outcome }) => outcome === "failed").map(({ kind }) => kind);
    assert.deepEqual(failed, ["ledger"], report.why);
    const { summary, findings } = ledgerOf(run);
    for (const name of tested.caught?.names ?? []) assert.match([summary, ...findings].join("\n"), name);
  });
}

test("a wrong balance is traced to its first block, with both values", async () => {
  const written = miscounting().steps(async ({ nodes, wallets: { alice, bob }, expect, sleep }) => {
    await sleep("6s");
    await expect(await alice.pay(bob, 10, { via: nodes[0]! })).toBeIncluded();
    await sleep("8s");
  });
  const run = await simulate(written.build(), { seed: "ledger" });
  const paid = run.events.filter((event) => event.type === "block.seen").find(({ txs }) => txs.length > 0);
  const [violation, ...others] = ledgerOf(run).violations ?? [];
  assert.deepEqual([violation?.kind, violation?.node, others], ["wrong-balance", "validator-1", []]);
  assert.deepEqual(violation?.fields, {
    block: paid?.block,
    height: paid?.height,
    account: "alice",
    said: "91",
    model: "90",
  });
});

test("a step that waits for a balance reads the balance from the node", async () => {
  const written = miscounting().steps(async ({ nodes, wallets: { alice, bob }, expect }) => {
    await alice.pay(bob, 10, { via: nodes[0]! });
    await expect(alice).toHaveBalance(90);
  });
  const run = await simulate(written.build(), { seed: "ledger" });
  const { nodes, seen } = failureIn(run);
  assert.deepEqual(nodes, ["validator-1"]);
  assert.match(seen, /reports a balance of 91 at block \w+, but its chain gives 90/);
});

test("in a healthy run with faults, the ledger check compares every node with its model, and records the result as one event", async () => {
  const written = scenario("ledger")
    .topologyWith((t) => t.validators(4).networkFull())
    .wallets(20)
    .transactionsWith((txs) => txs.rate(2))
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .wipe({ at: "20s", for: "4s", targets: "validator-1" })
        .partition({ at: "60s", for: "8s", targets: "validator-2" }),
    )
    .withRunDuration("100s")
    .build();
  const run = await simulate(written, { seed: "ledger" });
  const { outcome, notJudged, figures, warnings, summary } = ledgerOf(run);
  assert.deepEqual([outcome, notJudged, warnings, figures["nodes"]], ["passed", undefined, undefined, 4], summary);
  for (const name of ["transactions", "balances", "statuses"]) assert.ok(Number(figures[name]) > 50, name);
  assert.equal(run.events.filter(({ type }) => type.startsWith("ledger.")).length, 1);
});

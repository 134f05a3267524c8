import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { builtIn } from "../../../lib/cli/registry.ts";
import { describePlan } from "../../../lib/plan/describe/text.ts";
import type { Settings } from "../../../lib/plan/inputs.ts";
import { lockPlan, readLock } from "../../../lib/plan/lock.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { ChaosOptionsSchema } from "../../../lib/workloads/faults/options.ts";
import { faultSchedule } from "../../../lib/workloads/faults/schedule.ts";
import { one } from "../../../lib/workloads/faults/targets.ts";

const { registry } = builtIn();
const LOGOS = { nodeKind: "logos" };
const NOMOS = { nodeKind: "nomos" };

const star = (validators = 3, executors = 0) =>
  scenario("fit")
    .topologyWith((t) => t.networkStar().validators(validators).executors(executors))
    .withRunDuration("10m");

const example = () =>
  star(3, 2)
    .wallets(50)
    .transactionsWith((txs) => txs.rate(5).users(20))
    .daWith((da) => da.channelRate(1).blobRate(2))
    .expectConsensusLiveness()
    .withRunDuration("90s");

function planned(written: ScenarioBuilder, settings: Partial<Settings> = {}) {
  return resolve(written.build(), { drawnSeed: "1", ...settings }, registry);
}

/** Returns the old and the new value of each field that planning has adjusted to the nodes. */
function changes(written: ScenarioBuilder, settings: Partial<Settings> = {}) {
  const { fitted = [] } = planned(written, settings).plan;
  return Object.fromEntries(
    fitted.map(({ path, from, to }) => [path.replace(/^workloads\.|\.options/g, ""), [from, to]]),
  );
}

function refusedCodes(written: ScenarioBuilder, settings: Partial<Settings>): string[] {
  try {
    planned(written, settings);
  } catch (thrown) {
    assert.ok(thrown instanceof RefusedPlan);
    assert.ok(thrown.problems.every(({ at }) => at !== undefined));
    return thrown.problems.map(({ code }) => code);
  }
  return [];
}

test("a plan that its nodes can run as written records no adjustments", () => {
  assert.equal("fitted" in planned(example()).plan, false);
});

test("planning uses idle wallets before it lowers a transaction rate", () => {
  const load = (rate: number) =>
    star()
      .wallets(50)
      .transactionsWith((txs) => txs.rate(rate).users(20));
  assert.deepEqual(changes(load(10)), { "transactions.users": [20, 30] });
  assert.deepEqual(changes(load(30)), { "transactions.users": [20, 50], "transactions.rate": [30, 16.66] });
  assert.deepEqual(changes(load(30), LOGOS), { "transactions.users": [20, 50], "transactions.rate": [30, 8.33] });
});

test("real nodes with faults get spare wallets, because a fault holds up transactions", () => {
  const written = star()
    .wallets(90)
    .transactionsWith((txs) => txs.rate(5).users(20));
  written.enableNodeControl().chaosWith((chaos) => chaos.restart({ at: "30s" }));
  assert.deepEqual(changes(written, LOGOS), { "transactions.users": [20, 60] });
});

test("planning lowers only those rates of a multi-stage traffic schedule that are too high for the nodes", () => {
  const stages = [
    { for: "1m", rate: 1 },
    { for: "1m", rate: 1, to: 20 },
    { for: "1m", rate: 20 },
  ] as const;
  assert.deepEqual(
    changes(
      star()
        .wallets(90)
        .transactionsWith((txs) => txs.stages(stages)),
      LOGOS,
    ),
    {
      "transactions.stages.1.to": [20, 15],
      "transactions.stages.2.rate": [20, 15],
    },
  );
});

test("planning adds wallets for a load, but never lowers a load that a written limit depends on", () => {
  const load = (wallets: number) =>
    star()
      .wallets(wallets)
      .transactionsWith((txs) => txs.rate(10).users(20));
  const limits: ((made: ReturnType<typeof load>) => ReturnType<typeof load>)[] = [
    (made) => made.expect("transaction-throughput", { atLeast: 5 }),
    (made) => made.expect("transaction-inclusion", { p50: "8s" }),
    (made) => made.expect("resources", { maxResidentMiB: 500 }),
    (made) => made.expect("bench", { p95: "50ms" }),
    (made) => made.expectThreshold("transaction-inclusion.included >= 900"),
    (made) => made.expectThreshold("transaction-inclusion.includedPercent >= 99"),
  ];
  assert.deepEqual(refusedCodes(load(20), {}), []);
  for (const limit of limits) {
    assert.deepEqual(refusedCodes(limit(load(20)), {}), ["NR-PLAN-TX-RATE"], String(limit));
    assert.deepEqual(changes(limit(load(50)), {}), { "transactions.users": [20, 30] }, String(limit));
  }
});

test("planning never adjusts a value that a flag has set", () => {
  const sets = [{ path: "workloads.data-availability.options.blobRate", value: "3", at: "--set" }];
  assert.deepEqual(refusedCodes(example(), { ...NOMOS, sets }), ["NR-PLAN-BLOB-RATE"]);
  const short = planned(example(), { ...LOGOS, durationMs: 60_000 });
  assert.equal(short.plan.durationMs, 60_000);
  assert.ok(short.warnings.some(({ code }) => code === "NR-PLAN-WINDOW"));
});

test("planning lowers the blob rate for nomos nodes, based on both time and blocks", () => {
  assert.deepEqual(changes(example(), NOMOS), {
    "transactions.users": [20, 30],
    "data-availability.blobRate": [2, 0.311],
    "consensus.k": [10, 20],
    "expectations.data-availability.maxBadSharesPercent": [0, 10],
  });
  const slower = example()
    .topologyWith((t) => t.slotDuration("5s"))
    .withRunDuration("5m");
  assert.deepEqual(changes(slower, NOMOS)["data-availability.blobRate"], [2, 0.428]);
});

test("on logos nodes, executors become validators and blobs become inscriptions", () => {
  const { plan, warnings, forecast } = planned(example(), LOGOS);
  assert.deepEqual(plan.topology.nodes.map(({ name, role }) => `${name} ${role}`).slice(2), [
    "validator-2 validator",
    "executor-0 validator",
    "executor-1 validator",
  ]);
  assert.deepEqual(plan.workloads[1]?.options, { rate: 2, per: "block", channels: null, size: 248 });
  assert.deepEqual(
    plan.expectations.filter(({ kind }) => /inclusion|availability/.test(kind)).map(({ kind }) => kind),
    ["transaction-inclusion"],
  );
  assert.ok(forecast.windowSlots >= forecast.shortestWindowSlots);
  assert.deepEqual(warnings, []);
});

test("faults that target executors still hit the same nodes on logos", () => {
  const written = star(3, 2)
    .enableNodeControl()
    .chaosWith((chaos) => {
      chaos.restart({ minDelay: "60s", maxDelay: "60s", includeValidators: false });
      return chaos.pause({ at: "30s", for: "4s", targets: one("executor") });
    });
  const { plan } = planned(written, LOGOS);
  const targets = faultSchedule(plan, v.parse(ChaosOptionsSchema, plan.workloads[0]?.options)).flatMap(
    (fault) => fault.targets,
  );
  assert.deepEqual(new Set(targets), new Set(["executor-0", "executor-1"]));
});

test("planning lengthens a short run for real nodes, but only warns about it for embedded nodes", () => {
  const short = () => star().expectConsensusLiveness().withRunDuration("30s");
  assert.deepEqual(changes(short(), LOGOS), { durationMs: [30_000, 443_000] });
  assert.deepEqual(changes(short()), {});
  assert.deepEqual(
    planned(short()).warnings.map(({ code }) => code),
    ["NR-PLAN-WINDOW"],
  );
});

test("planning spaces out the restarts of nomos nodes to allow for their minimum downtime", () => {
  const full = () =>
    star()
      .topologyWith((t) => t.networkFull().securityParam(20))
      .enableNodeControl();
  const random = full().chaosWith((chaos) =>
    chaos.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }),
  );
  assert.deepEqual(changes(random.withRunDuration("60s"), NOMOS), {
    "chaos.restart.minDelayMs": [10_000, 40_000],
    "chaos.restart.maxDelayMs": [20_000, 50_000],
    "chaos.restart.targetCooldownMs": [30_000, 40_000],
    durationMs: [60_000, 80_000],
  });
  const timed = full().chaosWith((chaos) =>
    chaos.restart({ at: "10s" }).kill({ at: "20s", for: "30s" }).restart({ at: "30s" }),
  );
  assert.deepEqual(changes(timed, NOMOS), {
    "chaos.faults.1.atMs": [20_000, 50_000],
    "chaos.faults.2.atMs": [30_000, 103_000],
  });
  const rolling = full()
    .chaosWith((chaos) => chaos.rollingRestart({ at: "10s" }))
    .withRunDuration("60s");
  assert.deepEqual(changes(rolling, NOMOS), { durationMs: [60_000, 130_000] });
});

test("planning adjusts a default value to the nodes only if the scenario didn't set it explicitly", () => {
  const plain = scenario("fit").topologyWith((t) => t.validators(3));
  assert.deepEqual(changes(plain, LOGOS), { "topology.layout": ["star", "full"] });
  assert.deepEqual(changes(star(), LOGOS), {});
  const exact = example().expect("data-availability", { maxBadSharesPercent: 0 });
  assert.ok(!Object.keys(changes(exact, NOMOS)).some((path) => path.startsWith("expectations.")));
  const hub = () =>
    star(5)
      .enableNodeControl()
      .chaosWith((chaos) => chaos.restart({ at: "10s", targets: "validator-0" }));
  assert.deepEqual(changes(hub(), NOMOS), { "consensus.k": [10, 22] });
  assert.deepEqual(
    refusedCodes(
      hub().topologyWith((t) => t.securityParam(10)),
      NOMOS,
    ),
    ["NR-PLAN-PARTITION"],
  );
});

test("planning keeps 1,000 wallets on nomos nodes, but reduces them and their funds to fit a logos genesis", () => {
  const many = () =>
    star(2)
      .wallets(1_000)
      .transactionsWith((txs) => txs.rate(5).users(500));
  assert.deepEqual(changes(many(), NOMOS), { "consensus.k": [10, 16] });
  assert.deepEqual(changes(many(), LOGOS), {
    "wallets.count": [1_000, 251],
    "wallets.totalFunds": [100_000, 25_100],
    "transactions.users": [500, 251],
  });
});

test("strict planning refuses a plan that needs adjustments, and lists all of them", () => {
  assert.deepEqual(refusedCodes(example(), { ...LOGOS, strict: true }), [
    "NR-PLAN-NODE-KIND",
    "NR-PLAN-NODE-KIND",
    "NR-PLAN-TX-RATE",
    "NR-PLAN-WINDOW",
  ]);
  assert.deepEqual(refusedCodes(example(), { strict: true }), []);
});

test("the plan output and lock file list each adjustment with the old value, the new value and the reason", () => {
  const resolved = planned(example(), NOMOS);
  assert.match(
    describePlan(resolved, registry),
    /fitted to nomos nodes.*\n +- +transactions\.users from 20 to 30: 5 transactions per block need 30 wallets/,
  );
  const lock = JSON.parse(JSON.stringify(lockPlan(resolved.plan, { build: "test", scenarioDigest: null })));
  assert.deepEqual(readLock(lock, "plan.lock.json").plan.fitted, resolved.plan.fitted);
});

test("the fast profile speeds up the chain of logos nodes, and shortens only long runs", () => {
  const fast = (duration: "8m" | "4m" | "90s") =>
    planned(star().withRunDuration(duration), { ...LOGOS, profile: "fast" }).plan;
  assert.deepEqual(fast("8m").consensus, { slotMs: 1_000, k: 20, f: 0.5, tieBreak: "first-seen" });
  assert.deepEqual(
    [fast("8m"), fast("4m"), fast("90s")].map(({ durationMs }) => durationMs),
    [120_000, 120_000, 90_000],
  );
});

test("planning doesn't adjust the chain settings or the duration of an attached run", () => {
  const attached = { name: "attached", attaches: true, capabilities: () => [], needsNodes: [] } as const;
  const written = star().expectConsensusLiveness().withRunDuration("20s").build();
  const settings = { drawnSeed: "1", deployer: attached.name, ...NOMOS };
  const { plan } = resolve(written, settings, { ...registry, deployers: new Map([[attached.name, attached]]) });
  assert.deepEqual([plan.consensus.k, plan.durationMs, plan.fitted], [10, 20_000, undefined]);
});

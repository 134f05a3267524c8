import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import * as v from "valibot";
import { must } from "../../../lib/core/errors.ts";
import { BUILT_IN_EXPECTATIONS, type ExpectationName } from "../../../lib/expectations/built-in.ts";
import { scenario } from "../../../lib/index.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import type { Settings } from "../../../lib/plan/inputs.ts";
import { type ResolvedPlan, resolve } from "../../../lib/plan/resolve.ts";
import type { WrittenPlan } from "../../../lib/plan/written.ts";
import { SLOW } from "../../support/marks.ts";
import { shippedPlan } from "../../support/scenario-file.ts";
import { registry, STANDING_CHECKS } from "./registry.ts";

const chaos = await shippedPlan("chaos");
const dataAvailability = await shippedPlan("data-availability");
const smoke = await shippedPlan("smoke");
const transactions = await shippedPlan("transactions");

function resolved(written: WrittenPlan, settings: Partial<Settings> = {}): ResolvedPlan {
  return resolve(written, { drawnSeed: "drawn", ...settings }, registry);
}

/** Returns the options of the plan's restarts. */
function restartsOf({ plan }: ResolvedPlan): Record<string, unknown> {
  const chaos = must(
    plan.workloads.find(({ kind }) => kind === "chaos"),
    "chaos",
  );
  return chaos.options["restart"] as Record<string, unknown>;
}

const set = (path: string, value: string) => ({ path, value, at: `--set ${path}=${value}` });

test("the bundled scenarios resolve without warnings under both profiles", () => {
  for (const written of [chaos, dataAvailability, smoke, transactions]) {
    for (const profile of ["default", "fast"]) assert.deepEqual(resolved(written, { profile }).warnings, []);
  }
});

test("resolving a plan assigns each node its name, stake and neighbours", () => {
  const neighbours = (written: WrittenPlan) =>
    Object.fromEntries(resolved(written).plan.topology.nodes.map((node) => [node.name, node.neighbours]));
  const base = scenario("shapes").topologyWith((t) => t.validators(2).executors(2).stake(3, 7));
  assert.deepEqual(neighbours(base.build()), {
    "validator-0": ["validator-1", "executor-0", "executor-1"],
    "validator-1": ["validator-0"],
    "executor-0": ["validator-0"],
    "executor-1": ["validator-0"],
  });
  assert.deepEqual(neighbours(base.mapTopology((t) => t.networkChain()).build()), {
    "validator-0": ["validator-1"],
    "validator-1": ["validator-0", "executor-0"],
    "executor-0": ["validator-1", "executor-1"],
    "executor-1": ["executor-0"],
  });
  assert.deepEqual(neighbours(base.mapTopology((t) => t.networkFull()).build())["executor-0"], [
    "validator-0",
    "validator-1",
    "executor-1",
  ]);
  const stakes = resolved(base.build()).plan.topology.nodes.map((node) => node.stake);
  assert.deepEqual(stakes, [1_000, 1_000, 1_000, 7]);
});

const noOtherLimit = {
  maxMissedOrLatePercent: 1,
  p50Ms: null,
  p90Ms: null,
  p99Ms: null,
  p999Ms: null,
  maxMs: null,
  minSamples: null,
};

const STANDING_RULES = STANDING_CHECKS.slice(STANDING_CHECKS.indexOf("chain-rules"));
/** Returns the entries of these expectations with their default options, which their own tests check. */
const withDefaults = (...names: string[]) =>
  names.map((name) => [name, v.parse(must(BUILT_IN_EXPECTATIONS.get(name), name).options, {})]);

test("resolving a plan fills in all defaults and adds each workload's expectations", () => {
  const bare = scenario("bare").topologyWith((t) => t.validators(3).executors(1));
  const { plan } = resolved(bare.build());
  assert.equal(plan.durationMs, 60_000);
  assert.deepEqual(plan.consensus, { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "smaller-id" });
  assert.deepEqual(
    plan.expectations.map(({ name }) => name),
    ["agreement", "no-contradiction", "no-unexpected-exit", "propagation", "keep-up", ...STANDING_RULES],
  );
  const full = bare
    .wallets(9)
    .transactionsWith((t) => t.apply())
    .daWith((d) => d.apply())
    .enableNodeControl();
  const { plan: busy } = resolved(full.chaosWith((c) => c.restart()).build());
  assert.deepEqual(
    busy.workloads.map(({ options }) => options),
    [
      {
        rate: 1,
        per: "block",
        stages: [],
        limit: null,
        users: null,
        othersPercent: 0,
        groups: [],
        invalid: { percent: 0, kinds: ["wrong-signature", "overspend", "double-spend", "unknown-note"] },
      },
      { channels: 1, headroomPercent: 20, blobRate: 1, blobSize: 248, pipeline: 4 },
      {
        restart: {
          minDelayMs: 10_000,
          maxDelayMs: 30_000,
          targetCooldownMs: 60_000,
          includeValidators: true,
          includeExecutors: true,
        },
        faults: [],
        maxUnavailable: 1,
      },
    ],
  );
  assert.deepEqual(
    busy.expectations.map(({ name, options }) => [name, options]),
    [
      ["agreement", {}],
      ["no-contradiction", {}],
      ["no-unexpected-exit", { maxSilenceMs: 30_000 }],
      ["propagation", { maxLostPercent: 10, falseAlarm: 1e-6, afterFaultMs: 90_000 }],
      ["keep-up", { blocks: 2, withinMs: 40_000, afterFaultMs: 70_000 }],
      ...withDefaults(...STANDING_RULES, "ledger"),
      ["coverage", { maxSkippedPercent: 50, maxOutageMs: 3_000 }],
      [
        "transaction-inclusion",
        { minIncludedPercent: 100, maxRefusedPercent: 1, maxDroppedPercent: 1, ...noOtherLimit },
      ],
      [
        "data-availability",
        { minInscribedPercent: 100, minIncludedPercent: 95, minReadPercent: 100, maxBadSharesPercent: 0 },
      ],
      ["fault-recovery", {}],
    ],
  );
});

test("a scenario can reconfigure or disable an expectation by name", () => {
  const written = scenario("judged")
    .topologyWith((t) => t.validators(3).executors(1))
    .wallets(9)
    .transactionsWith((txs) => txs.rate(1))
    .daWith((da) => da.blobRate(1))
    .expect("transaction-inclusion", { minIncludedPercent: 99 })
    .without("data-availability")
    .without("agreement")
    .build();
  assert.deepEqual(
    resolved(written).plan.expectations.map(({ name, options }) => [name, options]),
    [
      ["no-contradiction", {}],
      ["no-unexpected-exit", { maxSilenceMs: 30_000 }],
      ["propagation", { maxLostPercent: 10, falseAlarm: 1e-6, afterFaultMs: 90_000 }],
      ["keep-up", { blocks: 2, withinMs: 40_000, afterFaultMs: 70_000 }],
      ...withDefaults(...STANDING_RULES, "ledger"),
      [
        "transaction-inclusion",
        { minIncludedPercent: 99, maxRefusedPercent: 1, maxDroppedPercent: 1, ...noOtherLimit },
      ],
    ],
  );
});

test("the fast profile scales durations from the scenario, but not those from flags", () => {
  const { plan, writtenMs, forecast } = resolved(chaos, { profile: "fast" });
  assert.equal(plan.timeScale, 0.125);
  assert.deepEqual(plan.consensus, { slotMs: 250, k: 40, f: 0.9, tieBreak: "smaller-id" });
  assert.equal(plan.durationMs, 11_250);
  assert.deepEqual(plan.workloads[2]?.options["restart"], {
    minDelayMs: 1_250,
    maxDelayMs: 2_500,
    targetCooldownMs: 3_750,
    includeValidators: true,
    includeExecutors: true,
  });
  assert.equal(writtenMs.get("durationMs"), 90_000);
  assert.equal(writtenMs.get("workloads.chaos.options.restart.maxDelayMs"), 20_000);
  assert.equal(forecast.driveSlots, resolved(chaos).forecast.driveSlots);

  const cooldown = "workloads.chaos.options.restart.targetCooldownMs";
  const flagged = resolved(chaos, { profile: "fast", durationMs: 30_000, sets: [set(cooldown, "5s")] });
  assert.equal(flagged.plan.durationMs, 30_000);
  assert.equal(restartsOf(flagged)["targetCooldownMs"], 5_000);
  assert.equal(flagged.writtenMs.has("durationMs"), false);
  assert.equal(flagged.writtenMs.has(cooldown), false);
});

test("the fast profile scales custom durations, so they cover the same number of slots", () => {
  const written = scenario("own")
    .topologyWith((t) => t.validators(2).slotDuration("1s"))
    .withWorkload({
      name: "noise",
      options: { pauseMs: 400, deep: [{ gapMs: 8 }], Ms: 3, items: 5 },
      start: async () => {},
    })
    .withRunDuration("50s")
    .build();
  const { plan, warnings } = resolved(written, { profile: "fast" });
  assert.deepEqual(plan.workloads[0]?.options, { pauseMs: 100, deep: [{ gapMs: 2 }], Ms: 3, items: 5 });
  assert.equal(plan.durationMs / plan.consensus.slotMs, 50);
  assert.deepEqual(
    warnings.map(({ code, message }) => `${code} ${message}`),
    ["NR-PLAN-PROFILE the profile fast replaces the slot length of 1000 ms with 250 ms"],
  );
  assert.deepEqual(resolved(written, { profile: "fast", sets: [set("consensus.slotMs", "250ms")] }).warnings, []);
});

test("the fast profile doesn't scale wall-clock durations such as HTTP timeouts", () => {
  const reads = { name: "reads", metrics: ["readMs"], start: async () => {} };
  const gaps = {
    name: "gaps",
    judge: () => ({ outcome: "passed" as const, summary: "", figures: {}, limits: {}, findings: [] }),
  };
  const written = scenario("machines")
    .topologyWith((t) => t.validators(3))
    .wallets(9)
    .transactionsWith((txs) => txs.rate(1))
    .withWorkload({ ...reads, options: { pauseMs: 400, timeoutMs: 400 }, unscaled: ["timeoutMs"] })
    .withExpectation(gaps)
    .expect("coverage", { maxOutage: "8s" })
    .expect("transaction-inclusion", { p90: "8s" })
    .expectConvergence({ within: "32s" })
    .expectThreshold("p95(reads.readMs) < 800ms")
    .expectThreshold("gaps.longestMs < 800ms")
    .expectThreshold("coverage.longestOutageMs < 800ms")
    .expectThreshold("transaction-inclusion.inclusionP90Ms < 800ms")
    .build();
  const { plan, writtenMs } = resolved(written, { profile: "fast" });
  const options = new Map(
    [...plan.workloads, ...plan.expectations].map((component) => [component.name, component.options]),
  );
  assert.deepEqual(options.get("reads"), { pauseMs: 50, timeoutMs: 400 });
  assert.equal(options.get("coverage")?.["maxOutageMs"], 8_000);
  assert.equal(options.get("transaction-inclusion")?.["p90Ms"], 1_000);
  assert.equal(options.get("convergence")?.["withinMs"], 4_000);
  const limits = options.get("thresholds")?.["limits"] as readonly { readonly limitMs: number }[];
  assert.deepEqual(
    limits.map(({ limitMs }) => limitMs),
    [800, 800, 800, 100],
  );
  assert.ok(writtenMs.has("expectations.thresholds.options.limits.3.limitMs"));
  assert.ok(
    !writtenMs.has("expectations.thresholds.options.limits.0.limitMs"),
    "unscaled options are not listed as scaled",
  );
  assert.equal("unscaled" in (plan.workloads[1] ?? {}), false, "the plan's format has no such field");
});

test("the `unscaled` list may only name existing options", () => {
  const build = (options: Record<string, number>) =>
    scenario("unscaled")
      .topologyWith((t) => t.validators(3))
      .withWorkload({ name: "reads", options, unscaled: ["timeout"], start: async () => {} })
      .build();
  assert.throws(() => build({ timeoutMs: 400 }), /unscaled: there is no option "timeout"[^]*Did you mean timeoutMs\?/);
  assert.throws(() => build({}), /there is no option "timeout"[^]*Add it to options\./);
});

test("a custom expectation named coverage replaces the built-in one", () => {
  const judged = { outcome: "passed", summary: "", figures: {}, limits: {}, findings: [] } as const;
  const written = scenario("own-coverage")
    .topologyWith((t) => t.validators(3))
    .enableNodeControl()
    .withExpectation({ name: "coverage", options: { least: 3 }, judge: () => judged })
    .build();
  const found = resolved(written).plan.expectations.filter(({ name }) => name === "coverage");
  assert.deepEqual(found, [{ kind: "custom", name: "coverage", options: { least: 3 }, custom: true }]);
});

test("flags override the environment, which overrides the scenario file", () => {
  const written = scenario("layers")
    .topologyWith((t) => t.validators(2).slotDuration("4s").securityParam(7).activeSlotCoeff(0.5))
    .seed("written")
    .build();
  assert.equal(resolved(written).plan.seed, "written");
  const environment = readEnvironment({
    CONSENSUS_SLOT_TIME: "3",
    CONSENSUS_SECURITY_PARAM: "8",
    NOMOS_RUN_SEED: "environment",
    LOGOS_BLOCKCHAIN_RUN_DEPLOYER: "rigid",
  });
  const { plan, sources } = resolved(written, { environment });
  assert.deepEqual(plan.consensus, { slotMs: 3_000, k: 8, f: 0.5, tieBreak: "smaller-id" });
  assert.equal(plan.seed, "environment");
  assert.equal(plan.deployer, "rigid");
  assert.equal(sources.at("consensus.slotMs"), "CONSENSUS_SLOT_TIME");
  assert.equal(sources.at("deployer"), "LOGOS_BLOCKCHAIN_RUN_DEPLOYER");
  const flags = { environment, seed: "flag", deployer: "local", sets: [set("consensus.slotMs", "5s")] };
  const beaten = resolved(written, flags).plan;
  assert.deepEqual([beaten.seed, beaten.deployer, beaten.consensus.slotMs], ["flag", "local", 5_000]);
});

test("--set addresses list elements by index or name, and updates derived fields", () => {
  const changed = resolved(chaos, {
    sets: [
      set("topology.layout", "chain"),
      set("topology.nodes.executor-1.stake", "500"),
      set("plan.workloads.0.options.users", "null"),
      set("workloads.data-availability.options.blobRate", "0.5"),
      set("workloads.chaos.options.restart.includeExecutors", "false"),
      set("durationMs", "2m"),
    ],
  });
  const { plan } = changed;
  assert.deepEqual(plan.topology.nodes[2]?.neighbours, ["validator-1", "executor-0"]);
  assert.equal(plan.topology.nodes[4]?.stake, 500);
  const [txs, da] = plan.workloads.map(({ options }) => options);
  assert.equal(txs?.["users"], null);
  assert.equal(da?.["blobRate"], 0.5);
  assert.equal(restartsOf(changed)["includeExecutors"], false);
  assert.equal(plan.durationMs, 120_000);
});

test("--set replaces entire lists and objects only in custom options and patches", () => {
  const written = scenario("own")
    .topologyWith((t) => t.validators(2).nodeConfigPatch(1, { http: { timeoutMs: 1_000 } }))
    .withWorkload({ name: "noise", options: { levels: [1], shape: { a: 1 }, label: "x" }, start: async () => {} })
    .withRunDuration("90s")
    .build();
  const { plan } = resolved(written, {
    sets: [
      set("workloads.noise.options.levels", "[2,3]"),
      set("workloads.noise.options.shape", '{"b":2}'),
      set("workloads.noise.options.label", "7"),
      set("topology.nodes.validator-1.configPatch.http.timeoutMs", "2000"),
    ],
  });
  assert.deepEqual(plan.workloads[0]?.options, { levels: [2, 3], shape: { b: 2 }, label: "7" });
  assert.deepEqual(plan.topology.nodes[1]?.configPatch, { http: { timeoutMs: 2_000 } });
});

test("two plans have the same digest only if their seed and settings are equal", () => {
  const one = resolved(chaos, { seed: "7" });
  assert.match(one.digest, /^blake2b-256:[0-9a-f]{64}$/);
  assert.equal(resolved(chaos, { seed: "7" }).digest, one.digest);
  assert.deepEqual(resolved(chaos, { seed: "7" }).plan, one.plan);
  const others = [
    resolved(chaos, { seed: "8" }),
    resolved(chaos, { seed: "7", profile: "fast" }),
    resolved(chaos, { seed: "7", sets: [set("wallets.totalFunds", "5001")] }),
    resolved(smoke, { seed: "7" }),
  ];
  assert.equal(new Set([one, ...others].map(({ digest }) => digest)).size, 5);
});

test("a plan's digest is the same in another process", SLOW, async () => {
  const program = [
    `import { resolve } from ${JSON.stringify(join(import.meta.dirname, "../../../lib/plan/resolve.ts"))};`,
    `import { registry } from ${JSON.stringify(join(import.meta.dirname, "registry.ts"))};`,
    `import { shippedPlan } from ${JSON.stringify(join(import.meta.dirname, "../../support/scenario-file.ts"))};`,
    'process.stdout.write(resolve(await shippedPlan("chaos"), { drawnSeed: "x", seed: "7" }, registry).digest);',
  ].join("\n");
  const run = promisify(execFile);
  const { stdout } = await run(process.execPath, ["--input-type=module-typescript", "--eval", program]);
  assert.equal(stdout, resolved(chaos, { seed: "7" }).digest);
});

test("planning warns about likely forks and about runs that are too short to judge", () => {
  const short = scenario("short")
    .topologyWith((t) => t.validators(5))
    .topologyWith((t) => t.tieBreak("first-seen"))
    .expectConsensusLiveness()
    .withRunDuration("30s")
    .build();
  assert.deepEqual(
    resolved(short).warnings.map(({ code, message, hint }) => `${code} ${message} | ${hint}`),
    [
      'NR-PLAN-FORKS healthy nodes of this network disagree about a final block in 0.286 % of such runs (k 10, ties by first-seen), which fails agreement | Use securityParam(20), or tieBreak("smaller-id").',
      "NR-PLAN-WINDOW the run may be inconclusive: its window of 31 slots detects a chain at half speed with a probability of 90 %; 95 % needs at least 38 slots | Use a run of 44s or more.",
    ],
  );
});

test("planning warns if a plan has no expectations", () => {
  const unjudged = STANDING_CHECKS.reduce(
    (rest, name) => rest.without(name as ExpectationName),
    scenario("unjudged").topologyWith((t) => t.validators(2)),
  ).build();
  assert.deepEqual(
    resolved(unjudged).warnings.map(({ code, message, hint }) => `${code} ${message} | ${hint}`),
    [
      "NR-PLAN-UNJUDGED nothing is judged: every expectation is switched off, so the run always passes | Remove a call to without, or add an expectation.",
    ],
  );
  const judged = scenario("judged")
    .topologyWith((t) => t.validators(2))
    .without("agreement")
    .build();
  assert.deepEqual(resolved(judged).warnings, []);
});

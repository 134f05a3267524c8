import assert from "node:assert/strict";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { METRIC_NAMES } from "../../../lib/nodes/embedded/kind.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import type { SetField, Settings } from "../../../lib/plan/inputs.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { registry, STANDING_CHECKS } from "./registry.ts";
import { problemsOf, scenarioFolder } from "./scenario-files.ts";

/** The checks that have metrics, in the order in which a hint lists them: those that every plan has come first. */
const WITH_METRICS = [...new Set([...STANDING_CHECKS, ...BUILT_IN_EXPECTATIONS.keys()])].filter(
  (name) => name !== "thresholds",
);

/** A scenario that is valid by itself, but not with these flags, environment, backend or node kind. */
interface Case {
  readonly what: string;
  readonly calls?: readonly string[];
  readonly settings?: Partial<Settings>;
  readonly sets?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly problems: readonly string[];
}

const CHAOS = [
  ".topologyWith((t) => t.validators(3).executors(2))",
  ".wallets(50)",
  ".transactionsWith((txs) => txs.rate(5).users(20))",
  ".daWith((da) => da.channelRate(1)",
  "  .blobRate(2))",
  ".enableNodeControl()",
  ".chaosWith((chaos) => chaos.restart({ minDelay: '10s', maxDelay: '20s', targetCooldown: '30s' }))",
  ".expectConsensusLiveness()",
  ".withRunDuration('90s')",
];
const PLAIN = [".topologyWith((t) => t.validators(2)", "  .slotDuration('1500ms'))"];

const MISBEHAVIOURS =
  "The kinds are withhold-blocks, stop-leading, drop-transactions, withhold-transactions, ignore-gossiped-transactions, lose-abandoned-transactions, equivocate, serve-old-tip, lie-about-height, forget-recent-blocks, forget-final-block, misplace-final-block, step-back, keep-first-branch, lead-rarely, build-on-old-block, fail-statuses, fail-balances, run-ahead, misdate-block, cut-headers, lose-old-blocks, change-old-blocks, skip-final-blocks, repeat-final-blocks, doze, accept-double-spends, include-twice, mint-value, miscount-balances, keep-spent-notes, keep-included, forget-statuses, lag-channel-tips, hide-pending, miscount-pending, ignore-named-block, lose-shares, corrupt-shares, withhold-shares, stall, panic-in-task, keep-logging-errors, hang-at-stop, crash-at-stop, ban-peers-after-pause, skip-storing-download, leak-import-workers, trust-blocks. `nomos-run explain KIND` shows the options of a kind.";

const cases: readonly Case[] = [
  {
    what: "unknown misbehaviours and invalid amounts for them",
    calls: [
      ".topologyWith((t) => t.validators(4)",
      "  .nodeConfigPatch(0, { misbehave: { kind: 'sulk' } })",
      "  .nodeConfigPatch(1, { misbehave: { kind: 'equivocate', percent: 0 } })",
      "  .nodeConfigPatch(2, { misbehave: { kind: 'stall', percent: 50 } })",
      "  .nodeConfigPatch(3, { misbehave: 'stall' }))",
    ],
    problems: [
      `:4 NR-PLAN-VALUE nodeConfigPatch(0, ...) for validator-0: misbehave.kind: unknown misbehaviour "sulk" | ${MISBEHAVIOURS}`,
      `:5 NR-PLAN-VALUE nodeConfigPatch(1, ...) for validator-1: misbehave.percent: Invalid value: Expected >0 but received 0 | ${MISBEHAVIOURS}`,
      `:6 NR-PLAN-VALUE nodeConfigPatch(2, ...) for validator-2: misbehave.percent: Invalid key: Expected never but received "percent" | ${MISBEHAVIOURS}`,
      `:7 NR-PLAN-VALUE nodeConfigPatch(3, ...) for validator-3: misbehave: Invalid type: Expected Object but received "stall" | ${MISBEHAVIOURS}`,
    ],
  },
  {
    what: "unknown fields of a node's configuration",
    calls: [
      ".topologyWith((t) => t.validators(2)",
      "  .nodeConfigPatch(0, { loglevel: 'DEBUG' })",
      "  .nodeConfigPatch(1, { dispersalTimeoutSecs: 20 }))",
    ],
    problems: [
      ":4 NR-PLAN-VALUE nodeConfigPatch(0, ...) for validator-0: loglevel: the embedded node has no such field | Did you mean logLevel? See docs/background/embedded-node.md for all fields.",
      ":5 NR-PLAN-VALUE nodeConfigPatch(1, ...) for validator-1: dispersalTimeoutSecs: the embedded node has no such field | Available: version, name, role, leaderSecret, genesis, genesisId, consensus, da, chainStartMs, clockOffsetMs, http, peers and 6 more. See docs/background/embedded-node.md for all fields.",
    ],
  },
  {
    what: "unknown tasks, and unknown or invalid options of tasks",
    calls: [
      ...PLAIN,
      ".withRunDuration('60s')",
      ".setup('setup-circuit')",
      ".setup('setup-circuits', { versio: 'v1' })",
      ".setup('doctor', { backend: 'cloud' })",
    ],
    problems: [
      ":6 NR-TASK-UNKNOWN there is no task setup-circuit | Did you mean setup-circuits? This file, or nomos.tasks.ts next to it, can export custom tasks.",
      ":7 NR-TASK-OPTION task setup-circuits has no option versio | Did you mean version? Options: version, dir, platform, url, archive, sha256, kzg, kzg-url, kzg-rev, kzg-sha256.",
      ':8 NR-TASK-OPTION task doctor can\'t use backend "cloud": it must be one of local, compose, k8s | backend is: one of local, compose, k8s.',
    ],
  },
  {
    what: "an unknown backend, node kind and profile",
    settings: { deployer: "lokal", nodeKind: "embeded", profile: "quick" },
    problems: [
      '--profile NR-PLAN-PROFILE there is no profile "quick" | Available: default, fast.',
      '--backend NR-PLAN-UNKNOWN there is no backend "lokal" | Did you mean local? Available: local, rigid.',
      '--node-kind NR-PLAN-UNKNOWN there is no node kind "embeded" | Did you mean embedded? Available: embedded, strict.',
    ],
  },
  {
    what: "an unknown backend in the environment, and an empty seed",
    settings: { seed: "" },
    env: { NOMOS_RUN_DEPLOYER: "docker" },
    problems: [
      "--seed NR-PLAN-VALUE the seed is empty | Write --seed TEXT, or leave it out for a random seed.",
      'NOMOS_RUN_DEPLOYER NR-PLAN-UNKNOWN there is no backend "docker" | Available: local, rigid.',
    ],
  },
  {
    what: "faults that the backend can't inject",
    settings: { deployer: "rigid" },
    problems: [
      ":9 NR-PLAN-CAPABILITY the workload chaos needs node.restart, but the backend rigid can't do that | Use a backend that can: local.",
    ],
  },
  {
    what: "a rate per second above what the users can send",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".wallets(30)",
      ".transactionsWith((txs) => txs.ratePerSecond(9))",
      ".withRunDuration('60s')",
    ],
    problems: [
      ":5 NR-PLAN-TX-RATE 30 wallets can't send 9 transactions per second (20 per block): each is busy for 3 blocks (1 until inclusion, 2 more before it sends again), which allows 10 per block | Use wallets(60), or ratePerSecond(4.5).",
    ],
  },
  {
    what: "stages that last longer than the drive, and a rate that no block can hold",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".wallets(4000)",
      ".transactionsWith((txs) => txs.stages([{ for: '2m', rate: 1 }, { for: '30s', ratePerSecond: 500 }]))",
      ".withRunDuration('60s')",
    ],
    problems: [
      ":5 NR-PLAN-IMPOSSIBLE 1110 transactions per block don't fit: a block holds 1024 | Use a rate of at most 1024 per block.",
      ":5 NR-PLAN-IMPOSSIBLE the stages last 150s, but the run lasts only 60s | Use a run of at least 150s, or shorter stages.",
    ],
  },
  {
    what: "a search with too few wallets",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".wallets(50)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 95, within: '20s', from: 1, to: 50 }))",
      ".withRunDuration('10h')",
    ],
    problems: [
      ":5 NR-PLAN-TX-RATE 50 wallets are too few for a search up to 50 transactions per block: each wallet can be busy for 20s (9 blocks) until inclusion and 2 more blocks | Use wallets(550), or to: 4.54, or a shorter time limit (within).",
    ],
  },
  {
    what: "a search that takes longer than the drive",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".wallets(300)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 95, within: '10s', from: 1, to: 20 }))",
    ],
    problems: [
      ':5 NR-PLAN-IMPOSSIBLE the search tries up to 9 rates and may take 4230s, but the run lasts only 60s | Use withRunDuration("71m"), a shorter time until inclusion, a narrower range, or a lower precision.',
    ],
  },
  {
    what: "a search that ends below the rate that must be sustained",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".wallets(150)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 95, within: '10s', from: 2, to: 10, atLeast: 30 }))",
      ".withRunDuration('120m')",
    ],
    problems: [
      ":5 NR-PLAN-EXPECTATION the search tries 10 transactions per block at most, so it can't show that 30 are sustained | Extend the search to 30 or more, or lower atLeast to 10.",
    ],
  },
  {
    what: "transaction-limit without findLimit",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".wallets(10)",
      ".transactionsWith((txs) => txs.rate(1))",
      ".expect('transaction-limit', { atLeast: 3 })",
    ],
    problems: [
      ":6 NR-PLAN-EXPECTATION the expectation transaction-limit has nothing to judge: the plan doesn't have the workload that it checks | Add the workload, or remove the call to expect.",
    ],
  },
  {
    what: "faults and rates that the node kind doesn't support",
    settings: { nodeKind: "strict" },
    problems: [
      ":7 NR-PLAN-BLOB-RATE 2 blobs per block are more than 2 channels can carry: each carries one blob in 14.38s, which allows 0.309 | Use channelRate(11), or blobRate(0.309).",
      ":9 NR-PLAN-CAPABILITY the workload chaos needs node.restart, but the node kind strict can't do that | Use a node kind that can: embedded.",
    ],
  },
  {
    what: "node control on a backend without it",
    calls: [".topologyWith((t) => t.validators(2))", ".enableNodeControl()"],
    settings: { deployer: "rigid" },
    problems: [
      ":4 NR-PLAN-CAPABILITY node control needs node.restart, but the backend rigid can't do that | Use a backend that can: local.",
    ],
  },
  {
    what: "a custom workload that needs a missing capability",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".enableNodeControl().withWorkload({ name: 'split', needs: ['link.partition'], start: async () => {} })",
    ],
    problems: [
      ":4 NR-PLAN-CAPABILITY the workload split needs link.partition, but the backend local can't do that | No backend can: remove it.",
    ],
  },
  {
    what: "fractions of a second as slots of a node kind that needs whole seconds",
    calls: PLAIN,
    settings: { nodeKind: "strict" },
    problems: [
      ":4 NR-PLAN-SLOT the plan has slots of 1500 ms, but strict nodes need a multiple of 1000 ms | Use a slot of 2000 ms.",
    ],
  },
  {
    what: "the profile fast on nodes that need whole seconds",
    calls: [".topologyWith((t) => t.validators(2))"],
    settings: { nodeKind: "strict", profile: "fast" },
    problems: [
      "--profile NR-PLAN-PROFILE the profile fast has slots of 250 ms, but strict nodes need a multiple of 1000 ms | Remove the profile, or use the node kind embedded.",
    ],
  },
  {
    what: "a run of less than two slots",
    calls: [".topologyWith((t) => t.validators(2))", ".withRunDuration('3s')"],
    problems: [":4 NR-PLAN-RUN-SHORT a run of 3s has 1 slot of 2s | Use at least 4s."],
  },
  {
    what: "a run that a flag makes too short",
    calls: [".topologyWith((t) => t.validators(2))", ".withRunDuration('3m')"],
    settings: { durationMs: 1_000 },
    problems: ["--duration NR-PLAN-RUN-SHORT a run of 1s has 0 slots of 2s | Use at least 4s."],
  },
  {
    what: "a run that would last for years",
    calls: [".topologyWith((t) => t.validators(2))", ".withRunDuration('9000h')"],
    problems: [
      ":4 NR-PLAN-RUN-LONG the drive has 16200000 slots and finality takes 17 more, but at most 100000 can be judged | Use a shorter run, a smaller security parameter, or longer slots.",
    ],
  },
  {
    what: "finality that takes too long to judge",
    sets: ["consensus.k=90000"],
    problems: [
      "--set consensus.k=90000 NR-PLAN-RUN-LONG the drive has 45 slots and finality takes 100319 more, but at most 100000 can be judged | Use a shorter run, a smaller security parameter, or longer slots.",
    ],
  },
  {
    what: "blocks that are too rare",
    sets: ["consensus.f=0.0001"],
    problems: [
      "--set consensus.f=0.0001 NR-PLAN-CONSENSUS only 1e-4 of the slots would have a block, one every 20000s | Use an active slot coefficient that gives at least 0.1 %.",
    ],
  },
  {
    what: "restarts that don't fit into the run",
    settings: { durationMs: 20_000 },
    problems: [
      ":9 NR-PLAN-IMPOSSIBLE no restart fits into 20s: the first starts after 10s at the earliest, and needs up to 13s to heal | Use a withRunDuration of at least 23s, or a shorter minDelay.",
    ],
  },
  {
    what: "expectations without anything to judge, and switching off missing ones",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".expect('transaction-inclusion', { maxRefusedPercent: 2 })",
      ".without('data-availability')",
    ],
    problems: [
      ":4 NR-PLAN-EXPECTATION the expectation transaction-inclusion has nothing to judge: the plan doesn't have the workload that it checks | Add the workload, or remove the call to expect.",
      ':5 NR-PLAN-EXPECTATION without("data-availability"): the plan doesn\'t have this expectation | Remove the call.',
    ],
  },
  {
    what: "thresholds on figures and metrics that the plan doesn't have",
    calls: [
      ".topologyWith((t) => t.validators(2))",
      ".withWorkload({ name: 'reads', metrics: ['readMs', 'failures'], start: async () => {} })",
      ".withWorkload({ name: 'mute', start: async () => {} })",
      ".expectThreshold('livenes.blocks > 3')",
      ".expectThreshold('agreement.highest > 3')",
      ".expectThreshold('max(mempool_pending) < 3')",
      ".expectThreshold('max(reads.writeMs) < 3s')",
      ".expectThreshold('count(reeds.failures) == 0')",
      ".expectThreshold('count(mute.failures) == 0')",
      ".expectThreshold('transaction-inclusion.inclusionP99Ms < 10s')",
    ],
    problems: [
      `:6 NR-PLAN-EXPECTATION livenes.blocks > 3 can't be checked: the plan has no expectation livenes | Did you mean liveness? Available: ${WITH_METRICS.join(", ")}.`,
      ":7 NR-PLAN-EXPECTATION agreement.highest > 3 can't be checked: agreement has no figure highest | Did you mean highestFinal? Available: naturalConflict, nodes, highestFinal, lowestFinal, firstConflict.",
      `:8 NR-PLAN-EXPECTATION max(mempool_pending) < 3 refers to the metric mempool_pending, which no node exports | Did you mean tx_mempool_pending_items? Available: ${METRIC_NAMES.join(", ")}.`,
      ":9 NR-PLAN-EXPECTATION max(reads.writeMs) < 3s refers to the metric writeMs, which reads doesn't declare | Available: readMs, failures.",
      ":10 NR-PLAN-EXPECTATION count(reeds.failures) == 0 refers to reeds, but the plan has no custom workload or expectation of that name | Did you mean reads? Available: reads, mute.",
      ':11 NR-PLAN-EXPECTATION count(mute.failures) == 0 refers to a metric of mute, which declares no metrics | Add metrics: ["failures"] to mute.',
      `:12 NR-PLAN-EXPECTATION transaction-inclusion.inclusionP99Ms < 10s can't be checked: the plan has no expectation transaction-inclusion | Add the expectation transaction-inclusion to the scenario. It currently has ${STANDING_CHECKS.join(", ")}, coverage.`,
    ],
  },
  {
    what: "paths of unknown fields",
    sets: ["workloads.0.options.rat=7", "rate=7", "consensus=5", "topology.nodes.validator-9.stake=4"],
    problems: [
      '--set workloads.0.options.rat=7 NR-PLAN-SET-PATH "workloads.0.options.rat" is not a field of this plan | Did you mean workloads.transactions.options.rate? plan --json shows all fields.',
      '--set rate=7 NR-PLAN-SET-PATH "rate" is not a field of this plan | Did you mean workloads.transactions.options.rate? plan --json shows all fields.',
      '--set consensus=5 NR-PLAN-SET-VALUE "consensus" can\'t be "5" | It must be set field by field.',
      '--set topology.nodes.validator-9.stake=4 NR-PLAN-SET-PATH "topology.nodes.validator-9.stake" is not a field of this plan | Did you mean topology.nodes.validator-0.stake? plan --json shows all fields.',
    ],
  },
  {
    what: "fields that other settings determine",
    sets: ["seed=7", "topology.nodes.0.neighbours=[]", "da.shares=4", "workloads.0.kind=chaos", "plan.timeScale=2"],
    problems: [
      '--set seed=7 NR-PLAN-SET-PATH "seed" can\'t be set | Use --seed.',
      "--set topology.nodes.0.neighbours=[] NR-PLAN-SET-PATH \"topology.nodes.0.neighbours\" can't be set | The layout determines a node's peers: set topology.layout.",
      '--set da.shares=4 NR-PLAN-SET-PATH "da.shares" can\'t be set | The nodes and their kind determine it.',
      '--set workloads.0.kind=chaos NR-PLAN-SET-PATH "workloads.0.kind" can\'t be set | Choose workloads in the scenario file.',
      '--set plan.timeScale=2 NR-PLAN-SET-PATH "plan.timeScale" can\'t be set | The profile determines it: use --profile.',
    ],
  },
  {
    what: "values of the wrong type",
    sets: [
      "workloads.transactions.options.rate=fast",
      "durationMs=90 seconds",
      "workloads.chaos.options.restart.includeExecutors=1",
      "topology.layout=ring",
    ],
    problems: [
      '--set workloads.transactions.options.rate=fast NR-PLAN-SET-VALUE "workloads.transactions.options.rate" can\'t be "fast" | It must be a number.',
      '--set durationMs=90 seconds NR-PLAN-SET-VALUE "durationMs" can\'t be "90 seconds" | It must be a duration such as "90s", or a number of milliseconds.',
      '--set workloads.chaos.options.restart.includeExecutors=1 NR-PLAN-SET-VALUE "workloads.chaos.options.restart.includeExecutors" can\'t be "1" | It must be true or false.',
      '--set topology.layout=ring NR-PLAN-VALUE topology.layout is "ring" | It must be "star" or "chain" or "full".',
    ],
  },
  {
    what: "whole numbers that would be rounded",
    sets: [
      "workloads.transactions.options.rate=9007199254740993",
      "expectations.liveness.options.power=12345678901234567890",
      "durationMs=12345678901234567890",
      "workloads.transactions.options.limit=9007199254740993",
    ],
    problems: [
      '--set workloads.transactions.options.rate=9007199254740993 NR-PLAN-SET-VALUE "workloads.transactions.options.rate" can\'t be "9007199254740993" | It must be a number that can be stored exactly: 9007199254740993 would become 9007199254740992.',
      '--set expectations.liveness.options.power=12345678901234567890 NR-PLAN-SET-VALUE "expectations.liveness.options.power" can\'t be "12345678901234567890" | It must be a number that can be stored exactly: 12345678901234567890 would become 12345678901234567000.',
      '--set durationMs=12345678901234567890 NR-PLAN-SET-VALUE "durationMs" can\'t be "12345678901234567890" | It must be a number that can be stored exactly: 12345678901234567890 would become 12345678901234567000.',
      '--set workloads.transactions.options.limit=9007199254740993 NR-PLAN-SET-VALUE "workloads.transactions.options.limit" can\'t be "9007199254740993" | It must be a number that can be stored exactly, or text in quotes: 9007199254740993 would become 9007199254740992.',
    ],
  },
  {
    what: "values out of range",
    sets: [
      "consensus.f=1.5",
      "consensus.k=0.5",
      "consensus.slotMs=0",
      "wallets.totalFunds=10",
      "workloads.data-availability.options.pipeline=0",
      "expectations.liveness.options.power=1",
      "topology.nodes.executor-1.stake=0",
    ],
    problems: [
      "--set consensus.slotMs=0 NR-PLAN-SLOT the plan has slots of 0 ms, but embedded nodes need a multiple of 1 ms | Use a slot of 2000 ms.",
      "--set consensus.k=0.5 NR-PLAN-CONSENSUS the security parameter must be a whole number of at least 1, not 0.5 | Use 10, the default, or another whole number.",
      "--set consensus.f=1.5 NR-PLAN-CONSENSUS the active slot coefficient must be above 0 and at most 1, not 1.5 | Use 0.9, the default, or another number in that range.",
      "--set workloads.data-availability.options.pipeline=0 NR-PLAN-VALUE pipeline is 0 | pipeline must be at least 1.",
      "--set expectations.liveness.options.power=1 NR-PLAN-VALUE power is 1 | power must be below 1.",
      "--set topology.nodes.executor-1.stake=0 NR-PLAN-VALUE topology.nodes.executor-1.stake is 0 | It must be at least 1.",
      "--set wallets.totalFunds=10 NR-PLAN-FUNDS 10 tokens are too few for 50 wallets: each needs at least 1 | Use at least 50 tokens, or at most 10 wallets.",
    ],
  },
  {
    what: "values that contradict the scenario",
    sets: [
      "workloads.transactions.options.users=51",
      "workloads.2.options.restart.minDelayMs=25s",
      "workloads.data-availability.options.blobRate=9",
    ],
    problems: [
      "--set workloads.transactions.options.users=51 NR-PLAN-WALLETS 51 users need one wallet each, but there are only 50 | Call wallets(51), or users(50).",
      "--set workloads.data-availability.options.blobRate=9 NR-PLAN-BLOB-RATE 9 blobs per block are more than 2 channels can carry: each can have at most 4 pending messages, which allows 4.06 over 45 slots | Use channelRate(4), or blobRate(4.06).",
      "--set workloads.2.options.restart.minDelayMs=25s NR-PLAN-DELAYS minDelay 25s is longer than maxDelay 20s | Use a minDelay of at most 20s, or a maxDelay of at least 25s.",
    ],
  },
  {
    what: "an environment that the node kind doesn't support",
    calls: [".topologyWith((t) => t.validators(2))"],
    settings: { nodeKind: "strict" },
    env: { CONSENSUS_SLOT_TIME: "0.5" },
    problems: [
      "CONSENSUS_SLOT_TIME NR-PLAN-SLOT the plan has slots of 500 ms, but strict nodes need a multiple of 1000 ms | Use a slot of 1000 ms.",
    ],
  },
  {
    what: "limits out of range",
    calls: [".topologyWith((t) => t.validators(2).limits({ memory: '512MiB', cpus: 0.5 }))"],
    sets: ["topology.limits.memoryMiB=2", "topology.limits.cpus=-1"],
    problems: [
      "--set topology.limits.memoryMiB=2 NR-PLAN-VALUE topology.limits.memoryMiB is 2 | It must be at least 6.",
      "--set topology.limits.cpus=-1 NR-PLAN-VALUE topology.limits.cpus is -1 | It must be at least 0.01.",
    ],
  },
];

test("planning refuses a plan made impossible by flags, environment or backend, and names each cause", async (t) => {
  const write = await scenarioFolder(t);
  for (const { what, calls = CHAOS, settings, sets = [], env = {}, problems } of cases) {
    await t.test(what, async () => {
      const file = await write(calls);
      const written = await file.load();
      const all: Settings = {
        drawnSeed: "drawn",
        strict: true,
        sets: sets.map(setField),
        environment: readEnvironment(env),
        ...settings,
      };
      assert.deepEqual(await problemsOf(file.path, () => resolve(written, all, registry)), problems);
    });
  }
});

function setField(text: string): SetField {
  const equals = text.indexOf("=");
  return { path: text.slice(0, equals), value: text.slice(equals + 1), at: `--set ${text}` };
}

import assert from "node:assert/strict";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { CAPABILITIES } from "../../../lib/model/backend/capability.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { registry } from "./registry.ts";
import { problemsOf, scenarioFolder } from "./scenario-files.ts";

/** A scenario that `build()` refuses: its calls, which start in line 3, and every problem reported for it. */
interface Case {
  readonly what: string;
  readonly calls: readonly string[];
  readonly problems: readonly string[];
}

const NODES = ".topologyWith((t) => t.validators(3).executors(1))";
const JSON_HINT = "Use strings, finite numbers, true, false, null, arrays and plain objects.";
const EXPECTATIONS = [...BUILT_IN_EXPECTATIONS.keys()].join(", ");
const THRESHOLD_HINT =
  'Write "transaction-inclusion.inclusionP99Ms < 10s", "max(mempool_transactions_pending) <= 100", "max(resources.residentMiB) < 300" or, for a metric of a custom workload "reads", "p99(reads.readMs) < 200ms".';

const cases: readonly Case[] = [
  {
    what: "no nodes",
    calls: [],
    problems: [":2 NR-PLAN-NO-NODES the network has no nodes | Call validators(n) or executors(n) in topologyWith."],
  },
  {
    what: "counts below zero and fractions",
    calls: [".topologyWith((t) =>", "  t.validators(-1)", "   .executors(1.5))"],
    problems: [
      ":4 NR-PLAN-COUNT validators(-1): -1 is not a whole number from 0 to 65000 | Write a whole number from 0 to 65000.",
      ":5 NR-PLAN-COUNT executors(1.5): 1.5 is not a whole number from 0 to 65000 | Write a whole number from 0 to 65000.",
    ],
  },
  {
    what: "NaN and text instead of counts",
    calls: [".topologyWith((t) => t.nodes(NaN))", ".wallets('5' as never)"],
    problems: [
      ":3 NR-PLAN-COUNT nodes(NaN): NaN is not a whole number from 0 to 65000 | Write a whole number from 0 to 65000.",
      ':4 NR-PLAN-COUNT wallets("5"): "5" is not a whole number from 1 to 1000000 | Write a whole number from 1 to 1000000.',
    ],
  },
  {
    what: "more nodes than addresses",
    calls: [".topologyWith((t) => t.validators(65_000)", "  .executors(2))"],
    problems: [
      ":4 NR-PLAN-TOO-MANY-NODES 65000 validators and 2 executors make 65002 nodes, but at most 65000 are allowed | Remove 2 of them.",
    ],
  },
  {
    what: "a mesh with too many links",
    calls: [".topologyWith((t) => t.validators(2_000)", "  .networkFull())"],
    problems: [
      ":4 NR-PLAN-TOO-MANY-NODES a full mesh of 2000 nodes has 1999000 links, but at most 500000 are allowed | Use networkStar() or networkChain(), or at most 1000 nodes.",
    ],
  },
  {
    what: "patches and stakes of unknown nodes",
    calls: [".topologyWith((t) => t.validators(2)", "  .nodeConfigPatch(2, {})", "  .stake(-1, 5)", "  .stake(0, 0))"],
    problems: [
      ":4 NR-PLAN-NODE-INDEX nodeConfigPatch(2, ...): there is no node 2; the network has nodes 0 to 1 | Count validators first (0 to 1), then executors.",
      ":5 NR-PLAN-COUNT stake(-1, ...): -1 is not a whole number from 0 to 64999 | Write a whole number from 0 to 64999.",
      ":6 NR-PLAN-COUNT stake(0, 0): 0 is not a whole number of at least 1 | Write a whole number of at least 1.",
    ],
  },
  {
    what: "invalid limits",
    calls: [
      ".topologyWith((t) => t.validators(2)",
      "  .limits({})",
      "  .limits({ memory: '512MB' as never })",
      "  .limits({ memory: '5MiB' })",
      "  .limits({ memory: 512 as never })",
      "  .limits({ cpus: 0 })",
      "  .limits({ cpus: '2' as never })",
      "  .limits({ mem: '1GiB' } as never)",
      "  .limits(null as never))",
    ],
    problems: [
      ':4 NR-PLAN-VALUE limits needs memory, cpus or both | Write limits({ memory: "512MiB", cpus: 0.5 }).',
      ':5 NR-PLAN-VALUE limits memory: "512MB" is not an amount from "6MiB" to "1048576GiB" | Write an amount such as "512MiB" or "1.5GiB".',
      ':6 NR-PLAN-VALUE limits memory: "5MiB" is not an amount from "6MiB" to "1048576GiB" | Write an amount such as "512MiB" or "1.5GiB".',
      ':7 NR-PLAN-VALUE limits memory: 512 is not an amount from "6MiB" to "1048576GiB" | Write an amount such as "512MiB" or "1.5GiB".',
      ":8 NR-PLAN-VALUE limits cpus: 0 is not a number of at least 0.01 | Write a number such as 0.5 for half of one CPU's time.",
      ':9 NR-PLAN-VALUE limits cpus: "2" is not a number of at least 0.01 | Write a number such as 0.5 for half of one CPU\'s time.',
      ':10 NR-PLAN-OPTION limits has no option "mem" | Options: memory, cpus.',
      ":11 NR-PLAN-VALUE limits needs an options object, not null | Options: memory, cpus.",
    ],
  },
  {
    what: "invalid bandwidths",
    calls: [
      NODES,
      ".enableNodeControl()",
      ".chaosWith((c) => c.bandwidth({ at: '5s' } as never)",
      "  .bandwidth({ at: '5s', rate: 64 as never })",
      "  .bandwidth({ at: '5s', rate: '64kb' as never })",
      "  .bandwidth({ at: '5s', rate: '7kbit' })",
      "  .bandwidth({ at: '5s', rate: '11gbit' })",
      "  .bandwidth({ at: '5s', rate: '1mbit', delay: '1s' } as never))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE bandwidth: rate is missing | Add the option rate.",
      ':6 NR-PLAN-VALUE bandwidth rate: 64 is not a rate from 8kbit to 10gbit | Write a rate such as "512kbit" or "1.5mbit".',
      ':7 NR-PLAN-VALUE bandwidth rate: "64kb" is not a rate from 8kbit to 10gbit | Write a rate such as "512kbit" or "1.5mbit".',
      ':8 NR-PLAN-VALUE bandwidth rate: "7kbit" is not a rate from 8kbit to 10gbit | Write a rate such as "512kbit" or "1.5mbit".',
      ':9 NR-PLAN-VALUE bandwidth rate: "11gbit" is not a rate from 8kbit to 10gbit | Write a rate such as "512kbit" or "1.5mbit".',
      ':10 NR-PLAN-OPTION bandwidth has no option "delay" | Did you mean minDelay? Options: at, every, minDelay, maxDelay, when, for, targets, links, oneWay, rate.',
    ],
  },
  {
    what: "consensus parameters out of range",
    calls: [
      ".topologyWith((t) => t.validators(2)",
      "  .slotDuration('2' as never)",
      "  .slotDuration('0.5ms')",
      "  .securityParam(0)",
      "  .activeSlotCoeff(1.1)",
      "  .tieBreak('larger-id' as never))",
    ],
    problems: [
      ':4 NR-CORE-DURATION slotDuration: "2" is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.',
      ':5 NR-PLAN-SLOT slotDuration: 0.5 ms is not a whole number of milliseconds | Write "1ms".',
      ":6 NR-PLAN-COUNT securityParam: 0 is not a whole number of at least 1 | Write a whole number of at least 1.",
      ":7 NR-PLAN-CONSENSUS activeSlotCoeff(1.1): the active slot coefficient must be above 0 and at most 1 | Write a number such as 0.9, the default.",
      ':8 NR-PLAN-CONSENSUS tieBreak("larger-id"): there is no such rule | Write "smaller-id", the default, or "first-seen".',
    ],
  },
  {
    what: "zero users and a rate of 0",
    calls: [NODES, ".wallets(10)", ".transactionsWith((txs) => txs", "  .rate(0)", "  .users(0))"],
    problems: [
      ":6 NR-PLAN-VALUE rate(0): 0 is not a number above 0 | Write a number above 0, such as 5 or 0.5.",
      ":7 NR-PLAN-COUNT users(0): 0 is not a whole number from 1 to 1000000 | Write a whole number from 1 to 1000000.",
    ],
  },
  {
    what: "transactions without wallets",
    calls: [NODES, ".transactionsWith((txs) => txs.rate(5))"],
    problems: [":4 NR-PLAN-WALLETS transactions need wallets, but the plan has none | Call wallets(15)."],
  },
  {
    what: "more users than wallets",
    calls: [NODES, ".wallets(10)", ".transactionsWith((txs) => txs", "  .users(20))"],
    problems: [
      ":6 NR-PLAN-WALLETS 20 users need one wallet each, but there are only 10 | Call wallets(20), or users(10).",
    ],
  },
  {
    what: "more transactions than the users can send",
    calls: [NODES, ".wallets(50)", ".transactionsWith((txs) => txs.users(10)", "  .rate(5))"],
    problems: [
      ":6 NR-PLAN-TX-RATE 10 wallets can't send 5 transactions per block: each is busy for 3 blocks (1 until inclusion, 2 more before it sends again), which allows 3.33 | Use users(15), or rate(3.33).",
    ],
  },
  {
    what: "two ways to set the load",
    calls: [NODES, ".wallets(50)", ".transactionsWith((txs) => txs.rate(5)", "  .ratePerSecond(2)", "  .stages([]))"],
    problems: [
      ":6 NR-PLAN-DUPLICATE ratePerSecond(...) and rate(...) both set the load | Remove one of them.",
      ":7 NR-PLAN-DUPLICATE stages(...) and rate(...) both set the load | Remove one of them.",
    ],
  },
  {
    what: "a negative rate per second",
    calls: [NODES, ".wallets(50)", ".transactionsWith((txs) => txs.ratePerSecond(-1))"],
    problems: [
      ":5 NR-PLAN-VALUE ratePerSecond(-1): -1 is not a number above 0 | Write a number above 0, such as 5 or 0.5.",
    ],
  },
  {
    what: "a search together with a rate",
    calls: [
      NODES,
      ".wallets(150)",
      ".transactionsWith((txs) => txs.rate(5)",
      "  .findLimit({ percentile: 95, within: '10s', from: 1, to: 10 }))",
    ],
    problems: [":6 NR-PLAN-DUPLICATE findLimit(...) and rate(...) both set the load | Remove one of them."],
  },
  {
    what: "a search with an invalid time limit",
    calls: [
      NODES,
      ".wallets(150)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 95, within: 'soon', from: 1, to: 10 } as never))",
    ],
    problems: [
      ':5 NR-CORE-DURATION findLimit(...), within: "soon" is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.',
    ],
  },
  {
    what: "a search with a misspelt option",
    calls: [NODES, ".wallets(150)", ".transactionsWith((txs) => txs.findLimit({ percentil: 95 } as never))"],
    problems: [
      ':5 NR-PLAN-OPTION findLimit(...) has no option "percentil" | Did you mean percentile? Options: percentile, within, from, to, per, precision, confidence, warmUp, atLeast.',
    ],
  },
  {
    what: "a search with a number instead of options",
    calls: [NODES, ".wallets(150)", ".transactionsWith((txs) => txs.findLimit(7 as never))"],
    problems: [
      ":5 NR-PLAN-VALUE findLimit(...) needs an options object, not 7 | Options: percentile, within, from, to, per, precision, confidence, warmUp, atLeast.",
    ],
  },
  {
    what: "a search without a percentile and a range",
    calls: [NODES, ".wallets(150)", ".transactionsWith((txs) => txs.findLimit({ within: '5s' } as never))"],
    problems: [
      ":5 NR-PLAN-VALUE findLimit(...): percentile is missing | percentile must be set.",
      ":5 NR-PLAN-VALUE findLimit(...): from is missing | from must be set.",
      ":5 NR-PLAN-VALUE findLimit(...): to is missing | to must be set.",
    ],
  },
  {
    what: "a search with figures out of range",
    calls: [
      NODES,
      ".wallets(150)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 100, within: '10s', from: 0, to: NaN, per: 'hour' as never, precision: 2, confidence: 1, atLeast: -1 }))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE findLimit(...): percentile is 100 | percentile must be at most 99.9.",
      ":5 NR-PLAN-VALUE findLimit(...): from is 0 | from must be above 0.",
      ":5 NR-PLAN-VALUE findLimit(...): to is NaN | to must be a number.",
      ":5 NR-PLAN-VALUE findLimit(...): precision is 2 | precision must be at most 1.",
      ":5 NR-PLAN-VALUE findLimit(...): confidence is 1 | confidence must be at most 0.999.",
      ':5 NR-PLAN-VALUE findLimit(...): per is "hour" | per must be "block" or "second".',
    ],
  },
  {
    what: "a search with an empty range",
    calls: [
      NODES,
      ".wallets(150)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 95, within: '10s', from: 10, to: 10 }))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE the search needs a range, but goes from 10 to 10 transactions per block | Make `to` larger than `from`.",
    ],
  },
  {
    what: "a search that requires a rate of 0",
    calls: [
      NODES,
      ".wallets(150)",
      ".transactionsWith((txs) => txs.findLimit({ percentile: 95, within: '10s', from: 1, to: 10, atLeast: 0 }))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE findLimit(...), atLeast: 0 is not a number above 0 | Write a number above 0, such as 5 or 0.5.",
    ],
  },
  {
    what: "no stages",
    calls: [NODES, ".wallets(50)", ".transactionsWith((txs) => txs.stages([]))"],
    problems: [
      ':5 NR-PLAN-VALUE stages(...) needs a list of stages, not an empty list | Write a list such as [{ for: "30s", rate: 1 }, { for: "30s", rate: 10 }].',
    ],
  },
  {
    what: "stages with missing, conflicting, wrong and unknown options",
    calls: [
      NODES,
      ".wallets(50)",
      ".transactionsWith((txs) => txs.stages([{ for: '30s' }, { for: '30s', rate: 1, ratePerSecond: 2 }, { for: 'soon' as never, rate: -1 }, { for: '1s', rate: 1, until: 2 } as never, 7 as never]))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE stages(...), stage 1 has neither rate nor ratePerSecond | Use one of them.",
      ":5 NR-PLAN-VALUE stages(...), stage 2 has both rate and ratePerSecond | Use one of them.",
      ':5 NR-CORE-DURATION stages(...), stage 3, for: "soon" is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.',
      ":5 NR-PLAN-VALUE stages(...), stage 3, rate: -1 is not a number of at least 0 | Write 0 or a number above 0.",
      ':5 NR-PLAN-OPTION stages(...), stage 4 has no option "until" | Options: for, rate, ratePerSecond, to.',
      ":5 NR-PLAN-VALUE stages(...), stage 5 needs an options object, not 7 | Options: for, rate, ratePerSecond, to.",
      ":5 NR-PLAN-VALUE stages(...), stage 5 has neither rate nor ratePerSecond | Use one of them.",
    ],
  },
  {
    what: "shares that don't add up to 100 %",
    calls: [
      NODES,
      ".wallets(50)",
      ".transactionsWith((txs) => txs.mix({ self: 80 })",
      "  .mix({ self: 80, other: 20 } as never))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE mix(...): self 80 and others 0 don't add up to 100 percent | Write shares such as { self: 80, others: 20 }.",
      ':6 NR-PLAN-OPTION mix(...) has no option "other" | Did you mean others? Options: self, others.',
      ":6 NR-PLAN-VALUE mix(...): self 80 and others 0 don't add up to 100 percent | Write shares such as { self: 80, others: 20 }.",
    ],
  },
  {
    what: "groups without users, and with an unknown option",
    calls: [
      NODES,
      ".wallets(50)",
      ".transactionsWith((txs) => txs.mix([{ users: 0, others: 100 }, { users: 2, other: 1 } as never]))",
    ],
    problems: [
      ":5 NR-PLAN-COUNT mix(...), group 1, users: 0 is not a whole number from 1 to 1000000 | Write a whole number from 1 to 1000000.",
      ':5 NR-PLAN-OPTION mix(...), group 2 has no option "other" | Did you mean others? Options: users, self, others.',
      ":5 NR-PLAN-VALUE mix(...), group 2: self 0 and others 0 don't add up to 100 percent | Write shares such as { self: 80, others: 20 }.",
    ],
  },
  {
    what: "groups with more users than the workload has",
    calls: [
      NODES,
      ".wallets(50)",
      ".transactionsWith((txs) => txs.users(20)",
      "  .mix([{ users: 15, others: 100 }, { users: 10, self: 100 }]))",
    ],
    problems: [
      ":6 NR-PLAN-WALLETS the groups in mix(...) have 25 users, but only 20 wallets take part | Call users(25), or make the groups smaller.",
    ],
  },
  {
    what: "transfers to others with a single wallet",
    calls: [NODES, ".wallets(50)", ".transactionsWith((txs) => txs.rate(0.1).users(1)", "  .mix({ others: 100 }))"],
    problems: [
      ":6 NR-PLAN-WALLETS transfers to other wallets need at least two wallets, but only one takes part | Use users(2), or remove mix.",
    ],
  },
  {
    what: "invalid transactions without a share, of an unknown kind or of no kind",
    calls: [
      NODES,
      ".wallets(50)",
      ".transactionsWith((txs) => txs.invalid({} as never)",
      "  .invalid({ percent: 5, kinds: ['theft' as never] })",
      "  .invalid({ percent: 5, kinds: [] }))",
    ],
    problems: [
      ":5 NR-PLAN-VALUE invalid(...): undefined is not a percentage from 0 to 100 | Write invalid({ percent: 5 }).",
      ':6 NR-PLAN-VALUE invalid(...): there is no kind "theft" | Available: wrong-signature, overspend, double-spend, unknown-note.',
      ":7 NR-PLAN-VALUE invalid(...): kinds is an empty list | Available: wrong-signature, overspend, double-spend, unknown-note.",
    ],
  },
  {
    what: "a limit on a percentile that is not a duration",
    calls: [
      NODES,
      ".wallets(50)",
      ".transactionsWith((txs) => txs.rate(5))",
      ".expect('transaction-inclusion', { p99: 'soon' as never })",
    ],
    problems: [
      ':6 NR-CORE-DURATION expect("transaction-inclusion") p99: "soon" is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.',
    ],
  },
  {
    what: "stages that never send",
    calls: [NODES, ".wallets(50)", ".transactionsWith((txs) => txs.stages([{ for: '30s', rate: 0 }]))"],
    problems: [
      ":5 NR-PLAN-VALUE every stage has the rate 0, so nothing would be sent | Set at least one rate above 0.",
    ],
  },
  {
    what: "a stage that rises above what the users can send",
    calls: [
      NODES,
      ".wallets(30)",
      ".transactionsWith((txs) => txs.stages([{ for: '20s', rate: 10 }, { for: '20s', rate: 10, to: 20 }]))",
    ],
    problems: [
      ":5 NR-PLAN-TX-RATE stage 2: 30 wallets can't send 20 transactions per block: each is busy for 3 blocks (1 until inclusion, 2 more before it sends again), which allows 10 | Use wallets(60), or a rate of 10 at most.",
    ],
  },
  {
    what: "more transactions than all wallets can send",
    calls: [NODES, ".wallets(12)", ".transactionsWith((txs) => txs.users(10)", "  .rate(5))"],
    problems: [
      ":6 NR-PLAN-TX-RATE 10 wallets can't send 5 transactions per block: each is busy for 3 blocks (1 until inclusion, 2 more before it sends again), which allows 3.33 | Use wallets(15) and users(15), or rate(3.33).",
    ],
  },
  {
    what: "fewer tokens than wallets",
    calls: [NODES, ".initializeWallet(5, 10)"],
    problems: [
      ":4 NR-PLAN-FUNDS 5 tokens are too few for 10 wallets: each needs at least 1 | Use at least 10 tokens, or at most 5 wallets.",
    ],
  },
  {
    what: "blobs without an executor",
    calls: [".topologyWith((t) => t.validators(3))", ".daWith((da) => da.blobRate(1))"],
    problems: [
      ":4 NR-PLAN-NO-EXECUTOR only executors can disperse blobs, but the network has none | Call executors(1) in topologyWith.",
    ],
  },
  {
    what: "invalid channels, headroom, pipeline and blob size",
    calls: [
      NODES,
      ".daWith((da) => da.channelRate(0)",
      "  .headroomPercent(-1)",
      "  .pipeline(65)",
      "  .blobSize(0.5))",
    ],
    problems: [
      ":4 NR-PLAN-COUNT channelRate(0): 0 is not a whole number from 1 to 100000 | Write a whole number from 1 to 100000.",
      ":5 NR-PLAN-VALUE headroomPercent(-1): -1 is not a number of at least 0 | Write 0 or a number above 0.",
      ":6 NR-PLAN-COUNT pipeline(65): 65 is not a whole number from 1 to 64 | Write a whole number from 1 to 64.",
      ":7 NR-PLAN-COUNT blobSize(0.5): 0.5 is not a whole number of at least 1 | Write a whole number of at least 1.",
    ],
  },
  {
    what: "chaos without node control",
    calls: [NODES, ".chaosWith((chaos) => chaos.restart())"],
    problems: [":4 NR-PLAN-NODE-CONTROL chaos adds faults, but node control is off | Call enableNodeControl()."],
  },
  {
    what: "a workload that acts on nodes without node control",
    calls: [NODES, '.withWorkload({ name: "down", needs: ["node.stop", "node.kill"], start: async () => {} })'],
    problems: [
      ":4 NR-PLAN-NODE-CONTROL the workload down needs node.stop, node.kill, but node control is off | Call enableNodeControl().",
    ],
  },
  {
    what: "chaos without a fault",
    calls: [NODES, ".enableNodeControl()", ".chaosWith((chaos) => chaos.apply())"],
    problems: [":5 NR-PLAN-NO-FAULT chaos has no faults | Call restart(), partition() or another fault in chaosWith."],
  },
  {
    what: "a single validator as the only target",
    calls: [
      ".topologyWith((t) => t.validators(1))",
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos",
      "  .restart())",
    ],
    problems: [
      ":6 NR-PLAN-NO-TARGET the only target is the single validator, but the chain stops without it | Call validators(3), or include executors.",
    ],
  },
  {
    what: "restarts that would leave half of the stake",
    calls: [
      ".topologyWith((t) => t.validators(1).executors(1))",
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos.restart())",
    ],
    problems: [
      ":5 NR-PLAN-NO-TARGET no node can be restarted: at most 50 % of the stake would stay up, but more than half must | Use at least 3 nodes.",
    ],
  },
  {
    what: "restarts without targets",
    calls: [
      NODES,
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos.restart().includeValidators(false).includeExecutors(false))",
    ],
    problems: [
      ":5 NR-PLAN-NO-TARGET restarts include neither validators nor executors | Remove includeValidators(false) or includeExecutors(false).",
    ],
  },
  {
    what: "restarts of executors in a network without any",
    calls: [
      ".topologyWith((t) => t.validators(3))",
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos.restart().includeValidators(false))",
    ],
    problems: [
      ":5 NR-PLAN-NO-TARGET only executors may be restarted, but the network has none | Include validators, or add executors.",
    ],
  },
  {
    what: "contradictory delays",
    calls: [
      NODES,
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos.restart()",
      "  .minDelay('40s')",
      "  .maxDelay('30s')",
      "  .targetCooldown('5s'))",
    ],
    problems: [
      ":6 NR-PLAN-DELAYS minDelay 40s is longer than maxDelay 30s | Use a minDelay of at most 30s, or a maxDelay of at least 40s.",
      ":8 NR-PLAN-DELAYS targetCooldown 5s is shorter than minDelay 40s, so it would have no effect | Use a targetCooldown of at least 40s.",
    ],
  },
  {
    what: "an unknown option of restart, and one of the wrong type",
    calls: [
      NODES,
      ".enableNodeControl()",
      ".chaosWith((chaos) => chaos.restart({ minDely: '5s', includeExecutors: 'no' } as never))",
    ],
    problems: [
      ':5 NR-PLAN-OPTION restart has no option "minDely" | Did you mean minDelay? Options: minDelay, maxDelay, targetCooldown, includeValidators, includeExecutors.',
      ':5 NR-PLAN-VALUE restart includeExecutors: "no" is neither true nor false | Write true or false.',
    ],
  },
  {
    what: "invalid durations",
    calls: [NODES, ".withRunDuration('90 s' as never)", ".withRunDuration(0)", ".withRunDuration(-5)"],
    problems: [
      ':4 NR-CORE-DURATION withRunDuration: "90 s" is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.',
      ':5 NR-CORE-DURATION withRunDuration: the duration must be greater than 0, not 0 | Write a duration such as "10s".',
      ':6 NR-CORE-DURATION withRunDuration: -5 is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.',
    ],
  },
  {
    what: "invalid URLs and URLs with a password",
    calls: [NODES, ".withMetricsQueryUrl('prometheus:9090')", ".withGrafanaUrl('http://admin:secret@127.0.0.1:3000')"],
    problems: [
      ':4 NR-PLAN-URL withMetricsQueryUrl: "prometheus:9090" is not an http or https URL | Write a URL such as http://127.0.0.1:9090.',
      ":5 NR-PLAN-URL withGrafanaUrl: the URL of 127.0.0.1:3000 contains credentials, but plans are printed and recorded | Remove the user and password from the URL.",
    ],
  },
  {
    what: "options and patches that are not JSON",
    calls: [
      ".topologyWith((t) => t.validators(2).nodeConfigPatch(0, { at: new Date(0) as never }))",
      ".withWorkload({ name: 'mine', options: { deep: [1, { limit: NaN }] }, start: async () => {} })",
      ".withExpectation({ name: 'own', options: { f: (() => 1) as never }, judge: () => ({}) as never })",
    ],
    problems: [
      `:3 NR-PLAN-JSON nodeConfigPatch(0, ...): at is a Date, which JSON can't hold | ${JSON_HINT}`,
      `:4 NR-PLAN-JSON withWorkload("mine") options: deep.1.limit is NaN, which JSON can't hold | ${JSON_HINT}`,
      `:5 NR-PLAN-JSON withExpectation("own") options: f is a function, which JSON can't hold | ${JSON_HINT}`,
    ],
  },
  {
    what: "duplicate and invalid names",
    calls: [
      NODES,
      ".withWorkload({ name: 'mine', start: async () => {} })",
      ".withWorkload({ name: 'mine', start: async () => {} })",
      ".withWorkload({ name: 'chaos', start: async () => {} })",
      ".withExpectation({ name: 'my own', judge: () => ({}) as never })",
      ".withExpectation({ name: 'agreement', judge: () => ({}) as never })",
    ],
    problems: [
      ":5 NR-PLAN-DUPLICATE the workload mine needs a unique name: another workload has the same name | Give it another name, such as my-mine.",
      ":6 NR-PLAN-DUPLICATE the workload chaos needs a unique name: a built-in workload has the same name | Give it another name, such as my-chaos.",
      ':7 NR-PLAN-NAME withExpectation: "my own" is not a name | A name has 1 to 63 letters, digits, dashes and underscores, and starts with a letter or digit.',
      ":8 NR-PLAN-DUPLICATE the expectation agreement needs a unique name: a built-in expectation has the same name | Give it another name, such as my-agreement.",
    ],
  },
  {
    what: "a workload that is added twice",
    calls: [
      NODES,
      ".wallets(10)",
      ".transactionsWith((txs) => txs.rate(1))",
      ".transactionsWith((txs) => txs.rate(2))",
    ],
    problems: [
      ":6 NR-PLAN-DUPLICATE the workload transactions was already added at :5 | Configure it in a single call.",
    ],
  },
  {
    what: "values that are not workloads or expectations",
    calls: [NODES, ".withWorkload({ name: 'mine' } as never)", ".withExpectation(null as never)"],
    problems: [
      ":4 NR-PLAN-VALUE withWorkload: an object is not a workload | A workload has a name and start(ctx).",
      ":5 NR-PLAN-VALUE withExpectation: null is not an expectation | An expectation has a name and judge(evidence).",
    ],
  },
  {
    what: "expectations whose observers would never run",
    calls: [
      NODES,
      ".withExpectation({ name: 'typo', async observer() {}, judge() {} } as never)",
      ".withExpectation({ name: 'lazy', async *observe() {}, judge() {} } as never)",
    ],
    problems: [
      ':4 NR-PLAN-VALUE withExpectation("typo"): observer would never run | Rename it to observe.',
      ':5 NR-PLAN-VALUE withExpectation("lazy"): observe is a generator, so its body would never run | Remove the *.',
    ],
  },
  {
    what: "workloads that need unknown capabilities",
    calls: [
      NODES,
      ".withWorkload({ name: 'stops', needs: ['node.stopp'], start: async () => {} } as never)",
      ".withWorkload({ name: 'kills', needs: 'node.kill', start: async () => {} } as never)",
    ],
    problems: [
      `:4 NR-PLAN-VALUE withWorkload("stops") needs: there is no capability "node.stopp" | Did you mean node.stop? Available: ${CAPABILITIES.join(", ")}.`,
      ':5 NR-PLAN-VALUE withWorkload("kills") needs: "node.kill" is not a list | Write a list such as ["node.stop"].',
    ],
  },
  {
    what: "unknown expectations and invalid limits",
    calls: [
      NODES,
      ".expect('livenes' as never)",
      ".expect('liveness', { powr: 0.9 } as never)",
      ".expect('liveness', { power: 2 })",
      ".without('agrement')",
    ],
    problems: [
      `:4 NR-PLAN-EXPECTATION expect("livenes"): there is no such expectation | Did you mean liveness? Available: ${EXPECTATIONS}.`,
      ':5 NR-PLAN-OPTION expect("liveness") has no option "powr" | Did you mean power? Options: falseAlarm, power.',
      ':6 NR-PLAN-VALUE expect("liveness"): power is 2 | power must be below 1.',
      `:7 NR-PLAN-EXPECTATION without("agrement"): there is no such expectation | Did you mean agreement? Available: ${EXPECTATIONS}.`,
    ],
  },
  {
    what: "invalid thresholds",
    calls: [
      NODES,
      ".expectThreshold('everything is fine')",
      ".expectThreshold(5 as never)",
      ".expectThreshold('liveness.blocks > 3s')",
      ".expectThreshold('transaction-inclusion.inclusionP99Ms < 10')",
      ".expectThreshold('average(mempool_transactions_pending) < 1')",
      ".expectThreshold('max(resources.memory) < 1')",
      ".expectThreshold('p99(reads.readMs) < 5')",
      ".expectThreshold('p100(reads.failures) < 5')",
      ".expectThreshold('max(a b) < 1')",
      ".expectThreshold('means(reads.failures) < 5')",
    ],
    problems: [
      `:4 NR-PLAN-VALUE expectThreshold("everything is fine") is not a threshold | ${THRESHOLD_HINT}`,
      `:5 NR-PLAN-VALUE expectThreshold(5) is not a threshold | ${THRESHOLD_HINT}`,
      ':6 NR-PLAN-VALUE expectThreshold("liveness.blocks > 3s") can\'t have a unit, because liveness.blocks is a number | Remove the unit.',
      ':7 NR-PLAN-VALUE expectThreshold("transaction-inclusion.inclusionP99Ms < 10") needs a unit, because inclusionP99Ms is a time | Write a duration, such as 10s.',
      ':8 NR-PLAN-VALUE expectThreshold("average(mempool_transactions_pending) < 1") uses the unknown function average | Available: min, max, mean, last, increase, p50, p90, p95, p99.',
      ':9 NR-PLAN-VALUE expectThreshold("max(resources.memory) < 1") uses the unknown measure resources.memory | Available: cpuPercent, residentMiB, privateMiB.',
      ':10 NR-PLAN-VALUE expectThreshold("p99(reads.readMs) < 5") needs a unit, because readMs is a time | Write a duration, such as 10s.',
      ':11 NR-PLAN-VALUE expectThreshold("p100(reads.failures) < 5") uses the unknown function p100 | Available: count, sum, min, max, mean, last, p50, p90, p95, p99.',
      `:12 NR-PLAN-VALUE expectThreshold("max(a b) < 1") is not a threshold | ${THRESHOLD_HINT}`,
      ':13 NR-PLAN-VALUE expectThreshold("means(reads.failures) < 5") uses the unknown function means | Did you mean mean? Available: count, sum, min, max, mean, last, p50, p90, p95, p99.',
    ],
  },
  {
    what: "invalid log patterns and states",
    calls: [
      NODES,
      ".expectLog({})",
      ".expectLog({ mustNot: 'panic' as never })",
      ".sometimes('forked', {} as never)",
      ".sometimes('behind', { nodeBehind: 0 })",
    ],
    problems: [
      ":4 NR-PLAN-VALUE expectLog was given no pattern | Write expectLog({ mustNot: /panic/i }) or expectLog({ must: /Online/ }).",
      ':5 NR-PLAN-VALUE expectLog: mustNot is "panic", not a regular expression | Write expectLog({ mustNot: /panic/i }) or expectLog({ must: /Online/ }).',
      ':6 NR-PLAN-VALUE sometimes("forked") names no state | Give one of fork, nodeBehind, mempool.',
      ':7 NR-PLAN-COUNT sometimes("behind") nodeBehind: 0 is not a whole number of at least 1 | Write a whole number of at least 1.',
    ],
  },
  {
    what: "invalid limits of convergence",
    calls: [
      NODES,
      ".expectConvergence({ within: '10 parsecs' as never })",
      ".expectConvergence({ withn: '1s' } as never)",
    ],
    problems: [
      `:4 NR-CORE-DURATION expectConvergence within: "10 parsecs" is not a duration | Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.`,
      ':5 NR-PLAN-OPTION expectConvergence has no option "withn" | Did you mean within? Options: within.',
    ],
  },
  {
    what: "an expectation that is both requested and switched off",
    calls: [NODES, ".expectConsensusLiveness()", ".without('liveness')"],
    problems: [
      ":5 NR-PLAN-EXPECTATION the expectation liveness is both requested and switched off | Remove the call to expect or to without.",
    ],
  },
  {
    what: "an empty seed",
    calls: [NODES, ".seed('')"],
    problems: [':4 NR-PLAN-VALUE seed(""): the seed must be text and not empty | Write a seed such as "42".'],
  },
  {
    what: "a number instead of a closure, and an async closure",
    calls: [NODES, ".transactionsWith(5 as never)", ".wallets(9)", ".mapTopology((async () => {}) as never)"],
    problems: [
      ":4 NR-PLAN-VALUE transactionsWith needs a function, not 5 | Write a function such as (t) => t.",
      ":6 NR-PLAN-VALUE mapTopology was given an async function, but builder calls must be synchronous | Await the result before you build the scenario.",
    ],
  },
  {
    what: "invalid tasks and options of tasks",
    calls: [NODES, ".setup(5 as never)", '.setup("doctor", { backend: {} as never })', '.setup("doctor", [] as never)'],
    problems: [
      ":4 NR-PLAN-VALUE setup(5): 5 is not a task | Pass a name, or the result of task(...).",
      ':5 NR-PLAN-VALUE setup("doctor"): option backend is an object | Use text, a number, true or false.',
      ':6 NR-PLAN-JSON setup("doctor") options: an array is not an object | Write an object, such as { key: 1 }.',
    ],
  },
  {
    what: "unknown capabilities",
    calls: [NODES, ".withCapabilities({ nodeControll: true } as never)"],
    problems: [
      ':4 NR-PLAN-OPTION withCapabilities has no option "nodeControll" | Did you mean nodeControl? Options: nodeControl, metricsQueryUrl, metricsOtlpIngestUrl, grafanaUrl.',
    ],
  },
];

test("planning refuses a scenario that no backend can run, with the line of every problem", async (t) => {
  const write = await scenarioFolder(t);
  for (const { what, calls, problems } of cases) {
    await t.test(what, async () => {
      const file = await write(calls);
      const plan = async () => resolve(await file.load(), { drawnSeed: "drawn", strict: true }, registry);
      const found = await problemsOf(file.path, plan);
      assert.deepEqual(
        found.map((problem) => problem.replace(file.path, "")),
        problems,
      );
    });
  }
});

test("the error message of a refused plan lists all of its problems", async (t) => {
  const write = await scenarioFolder(t);
  const file = await write([".topologyWith((t) => t.validators(0))", ".seed('')"]);
  await assert.rejects(file.load(), {
    code: "NR-PLAN-REFUSED",
    class: "refused",
    message: [
      'the plan "bad" was refused: 2 problems',
      `  ${file.path}:3  NR-PLAN-NO-NODES`,
      "    the network has no nodes",
      "    Call validators(n) or executors(n) in topologyWith.",
      `  ${file.path}:4  NR-PLAN-VALUE`,
      '    seed(""): the seed must be text and not empty',
      '    Write a seed such as "42".',
    ].join("\n"),
  });
});

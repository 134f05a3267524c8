import type { Duration } from "../../core/duration.ts";
import type { Json } from "../../model/plan.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import type { ChaosBuilder } from "../../scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../scenario/builder/scenario.ts";
import { minority } from "../../workloads/faults/targets.ts";
import type { SelftestCase } from "./case.ts";
import { HEALTH_CASES } from "./health-cases.ts";
import { LEDGER_CASES } from "./ledger-cases.ts";
import { RULE_CASES } from "./rule-cases.ts";

/** Every case has this many validators, followed by one executor. */
const VALIDATORS = 4;
/** How long cases run. The fair-share expectation needs about 80 slots, so its cases use the longer duration. */
const DRIVE: Duration = "60s";
const LONG_DRIVE: Duration = "200s";
/** Misbehaviour that would block startup is delayed until this slot, by which time even real processes are up. */
const BEGINS = 20;

/** Misbehaviour that each built-in expectation must catch, and healthy networks that must pass. */
export const SELFTEST_CASES: readonly SelftestCase[] = [
  {
    name: "withhold-blocks",
    what: "one of five leaders keeps its blocks to itself",
    caught: { expectation: "fair-share", names: [/validator-2 led 0 /] },
    misbehaviour: { kind: "withhold-blocks" },
    nodes: [2],
    drive: LONG_DRIVE,
    extend: (it) => it.expectFairShare(),
  },
  {
    name: "withhold-few-blocks",
    what: "one leader keeps 5 % of its blocks to itself",
    caught: null,
    misbehaviour: { kind: "withhold-blocks", percent: 5 },
    nodes: [2],
    drive: LONG_DRIVE,
    extend: (it) => it.expectFairShare().expectConsensusLiveness(),
  },
  {
    name: "withhold-most-blocks",
    what: "four of five leaders keep their blocks to themselves",
    caught: { expectation: "liveness", names: [/at least \d+ needed/] },
    misbehaviour: { kind: "withhold-blocks", fromSlot: BEGINS },
    nodes: [1, 2, 3, 4],
    drive: "120s",
    extend: (it) => pastConflicts(it).expectConsensusLiveness(),
  },
  {
    name: "never-lead",
    what: "one node follows the chain, but never makes a block",
    caught: { expectation: "leadership", names: [/validator-2 made no block after its start/] },
    misbehaviour: { kind: "stop-leading" },
    nodes: [2],
  },
  {
    name: "stop-leading-after-restart",
    what: "one node makes no more blocks once it was restarted",
    caught: { expectation: "leadership", names: [/validator-2 made no block after its restart/] },
    misbehaviour: { kind: "stop-leading", afterRestart: true },
    nodes: [2],
    extend: (it) => it.enableNodeControl().chaosWith((c) => c.kill({ at: "30s", for: "2s", targets: "validator-2" })),
  },
  {
    name: "lead-rarely",
    what: "one node enters the lottery only in every fifth slot",
    caught: { expectation: "leadership", names: [/validator-2 made (a block in only|no block)/] },
    misbehaviour: { kind: "lead-rarely" },
    nodes: [2],
    drive: "240s",
  },
  {
    name: "stall",
    what: "one node stalls halfway through but still answers",
    caught: { expectation: "convergence", names: [/validator-2 fell behind/] },
    misbehaviour: { kind: "stall", fromSlot: 20 },
    nodes: [2],
    extend: (it) => it.expectConvergence(),
  },
  {
    name: "stall-most",
    what: "three of five nodes stall halfway through",
    caught: { expectation: "liveness", names: [/at least \d+ needed/] },
    misbehaviour: { kind: "stall", fromSlot: 30 },
    nodes: [1, 2, 3],
    drive: "120s",
    extend: (it) => it.expectConsensusLiveness(),
  },
  {
    name: "equivocate",
    what: "one leader signs two blocks for each of its slots",
    caught: { expectation: "no-contradiction", names: [/validator-2 signed two blocks/] },
    misbehaviour: { kind: "equivocate" },
    nodes: [2],
  },
  {
    name: "equivocate-once",
    what: "one leader signs two blocks for one in ten of its slots",
    caught: { expectation: "no-contradiction", names: [/validator-2 signed two blocks/] },
    misbehaviour: { kind: "equivocate", percent: 10 },
    nodes: [2],
    drive: LONG_DRIVE,
  },
  {
    name: "serve-old-tip",
    what: "one node reports its chain as it was 20 slots ago",
    caught: { expectation: "convergence", names: [/validator-3 fell behind/] },
    misbehaviour: { kind: "serve-old-tip", slots: 20, fromSlot: BEGINS },
    nodes: [3],
    extend: (it) => it.expectConvergence(),
  },
  {
    name: "serve-recent-tip",
    what: "one node reports its chain as it was one slot ago",
    caught: null,
    misbehaviour: { kind: "serve-old-tip", slots: 1, fromSlot: BEGINS },
    nodes: [3],
    extend: (it) => it.expectConvergence().expectConsensusLiveness(),
  },
  {
    name: "lie-about-height",
    what: "one node reports a height that is 5 too high",
    caught: { expectation: "no-contradiction", names: [/validator-1 made false statements/] },
    misbehaviour: { kind: "lie-about-height", by: 5, fromSlot: BEGINS },
    nodes: [1],
  },
  {
    name: "lie-by-one",
    what: "one node reports a height that is 1 too low",
    caught: { expectation: "no-contradiction", names: [/validator-1 made false statements/] },
    misbehaviour: { kind: "lie-about-height", by: -1, fromSlot: BEGINS },
    nodes: [1],
  },
  {
    name: "drop-transactions",
    what: "one node accepts transactions and forgets them",
    caught: { expectation: "transaction-inclusion", names: [/validator-2 dropped \d+ of/] },
    misbehaviour: { kind: "drop-transactions" },
    nodes: [2],
    extend: withTransactions,
  },
  {
    name: "drop-all-transactions",
    what: "every node accepts transactions and forgets them",
    caught: {
      expectation: "transaction-inclusion",
      names: [/at least 100 % needed/, /transaction [0-9a-f]{64} .* was accepted by/],
    },
    misbehaviour: { kind: "drop-transactions", fromSlot: 20 },
    nodes: [0, 1, 2, 3, 4],
    extend: withTransactions,
  },
  {
    name: "drop-few-transactions",
    what: "every node forgets one in twenty of the transactions that it accepts",
    caught: { expectation: "transaction-inclusion", names: [/-\d forgot \d+ accepted transaction/] },
    misbehaviour: { kind: "drop-transactions", percent: 5 },
    nodes: [0, 1, 2, 3, 4],
    drive: LONG_DRIVE,
    extend: withTransactions,
  },
  {
    name: "withhold-transactions",
    what: "one node never gossips its transactions",
    caught: { expectation: "transaction-inclusion", names: [/validator-2 didn't pass on \d+ transaction/] },
    misbehaviour: { kind: "withhold-transactions" },
    nodes: [2],
    drive: "120s",
    extend: withTransactions,
  },
  {
    name: "ignore-gossiped-transactions",
    what: "the node with most of the stake takes no transactions from its neighbours",
    caught: { expectation: "transaction-inclusion", names: [/validator-2 didn't take \d+ transaction/] },
    misbehaviour: { kind: "ignore-gossiped-transactions" },
    nodes: [2],
    drive: LONG_DRIVE,
    extend: (it) => withTransactions(it).topologyWith((t) => t.stake(2, 16_000)),
  },
  {
    name: "lose-abandoned-transactions",
    what: "every node loses the transactions of the blocks that it abandons",
    caught: {
      expectation: "transaction-inclusion",
      names: [/-\d lost \d+ accepted transactions? in a reorganisation/],
    },
    misbehaviour: { kind: "lose-abandoned-transactions" },
    nodes: [0, 1, 2, 3, 4],
    drive: LONG_DRIVE,
    extend: (it) =>
      withFaults((chaos) => chaos.partition({ every: "24s", for: "8s", targets: minority() }))(withTransactions(it)),
  },
  {
    name: "accept-double-spends",
    what: "one node accepts notes that are already spent",
    caught: {
      expectation: "transaction-inclusion",
      names: [/wrongly accepted by validator-1/, /double-spend\) is in block/],
    },
    misbehaviour: { kind: "accept-double-spends" },
    nodes: [1],
    // Long enough for final blocks with `--profile fast` too: nodes must refuse a spent note only if a final block spent it.
    drive: LONG_DRIVE,
    extend: withDoubleSpends,
  },
  {
    name: "spend-twice-in-the-chain",
    what: "four of five leaders accept double spends",
    caught: { expectation: "agreement", names: [/differ at or below their LIB/] },
    misbehaviour: { kind: "accept-double-spends" },
    nodes: [1, 2, 3, 4],
    drive: LONG_DRIVE,
    extend: withDoubleSpends,
  },
  ...LEDGER_CASES,
  {
    name: "lose-shares",
    what: "one holder loses the shares that it acknowledged",
    caught: { expectation: "data-availability", names: [/lost or corrupted by validator-2/] },
    misbehaviour: { kind: "lose-shares" },
    nodes: [2],
    extend: withBlobs,
  },
  {
    name: "lose-most-shares",
    what: "four of five holders lose their shares",
    caught: {
      expectation: "data-availability",
      names: [/lost or corrupted by (validator-[0-3](, | and )?){4} /, /0 of \d+ read back \(0 %/],
    },
    misbehaviour: { kind: "lose-shares", fromSlot: 20 },
    nodes: [0, 1, 2, 3],
    extend: withBlobs,
  },
  {
    name: "corrupt-shares",
    what: "one holder hands out shares with a byte changed",
    caught: { expectation: "data-availability", names: [/lost or corrupted by validator-2/] },
    misbehaviour: { kind: "corrupt-shares" },
    nodes: [2],
    extend: withBlobs,
  },
  {
    name: "corrupt-few-shares",
    what: "one holder changes 5 % of its shares",
    caught: { expectation: "data-availability", names: [/lost or corrupted by validator-2/] },
    misbehaviour: { kind: "corrupt-shares", percent: 5 },
    nodes: [2],
    extend: withBlobs,
  },
  {
    name: "withhold-shares",
    what: "one holder withholds its shares",
    caught: { expectation: "data-availability", names: [/lost or corrupted by validator-2/] },
    misbehaviour: { kind: "withhold-shares" },
    nodes: [2],
    extend: withBlobs,
  },
  {
    name: "ban-peers-after-pause",
    what: "a bug that needs one fault: after a pause, a node ignores its peers",
    caught: { expectation: "fault-recovery", names: [/validator-2/] },
    misbehaviour: { kind: "ban-peers-after-pause" },
    nodes: [0, 1, 2, 3, 4],
    extend: (it) =>
      withFaults((chaos) => chaos.pause({ at: "10s", for: "8s", targets: "validator-2" }))(pastConflicts(it)),
  },
  {
    name: "skip-storing-download",
    what: "a bug that needs two faults: after a wipe and a restart, a node's stored chain has a gap",
    caught: { expectation: "no-unexpected-exit", names: [/validator-2/] },
    misbehaviour: { kind: "skip-storing-download" },
    nodes: [0, 1, 2, 3, 4],
    drive: "120s",
    extend: withFaults((chaos) =>
      chaos.wipe({ at: "20s", for: "2s", targets: "validator-2" }).restart({ at: "70s", targets: "validator-2" }),
    ),
  },
  {
    name: "leak-import-workers",
    what: "a bug that needs three faults: after a restart, a pause and a partition, a node imports no blocks",
    caught: { expectation: "fault-recovery", names: [/validator-2/] },
    misbehaviour: { kind: "leak-import-workers" },
    nodes: [0, 1, 2, 3, 4],
    drive: "120s",
    extend: (it) =>
      withFaults((chaos) =>
        chaos
          .restart({ at: "6s", targets: "validator-2" })
          .pause({ at: "46s", for: "8s", targets: "validator-2" })
          .partition({ at: "76s", for: "8s", targets: "validator-2" }),
      )(pastConflicts(it)),
  },
  ...RULE_CASES,
  ...HEALTH_CASES,
  ...["a", "b", "c"].map((round) => ({
    name: `healthy-${round}`,
    what: "honest nodes under all kinds of traffic, judged by every expectation",
    caught: null,
    drive: LONG_DRIVE,
    extend: everything,
  })),
  {
    name: "healthy-under-faults",
    what: "honest nodes under restarts, a wipe and a partition",
    caught: null,
    drive: LONG_DRIVE,
    extend: (it) =>
      everything(it)
        .enableNodeControl()
        .chaosWith((chaos) =>
          chaos
            .restart({ every: "30s" })
            .wipe({ at: "50s", for: "4s", targets: "validator-2" })
            .partition({ at: "110s", for: "10s", targets: minority() }),
        ),
  },
];

export function selftestPlan({
  name,
  misbehaviour,
  nodes = [],
  drive = DRIVE,
  extend = (it) => it,
}: SelftestCase): WrittenPlan {
  const written = extend(
    scenario(`selftest-${name}`).topologyWith((t) => {
      t.networkFull().validators(VALIDATORS).executors(1);
      for (const index of nodes) t.nodeConfigPatch(index, { misbehave: { ...misbehaviour } as Json });
      return t;
    }),
  )
    .withRunDuration(drive)
    .build();
  return { ...written, sites: new Map() };
}

/** Turns off the check `agreement`, whose failure would end the run before the check under test has failed. */
function pastConflicts(it: ScenarioBuilder): ScenarioBuilder {
  return it.without("agreement");
}

function withFaults(add: (chaos: ChaosBuilder) => ChaosBuilder): (it: ScenarioBuilder) => ScenarioBuilder {
  return (it) => it.enableNodeControl().chaosWith(add);
}

function withTransactions(it: ScenarioBuilder): ScenarioBuilder {
  return it.wallets(60).transactionsWith((txs) => txs.rate(5).users(60));
}

function withDoubleSpends(it: ScenarioBuilder): ScenarioBuilder {
  return it.wallets(60).transactionsWith((txs) =>
    txs
      .rate(4)
      .users(60)
      .invalid({ percent: 20, kinds: ["double-spend"] }),
  );
}

function withBlobs(it: ScenarioBuilder): ScenarioBuilder {
  return it.daWith((da) => da.channelRate(2).blobRate(1));
}

function everything(it: ScenarioBuilder): ScenarioBuilder {
  return withBlobs(withTransactions(it))
    .expectConsensusLiveness()
    .expectConservation()
    .expectConvergence()
    .expectFairShare();
}

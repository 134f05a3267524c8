import type { RunEvent } from "../../lib/model/events/events.ts";
import type { Json, Plan } from "../../lib/model/plan.ts";
import { createSharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { minority } from "../../lib/workloads/faults/targets.ts";
import { simulate } from "../support/simulate.ts";

/** Plan and events of a complete run. */
export interface Recorded {
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
}

const memo = createSharedMemo();

/** Makes the run on the first call and keeps it for later ones. */
function once(make: () => Promise<Recorded>): () => Promise<Recorded> {
  let made: Promise<Recorded> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}

type Simulation = Parameters<typeof simulate>[1];

const simulated = (name: string, write: (written: ScenarioBuilder) => unknown, options: Partial<Simulation> = {}) =>
  once(async () => {
    const written = scenario(name);
    write(written);
    return simulate(written.build(), { seed: name, memo, ...options });
  });

/** Makes one node of four misbehave, from a slot within the judged window on. */
const misbehave = (index: number, how: { readonly [key: string]: Json }) => (written: ScenarioBuilder) =>
  written.topologyWith((t) => t.networkFull().validators(4).nodeConfigPatch(index, { misbehave: how }));

const transfers = (written: ScenarioBuilder) => written.wallets(20).transactionsWith((txs) => txs.rate(2));

/** Traffic, blobs and restarts on healthy nodes. */
export const healthy = simulated("healthy", (written) =>
  transfers(written)
    .topologyWith((t) => t.networkFull().validators(4).executors(1))
    .daWith((da) => da.channelRate(2).blobRate(1))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.restart({ minDelay: "40s", maxDelay: "60s", targetCooldown: "90s" }))
    .expectConsensusLiveness()
    .expectConvergence({ within: "30s" })
    .expectConservation()
    .expectFairShare()
    .expectLog({ mustNot: /panic/ })
    .expectResources({ maxResidentMiB: 100 })
    .expectThreshold("agreement.highestFinal > 20")
    .expectThreshold("max(consensus_tip_height) > 20")
    .sometimes("waiting", { mempool: 1 })
    .expect("transaction-throughput", { atLeast: 1 })
    .withRunDuration("5m"),
);

/** Two programs side by side. The second has this patch, and runs on one node. */
const mixedWith = (patch: { readonly [key: string]: Json }) =>
  simulated("mixed", (written) =>
    written
      .topologyWith((t) => t.networkFull().validators(3))
      .program("old")
      .program("new", { patch, nodes: "validator-2" }),
  );
export const mixed = mixedWith({ logLevel: "WARN" });
export const incompatible = mixedWith({ misbehave: { kind: "stall", fromSlot: 8 } });

/** A network without traffic and faults. */
export const quiet = simulated("quiet", (written) =>
  written.topologyWith((t) => t.networkFull().validators(3)).withRunDuration("20s"),
);

/** validator-2 follows the chain, but makes no block. */
export const leaderless = simulated("leaderless", misbehave(2, { kind: "stop-leading" }));

/** validator-2 finalises each block too soon. */
export const hasty = simulated("hasty", misbehave(2, { kind: "misplace-final-block", by: -1 }));

/** A run whose steps wait for a node to have this many peers, although it has only one. */
const awaitingPeers = (count: number) =>
  simulated("stepped", (written) =>
    written.topologyWith((t) => t.validators(2)).steps(({ nodes: [a], expect }) => expect(a).toHavePeers(count)),
  );
export const stepped = awaitingPeers(1);
export const misstepped = awaitingPeers(2);

/** A network whose endpoints are measured. */
export const benched = simulated("benched", (written) =>
  written
    .topologyWith((t) => t.networkFull().validators(2))
    .benchWith((bench) =>
      bench.endpoints("info", "headers", "block", "network", "mempool").nodes("validator-1").samples(100),
    )
    .withRunDuration("20s"),
);

/**
 * The run without traffic, with one node's metric samples replaced by Prometheus results. The value is 5 between 10 s
 * and 20 s, and 1 at other times.
 */
export const queried = once(async () => {
  const { plan, events } = await quiet();
  const promql = {
    kind: "promql",
    name: "promql",
    custom: false,
    options: { rules: [{ query: "lag", op: "<", limit: 4, forMs: 15_000 }] },
  };
  const answered = (event: RunEvent): RunEvent => {
    if (event.type !== "chain.view" || event.node !== "validator-2") return event;
    const { v, seq, t } = event;
    return {
      v,
      seq,
      t,
      type: "promql.answered",
      query: "lag",
      values: { 'lag{node="validator-2"}': t > 10_000 && t < 20_000 ? 5 : 1 },
      error: null,
    };
  };
  return { plan: { ...plan, expectations: [promql] }, events: events.map(answered) };
});

/** A run that was interrupted before it had a node. */
export const cutShort = simulated(
  "cut-short",
  (written) => written.topologyWith((t) => t.networkFull().validators(3)).withRunDuration("20s"),
  { interrupt: AbortSignal.abort() },
);

/** A partition that lets both sides finalise their own blocks. */
export const divided = simulated("divided", (written) =>
  written
    .topologyWith((t) => t.networkFull().validators(5).securityParam(3))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ at: "20s", for: "60s", targets: minority() }))
    .expectDivergence()
    .withRunDuration("100s"),
);

/** A partition that ends before either side finalises anything. */
export const hardlyDivided = simulated("hardly-divided", (written) =>
  written
    .topologyWith((t) => t.networkFull().validators(5))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ at: "20s", for: "6s", targets: minority() }))
    .expectDivergence()
    .withRunDuration("60s"),
);

/** validator-2 freezes by itself for 20 s, which is within the limits. */
export const hiccup = simulated(
  "hiccup",
  (written) => written.topologyWith((t) => t.networkFull().validators(3)).withRunDuration("40s"),
  {
    begin(cluster, clock) {
      clock.at(10_000, () => void cluster.act("validator-2", "pause"));
      clock.at(30_000, () => void cluster.act("validator-2", "resume"));
    },
  },
);

/** All nodes stall at slot 30, but still answer. */
export const stalled = simulated("stalled", (written) =>
  written
    .topologyWith((t) => {
      t.networkFull().validators(3);
      for (const index of [0, 1, 2]) t.nodeConfigPatch(index, { misbehave: { kind: "stall", fromSlot: 30 } });
    })
    .expectConsensusLiveness()
    .withRunDuration("3m"),
);

/** All nodes stall at slot 8, before anything is final. */
export const stalledEarly = simulated("stalled-early", (written) =>
  written
    .topologyWith((t) => {
      t.networkFull().validators(3);
      for (const index of [0, 1, 2]) t.nodeConfigPatch(index, { misbehave: { kind: "stall", fromSlot: 8 } });
    })
    .withRunDuration("30s"),
);

/** A run with five kills, of which the last comes too late for the node to recover before the end. */
export const someSkipped = simulated("some-skipped", (written) =>
  written
    .topologyWith((t) => t.networkFull().validators(4))
    .enableNodeControl()
    .chaosWith((chaos) => chaos.kill({ every: "10s", for: "1s" }))
    .withRunDuration("60s"),
);

/** A workload stops all nodes for 20 s. */
export const allDown = simulated("all-down", (written) =>
  written
    .topologyWith((t) => t.networkFull().validators(3))
    .withWorkload({
      name: "power-cut",
      async start({ clock, cluster, plan, signal }) {
        await clock.sleep(10_000, signal);
        for (const { name } of plan.topology.nodes) await cluster.control.kill(name, signal);
        await clock.sleep(20_000, signal);
        for (const { name } of plan.topology.nodes) await cluster.control.start(name, signal);
      },
    })
    .withRunDuration("40s"),
);

/** validator-3 crashes. */
export const dead = simulated(
  "dead",
  (written) => written.topologyWith((t) => t.networkFull().validators(4)).withRunDuration("60s"),
  { begin: (cluster, clock) => clock.at(40_000, () => cluster.end("validator-3", false, "SIGSEGV, not by us")) },
);

/** validator-1 keeps logging an error. */
export const complaining = simulated("complaining", (written) => {
  misbehave(1, { kind: "keep-logging-errors" })(written);
  written.withRunDuration("30s");
});

/** validator-3 withholds its blocks. */
export const withheld = simulated("withheld", (written) => {
  misbehave(3, { kind: "withhold-blocks" })(written);
  written.expectFairShare().withRunDuration("5m");
});

/** validator-3 withholds a third of its blocks. */
export const partlyWithheld = simulated("partly-withheld", (written) => {
  misbehave(3, { kind: "withhold-blocks", percent: 33 })(written);
  written.expectFairShare().withRunDuration("5m");
});

/** validator-1 accepts transactions and drops them. */
export const dropped = simulated("dropped", (written) => {
  misbehave(1, { kind: "drop-transactions" })(written);
  transfers(written).withRunDuration("90s");
});

/** Three of four holders corrupt 70 % of the shares that they return. */
export const corrupt = simulated("corrupt", (written) =>
  written
    .topologyWith((t) => {
      t.networkFull().validators(3).executors(1);
      for (const index of [0, 1, 2]) {
        t.nodeConfigPatch(index, { misbehave: { kind: "corrupt-shares", percent: 70 } });
      }
    })
    .daWith((da) => da.channelRate(2).blobRate(1))
    .expect("data-availability", { maxBadSharesPercent: 100 })
    .withRunDuration("60s"),
);

/** validator-3 resumes after a pause, but its chain stays stalled. */
export const notRecovered = simulated("not-recovered", (written) => {
  misbehave(3, { kind: "stall", fromSlot: 25 })(written);
  written
    .enableNodeControl()
    .chaosWith((chaos) => chaos.pause({ at: "60s", for: "10s", targets: ["validator-3"] }))
    .expectConvergence({ within: "10s" })
    .withRunDuration("2m");
});

/** validator-2 signs two blocks for each slot that it leads. */
export const equivocated = simulated("equivocated", (written) => {
  written
    .topologyWith((t) =>
      t
        .networkStar()
        .validators(4)
        .nodeConfigPatch(2, { misbehave: { kind: "equivocate" } }),
    )
    .withRunDuration("60s");
});

/** All nodes accept double spends. */
export const spentTwice = simulated("spent-twice", (written) =>
  written
    .topologyWith((t) => {
      t.networkFull().validators(3);
      for (const index of [0, 1, 2]) t.nodeConfigPatch(index, { misbehave: { kind: "accept-double-spends" } });
    })
    .wallets(20)
    .transactionsWith((txs) => txs.rate(2).invalid({ percent: 30, kinds: ["double-spend"] }))
    .expectConservation()
    .withRunDuration("60s"),
);

const varied = (written: ScenarioBuilder) =>
  written
    .operationsWith((ops) => ops.maxBytes(5_000))
    .oddRequestsWith((requests) => requests.ratePerSecond(2))
    .withRunDuration("40s");

/** Every kind of transaction, and odd requests, on healthy nodes. */
export const operated = simulated("operated", (written) => varied(written).topologyWith((t) => t.validators(2)));

/** A run that sends double spends to a node that accepts them. */
export const operatedTwice = simulated("operated-twice", (written) =>
  written
    .topologyWith((t) => t.validators(1).nodeConfigPatch(0, { misbehave: { kind: "accept-double-spends" } }))
    .operationsWith((ops) => ops.kinds(["wrong"]).flaws(["spent-input"]))
    .withRunDuration("20s"),
);

const offering = (written: ScenarioBuilder) =>
  written.testPeerWith((peer) => peer.send("false-leader-proof")).withRunDuration("60s");

/** A healthy node gets a block with a false proof. */
export const offered = simulated("offered", (written) => offering(written).topologyWith((t) => t.validators(2)));

/** A node that checks no proofs gets a block with a false proof. */
export const trusting = simulated("trusting", (written) =>
  offering(written).topologyWith((t) => t.validators(2).nodeConfigPatch(0, { misbehave: { kind: "trust-blocks" } })),
);

/** The same as {@link operated}, as if the nodes had answered their refusals with status 503. */
export const erring = once(async () => {
  const { plan, events } = await operated();
  const isRefusal = (event: RunEvent) => event.type === "request.answered" && event.status === 422;
  return { plan, events: events.map((event) => (isRefusal(event) ? { ...event, status: 503 } : event)) };
});

/** Searches for the highest rate within a range that the network sustains easily. */
export const searched = simulated("searched", (written) =>
  written
    .topologyWith((t) => t.networkFull().validators(3))
    .wallets(100)
    .transactionsWith((txs) => txs.findLimit({ percentile: 50, within: "20s", from: 3, to: 4, precision: 0.5 }))
    .expect("transaction-limit", { atLeast: 3 })
    .withRunDuration("10m"),
);

/** Returns a simulated run with an expectation, and with measurements that only a backend with processes makes. */
async function withUsage(
  name: string,
  expectation: Pick<Plan["expectations"][number], "kind" | "options">,
  bytesOf: (node: string, height: number) => number | null,
): Promise<Recorded> {
  const written = scenario(name)
    .topologyWith((t) => t.validators(2))
    .withRunDuration("60s");
  const { plan, events } = await simulate(written.build(), { seed: name, memo });
  const measured = events.flatMap((event): RunEvent[] => {
    if (event.type !== "chain.view") return [event];
    const { t, node, height } = event;
    const bytes = bytesOf(node, height);
    if (bytes === null) return [event];
    const usage = { cpuSeconds: 1, residentBytes: bytes, privateBytes: bytes, peakBytes: bytes };
    return [event, { v: 1, seq: 0, t, type: "node.usage", node, start: 1, ...usage }];
  });
  const expectations = [...plan.expectations, { ...expectation, name: expectation.kind, custom: false }];
  return {
    plan: { ...plan, deployer: "local", expectations },
    events: measured.map((event, seq) => ({ ...event, seq })),
  };
}

/** Two nodes use about 60 and 80 MiB. */
export const measured = once(() => {
  const options = { maxResidentMiB: 2_000, maxCpuPercent: null, maxPrivateMiB: null };
  const bytesOf = (node: string, height: number) => (node === "validator-0" ? 60 : 80) * 2 ** 20 + height * 10_240;
  return withUsage("measured", { kind: "resources", options }, bytesOf);
});

/** One node gains 10 KiB with each block. */
export const growing = once(() => {
  const options = { minBlocks: 20, maxMemoryKiBPerBlock: 64, maxDiskKiBPerBlock: null, slackMiB: 0 };
  const bytesOf = (node: string, height: number) => (node === "validator-0" ? height * 10_240 : null);
  return withUsage("growing", { kind: "growth", options }, bytesOf);
});

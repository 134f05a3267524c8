import type { Duration } from "../../core/duration.ts";
import type { ExpectationName, ExpectationOptions } from "../../expectations/built-in.ts";
import type { ThresholdLimit } from "../../expectations/judging/threshold.ts";
import type { Evidence } from "../../model/expectation.ts";
import { OBSERVABILITY_URLS, type Observability } from "../../model/plan.ts";
import type { ServiceOptions } from "../../model/service.ts";
import type { Task } from "../../model/task.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { checkArguments } from "../../plan/arguments.ts";
import { DEFAULT_FUNDS_PER_WALLET, MAX_WALLETS } from "../../plan/bounds.ts";
import { callSite, callStack, type Place } from "../../plan/call-site.ts";
import type { RunCondition, TestNeed } from "../../plan/marks.ts";
import { readDuration, readFlag, readSeed, readUrl, readWhole } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { readSnapshotPath } from "../../plan/snapshot.ts";
import type { CustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { readNodeEnv } from "../../plan/topology/node-env.ts";
import { type CustomExpectation, refusalOf, type WrittenPlan } from "../../plan/written.ts";
import { chaos } from "../../workloads/faults/chaos.ts";
import type { FaultMethod } from "../../workloads/faults/kinds.ts";
import { testPeer } from "../../workloads/peer/test-peer.ts";
import type { StepsFunction } from "../../workloads/steps/steps.ts";
import type { StepWallet } from "../../workloads/steps/wallets/wallet.ts";
import type { CustomWorkload } from "../../workloads/steps/workload-faults.ts";
import { dataAvailability } from "../../workloads/traffic/data-availability/data-availability.ts";
import { inscriptions } from "../../workloads/traffic/inscriptions/inscriptions.ts";
import { oddRequests } from "../../workloads/traffic/odd-requests/odd-requests.ts";
import { REQUEST_WALLET } from "../../workloads/traffic/odd-requests/options.ts";
import { operations } from "../../workloads/traffic/operations/operations.ts";
import { OPERATION_WALLETS } from "../../workloads/traffic/operations/options.ts";
import { withOwnWallets } from "../../workloads/traffic/own-wallets.ts";
import { transactions } from "../../workloads/traffic/transactions/transactions.ts";
import { BenchBuilder } from "./bench.ts";
import { type ChainOptions, takeChain } from "./chain.ts";
import { ChaosBuilder, type ChaosRestartBuilder } from "./chaos.ts";
import { checkDocument } from "./check-document.ts";
import { addExpectation, addSetup, addWorkload, type SetupOptions, setNodeKind } from "./custom-components.ts";
import { DataAvailabilityBuilder } from "./data-availability.ts";
import { Draft, type DraftComponent } from "./draft.ts";
import {
  addLogRules,
  addPromql,
  addSometimes,
  addThreshold,
  type ConvergenceLimit,
  type LogPatterns,
  type SometimesState,
  setConvergence,
  setExpectation,
  switchOff,
} from "./expectations.ts";
import { type ExploreOptions, takeBounds } from "./explore.ts";
import { InscriptionsBuilder } from "./inscriptions.ts";
import { addKnownBug, type KnownBugOptions } from "./known-faults.ts";
import { type KubernetesOptions, takeKubernetes } from "./kubernetes.ts";
import { addMark, addNeeds, addTags, type FailOptions, setTitle, spansOf, takeName } from "./marks.ts";
import { addWallet, setNodeWallets, type WalletOptions } from "./named-wallets.ts";
import { OddRequestsBuilder, OperationsBuilder } from "./operations.ts";
import type { Site } from "./part.ts";
import { type PartOptions, takePartsOf } from "./parts-of.ts";
import { addProgram, type ProgramOptions } from "./programs.ts";
import { addService } from "./services.ts";
import type { Capabilities, WalletConfig } from "./shapes.ts";
import { allowFaults, setSteps } from "./steps.ts";
import { TestPeerBuilder } from "./test-peer.ts";
import { TopologyBuilder } from "./topology.ts";
import { TransactionsBuilder } from "./transactions.ts";
import { addBuiltIn } from "./workload-builder.ts";

/**
 * Begins the description of a scenario. End the description with `.build()`, and export the result.
 * @param name the scenario's title in reports, which may be any text. The names of files and labels are derived from
 * the title.
 * @example const plan = scenario("smoke").topologyWith((t) => t.validators(2)).build();
 */
export function scenario(name: string): ScenarioBuilder {
  checkArguments("scenario", scenario, arguments);
  return new ScenarioBuilder(name, callStack(scenario));
}

/** The `scenario` that scenario files import. If `build()` refuses one plan, the file's other plans stay usable. */
export function scenarioOfFile(name: string): ScenarioBuilder {
  checkArguments("scenario", scenarioOfFile, arguments);
  return new ScenarioBuilder(name, callStack(scenarioOfFile), "kept");
}

/**
 * Describes a network, its traffic and faults, and the expected outcome. You can chain the calls, and a repeated call
 * usually replaces the earlier one. `build()` checks everything and reports all problems together, each with the line
 * of its call.
 */
export class ScenarioBuilder<Wallets extends object = object> {
  /** @internal */
  private readonly draft: Draft;
  readonly #topology: TopologyBuilder;
  readonly #begun: readonly Place[];
  readonly #refusals: "thrown" | "kept";

  /** @internal */
  constructor(name: string, begun: readonly Place[], refusals: "thrown" | "kept" = "thrown") {
    this.draft = new Draft(name);
    this.draft.watch(this);
    this.#refusals = refusals;
    this.#begun = begun;
    takeName(this.draft, name, begun[0] && `${begun[0].file}:${begun[0].line}`);
    this.#topology = new TopologyBuilder(this.draft, this);
  }

  /**
   * Configures the network.
   * @example .topologyWith((t) => t.networkStar().validators(3).executors(2))
   */
  topologyWith(closure: (topology: TopologyBuilder) => TopologyBuilder | ScenarioBuilder | void): this {
    this.draft.part("topology", callSite(this.topologyWith)).configure("topologyWith", this.#topology, closure);
    return this;
  }

  /**
   * Returns the network's builder, on which you chain calls until `.apply()` returns to the scenario.
   * @example .topology().validators(3).apply()
   */
  topology(): TopologyBuilder {
    return this.#topology;
  }

  /** A former name of `topologyWith`. */
  mapTopology(change: (topology: TopologyBuilder) => TopologyBuilder | ScenarioBuilder | void): this {
    this.draft.part("topology", callSite(this.mapTopology)).configure("mapTopology", this.#topology, change);
    return this;
  }

  /**
   * Configures the chain: the Blend mix network, epochs and eras, the time of genesis, and a patch for the nodes'
   * deployment file.
   * @example .chainWith({ blend: { providers: 2 }, genesisIn: "60s" })
   */
  chainWith(options: ChainOptions): this {
    takeChain(this.draft, callSite(this.chainWith), options);
    return this;
  }

  /**
   * Names a build or a configuration that nodes can start with, or be upgraded to. By default, nodes start with the
   * first program that you name. Naming a second program adds the check `compatibility`.
   * @example .program("old", { release: "0.3.5" }).program("new", { file: "target/release/logos-blockchain-node" })
   */
  program(name: string, options: ProgramOptions = {}): this {
    addProgram(this.draft, name, options, callSite(this.program));
    return this;
  }

  /**
   * Passes this builder to a function, so that several scenarios can share the same calls.
   * @example .map((shared) => shared.wallets(10))
   */
  map(change: (scenario: this) => ScenarioBuilder | void): this {
    this.draft.part("map", callSite(this.map)).configure("map", this, change);
    return this;
  }

  /**
   * Creates genesis wallets with 100 tokens each.
   * @param users number of wallets, 1 to 1,000,000; none by default
   * @example .wallets(50)
   */
  wallets(users: number): this {
    const at = callSite(this.wallets);
    return this.#wallets(`wallets(${shown(users)})`, users, (count) => DEFAULT_FUNDS_PER_WALLET * count, at);
  }

  /**
   * Creates a wallet that steps find under this name.
   * @example .wallet("alice", { notes: [100_000, 100_000] })
   */
  wallet<Name extends string>(name: Name, options?: WalletOptions): ScenarioBuilder<Wallets & Record<Name, StepWallet>>;
  /**
   * With `copies`, creates several wallets with the same notes, which steps receive as a list.
   * @example .wallet("users", { copies: 10, notes: [100_000] })
   */
  wallet<Name extends string>(
    name: Name,
    options: WalletOptions & { readonly copies: number },
  ): ScenarioBuilder<Wallets & Record<Name, readonly StepWallet[]>>;
  wallet(name: string, options: WalletOptions = {}): unknown {
    addWallet(this.draft, name, options, callSite(this.wallet));
    return this;
  }

  /**
   * Sets the notes of `node.wallet`, from which each `logos` node pays its own fees. Other nodes have no such wallet.
   * @param notes 1 to 20 values in the chain's smallest units; up to 20 notes of 100,000,000 by default
   * @example .nodeWallets([5_000_000, 5_000_000])
   */
  nodeWallets(notes: readonly number[]): this {
    setNodeWallets(this.draft, notes, callSite(this.nodeWallets));
    return this;
  }

  /** A former form of `withWalletConfig`. */
  initializeWallet(totalFunds: number, users: number): this {
    const call = `initializeWallet(${shown(totalFunds)}, ${shown(users)})`;
    return this.#wallets(call, users, () => totalFunds, callSite(this.initializeWallet));
  }

  /**
   * Creates genesis wallets that share `totalFunds` evenly. If there is a remainder, the first wallets get one more token.
   * @example .withWalletConfig({ totalFunds: 10_000, users: 20 })
   */
  withWalletConfig(config: WalletConfig): this {
    const at = callSite(this.withWalletConfig);
    const given = this.draft.part("wallets", at).options("withWalletConfig", config, ["totalFunds", "users"]);
    return this.#wallets("withWalletConfig", given.users, () => given.totalFunds, at);
  }

  /**
   * Adds transfers between wallets, and returns their builder, whose `.apply()` returns to the scenario.
   * @example .transactions().rate(2).apply()
   */
  transactions(): TransactionsBuilder {
    return new TransactionsBuilder(this.draft, addBuiltIn(this.draft, transactions, callSite(this.transactions)), this);
  }

  /**
   * Adds transfers between wallets, and the check `transaction-inclusion`.
   * @example .transactionsWith((txs) => txs.rate(5).users(20))
   */
  transactionsWith(closure: (txs: TransactionsBuilder) => TransactionsBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.transactionsWith, transactions, TransactionsBuilder, closure);
  }

  /**
   * Adds inscriptions and blobs, and returns their builder, whose `.apply()` returns to the scenario.
   * @example .da().blobRate(1).apply()
   */
  da(): DataAvailabilityBuilder {
    return new DataAvailabilityBuilder(this.draft, addBuiltIn(this.draft, dataAvailability, callSite(this.da)), this);
  }

  /**
   * Adds inscriptions and blobs on channels, and the check `data-availability`.
   * @example .daWith((da) => da.channelRate(1).blobRate(2))
   */
  daWith(closure: (da: DataAvailabilityBuilder) => DataAvailabilityBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.daWith, dataAvailability, DataAvailabilityBuilder, closure);
  }

  /**
   * Adds a workload that writes messages to channels, and the check `transaction-inclusion`. Inscriptions work
   * with every kind of node that has a blockchain.
   * @example .inscriptionsWith((messages) => messages.rate(2).size(500))
   */
  inscriptionsWith(closure: (inscriptions: InscriptionsBuilder) => InscriptionsBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.inscriptionsWith, inscriptions, InscriptionsBuilder, closure);
  }

  /**
   * Adds valid and invalid transactions of every kind and size, and the check `operations`. This workload has its
   * own wallets, and works only with nodes that the run starts.
   * @example .operationsWith((ops) => ops.rate(2).kinds(["split", "join", "rivals", "wrong"]))
   */
  operationsWith(closure: (operations: OperationsBuilder) => OperationsBuilder | ScenarioBuilder | void): this {
    this.draft.document.wallets = withOwnWallets(this.draft.document.wallets, OPERATION_WALLETS);
    return this.#workloadWith(this.operationsWith, operations, OperationsBuilder, closure);
  }

  /**
   * Adds a workload that sends unusual values to every HTTP route, and adds the check `odd-requests`. This workload
   * works only with nodes that the run starts.
   * @example .oddRequestsWith((requests) => requests.ratePerSecond(10))
   */
  oddRequestsWith(closure: (requests: OddRequestsBuilder) => OddRequestsBuilder | ScenarioBuilder | void): this {
    this.draft.document.wallets = withOwnWallets(this.draft.document.wallets, [REQUEST_WALLET]);
    return this.#workloadWith(this.oddRequestsWith, oddRequests, OddRequestsBuilder, closure);
  }

  /**
   * Adds a fake peer that offers invalid blocks and faulty downloads to the nodes that the run starts. Also adds the
   * check `test-peer`.
   * @example .testPeerWith((peer) => peer.send("false-leader-proof"))
   */
  testPeerWith(closure: (peer: TestPeerBuilder) => TestPeerBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.testPeerWith, testPeer, TestPeerBuilder, closure);
  }

  /**
   * Prepares the network so that steps can use `testPeer`, a fake peer that sends invalid blocks. Adds the check
   * `test-peer`.
   * @example .allowTestPeer()
   */
  allowTestPeer(): this {
    addBuiltIn(this.draft, testPeer, callSite(this.allowTestPeer)).options["bySteps"] = true;
    return this;
  }

  /**
   * Allows workloads to restart, stop and kill nodes, which the backend and the kind of node must support.
   * @example .enableNodeControl()
   */
  enableNodeControl(): this {
    this.draft.part("nodeControl", callSite(this.enableNodeControl)).wrote();
    this.draft.document.nodeControl = true;
    return this;
  }

  /**
   * Adds faults, and returns their builder, whose `.apply()` returns to the scenario.
   * @example .chaos().kill({ at: "20s" }).apply()
   */
  chaos(): ChaosBuilder {
    return new ChaosBuilder(this.draft, addBuiltIn(this.draft, chaos, callSite(this.chaos)), this);
  }

  /**
   * Adds faults, and the check `fault-recovery`. The scenario must also call `enableNodeControl()`.
   * @example .chaosWith((chaos) => chaos.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }))
   */
  chaosWith(closure: (chaos: ChaosBuilder) => ChaosBuilder | ChaosRestartBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.chaosWith, chaos, ChaosBuilder, closure);
  }

  /**
   * Runs a cluster of your own program instead of blockchain nodes, unless `--node-kind` is set. Custom nodes don't
   * support transactions, blobs or checks about a blockchain.
   * @param kind the result of `nodeKind()`
   * @example .withNodeKind(etcd)
   */
  withNodeKind(kind: CustomNodeKind): this {
    setNodeKind(this.draft, kind, callSite(this.withNodeKind));
    return this;
  }

  /**
   * Runs a program such as an indexer beside the nodes. The service starts once the network is ready.
   * @example .service("redis", { program: "redis-server", ports: ["db"], args: ({ ports }) => ["--port", ports.db] })
   */
  service<const Port extends string = never>(name: string, options: ServiceOptions<Port>): this {
    addService(this.draft, name, options as ServiceOptions, callSite(this.service));
    return this;
  }

  /**
   * Adds a custom workload, with the checks that it brings.
   * @example .withWorkload({ name: "note", start: async (ctx) => ctx.events.emit("warning", { text: "started" }) })
   */
  withWorkload(workload: CustomWorkload): this {
    addWorkload(this.draft, workload, callSite(this.withWorkload));
    return this;
  }

  /**
   * Tests the network with a sequence of actions and waits. The run ends when the steps end, and fails if one fails.
   * @example .steps(async ({ nodes, expect }) => await expect(nodes).toReachHeight(5))
   */
  steps(steps: StepsFunction<Wallets>): this {
    setSteps(this.draft, steps, callSite(this.steps));
    return this;
  }

  /**
   * Starts the network from a snapshot, with its chain, keys and wallets. `--snapshot` overrides the path.
   * @param path the snapshot's folder, relative to the working directory
   * @example .fromSnapshot("snapshots/funded")
   */
  fromSnapshot(path: string): this {
    const part = this.draft.part("", callSite(this.fromSnapshot));
    part.set(this.draft.document, "snapshot", readSnapshotPath(path));
    return this;
  }

  /**
   * Prepares the network for the faults of links, clocks and disks that your steps or workloads inject. `plan`
   * refuses a fault that the backend or the nodes don't support.
   * @example .allowFaults("partition", "delay")
   */
  allowFaults(...faults: readonly FaultMethod[]): this {
    allowFaults(this.draft, faults, callSite(this.allowFaults));
    return this;
  }

  /**
   * Runs a task before the network is deployed, unless its outputs are up to date. Tasks run in the order of the
   * `setup` calls.
   * @param task a task or its name. A name refers to a built-in task, or to an export of the scenario file or of
   *   `nomos.tasks.ts` in the same folder
   * @param options the task's options; an omitted option comes from the environment or the task's default
   * @example .setup("setup-circuits", { version: "v0.3.1" })
   */
  setup(task: string | Task, options: SetupOptions = {}): this {
    addSetup(this.draft, task, options, callSite(this.setup));
    return this;
  }

  /**
   * Sets the bounds within which `nomos-run explore` varies the scenario. An ordinary run ignores these bounds.
   * @example .exploreWith({ nodes: [3, 6], faults: ["kill", "partition"] })
   */
  exploreWith(bounds: ExploreOptions): this {
    takeBounds(this.draft, bounds, callSite(this.exploreWith));
    return this;
  }

  /**
   * Copies the steps, custom code, tasks and similar parts of another plan, but not its network, traffic, faults or
   * limits.
   * @example .withPartsOf(plan)
   */
  withPartsOf(other: WrittenPlan, options: PartOptions = {}): this {
    takePartsOf(this.draft, other, options, callSite(this.withPartsOf));
    return this;
  }

  /**
   * Returns this builder unchanged, so that an extra `.apply()` in a chain of calls does no harm.
   * @example .wallets(10).apply()
   */
  apply(): this {
    return this;
  }

  /**
   * Adds a custom check.
   * @example .withExpectation({ name: "mine", judge: () => ({ outcome: "passed", summary: "all is well" }) })
   */
  withExpectation(expectation: CustomExpectation): this {
    addExpectation(this.draft, expectation, callSite(this.withExpectation));
    return this;
  }

  /**
   * Expects the chain to grow as fast as the stake of the running, connected nodes allows. The same as
   * `expect("liveness")`.
   * @example .expectConsensusLiveness()
   */
  expectConsensusLiveness(): this {
    setExpectation(this.draft, "liveness", {}, callSite(this.expectConsensusLiveness));
    return this;
  }

  /**
   * Expects all nodes to return to one chain after every fault, within a time limit. That chain must include the blocks
   * that the network had when the fault ended. A node that no fault affects must never fall further behind than
   * chance explains.
   * @param limit `within`: at least two slots; `"10s"` by default, and more for real nodes
   * @example .expectConvergence({ within: "10s" })
   */
  expectConvergence(limit: ConvergenceLimit = {}): this {
    setConvergence(this.draft, limit, callSite(this.expectConvergence));
    return this;
  }

  /**
   * Expects that no value appears or disappears. At the end, all balances on all validators must match the transfers in the
   * chain, no note may be spent twice, and mempools must be empty. The scenario needs wallets. The same as
   * `expect("conservation")`.
   * @example .wallets(10).expectConservation()
   */
  expectConservation(): this {
    setExpectation(this.draft, "conservation", {}, callSite(this.expectConservation));
    return this;
  }

  /**
   * Expects every node to make its fair share of the blocks, by stake. The check needs about 80 slots for five equal
   * nodes, and `plan` shows how many your scenario needs. The same as `expect("fair-share")`.
   * @example .expectFairShare()
   */
  expectFairShare(): this {
    setExpectation(this.draft, "fair-share", {}, callSite(this.expectFairShare));
    return this;
  }

  /**
   * Limits each node's CPU and memory usage. The check works with the backend `local` on Linux. The same as
   * `expect("resources", limits)`.
   * @example .expectResources({ maxCpuPercent: 50, maxResidentMiB: 200 })
   */
  expectResources(limits: ExpectationOptions<"resources">): this {
    setExpectation(this.draft, "resources", limits, callSite(this.expectResources));
    return this;
  }

  /**
   * Adds a limit on a metric. You can limit another check's metric, under its name in reports, or a metric that a
   * custom workload records with `ctx.metric`. You can also limit a metric from every node's `/metrics`, or the
   * resource usage of each node's process; the run samples both once a second. Functions reduce samples to one value:
   * `min`, `max`, `mean`, `last`, and percentiles such as `p95` or `p99.5`. Metrics of nodes also support `increase`,
   * and custom metrics also support `count` and `sum`.
   * @example .expectThreshold("transaction-inclusion.inclusionP99Ms < 10s")
   * @example .expectThreshold("max(mempool_transactions_pending) <= 100")
   * @example .expectThreshold("max(resources.residentMiB) < 300")
   * @example .expectThreshold("max(resources.cpuPercent) on validator-1 < 50")
   * @example .expectThreshold("p99(reads.readMs) < 200ms")
   */
  expectThreshold(text: string): this {
    addThreshold(this.draft, text, callSite(this.expectThreshold));
    return this;
  }

  /**
   * Sets a limit for every series of a PromQL query, which is evaluated once a second. The query needs
   * `withMetricsQueryUrl` or NOMOS_METRICS_QUERY_URL.
   * @param options `for`: how long a series must stay beyond the limit before the check fails; 0 by default
   * @example .expectPromql("max(nomos_run_node_height) - min(nomos_run_node_height)", "<", 4, { for: "30s" })
   */
  expectPromql(
    query: string,
    op: ThresholdLimit["op"],
    limit: number,
    options: { readonly for?: Duration } = {},
  ): this {
    addPromql(this.draft, { query, op, limit }, options, callSite(this.expectPromql));
    return this;
  }

  /**
   * Measures the response times of the nodes' endpoints in two phases: under load, and while the network is idle.
   * @example .benchWith((bench) => bench.endpoints("info", "block").p95("50ms"))
   */
  benchWith(closure: (bench: BenchBuilder) => BenchBuilder | void): this {
    const at = callSite(this.benchWith);
    this.draft.part("expectations.bench", at).configure("benchWith", new BenchBuilder(this.draft, at), closure);
    return this;
  }

  /**
   * Requires or forbids patterns in the lines of nodes' logs. Each call adds to the patterns of earlier calls.
   * @example .expectLog({ mustNot: /panic|unhandled/i })
   * @example .expectLog({ must: /Online/, nodes: ["validator-0"] })
   */
  expectLog(patterns: LogPatterns): this {
    addLogRules(this.draft, patterns, callSite(this.expectLog));
    return this;
  }

  /**
   * Declares a known bug of your nodes, which the verdict then mentions without failing the run. The verdict warns you
   * if the declared bug doesn't occur.
   * @example .knownBug("hangs", { title: "it hangs at SIGTERM", expectation: "clean-stop", kind: "no-stop", where: { node: "validator-0" } })
   */
  knownBug(name: string, options: KnownBugOptions): this {
    addKnownBug(this.draft, name, options, callSite(this.knownBug));
    return this;
  }

  /**
   * Makes known bugs fail the run like new ones, as `--fail-on-known-bugs` does.
   * @example .failOnKnownBugs()
   */
  failOnKnownBugs(): this {
    return this.#failOnKnownBugs(callSite(this.failOnKnownBugs));
  }

  /** A former name of `knownBug`. */
  knownFault(name: string, options: KnownBugOptions): this {
    addKnownBug(this.draft, name, options, callSite(this.knownFault));
    return this;
  }

  /** A former name of `failOnKnownBugs`. */
  failOnKnownFaults(): this {
    return this.#failOnKnownBugs(callSite(this.failOnKnownFaults));
  }

  #failOnKnownBugs(at: Site): this {
    this.draft.part("failOnKnownFaults", at).wrote();
    this.draft.document.failOnKnownFaults = true;
    return this;
  }

  /**
   * Makes the run inconclusive unless it reaches the given state at least once.
   * @param name the state's name in reports: letters, digits, dashes and underscores
   * @param state a predefined state, or a function that tests the recorded events
   * @example .sometimes("forked", { fork: true })
   * @example .sometimes("refused", ({ events }) => events.some(({ type }) => type === "tx.refused"))
   */
  sometimes(name: string, state: SometimesState | ((evidence: Evidence) => boolean)): this {
    addSometimes(this.draft, name, state, callSite(this.sometimes));
    return this;
  }

  /**
   * Adds a built-in check, or changes the options of one that is on by default.
   * @param options the options to change; all others keep their defaults
   * @example .expect("data-availability", { minIncludedPercent: 99 })
   */
  expect<N extends ExpectationName>(name: N, options?: ExpectationOptions<N>): this {
    setExpectation(this.draft, name, options ?? {}, callSite(this.expect));
    return this;
  }

  /**
   * Expects two nodes to disagree about a final block, as happens when both sides of a partition finalise blocks.
   * Without this call, such a partition is refused. This check replaces the check `agreement`, and nodes need not
   * return to one chain.
   * @example .expectDivergence()
   */
  expectDivergence(): this {
    const at = callSite(this.expectDivergence);
    setExpectation(this.draft, "divergence", {}, at);
    switchOff(this.draft, "agreement", at);
    return this;
  }

  /**
   * Switches off a check that is on by default or that a workload brings.
   * @param name the name of a built-in check, such as `"agreement"` or `"fault-recovery"`, or of a custom check
   * @example .without("keep-up")
   */
  without(name: ExpectationName | (string & {})): this {
    switchOff(this.draft, name, callSite(this.without));
    return this;
  }

  /**
   * Changes the title that reports show. The test keeps its name, so its plan's digest and its baselines stay valid.
   * @example .title("A late node catches up")
   */
  title(text: string): this {
    setTitle(this.draft, text, callSite(this.title));
    return this;
  }

  /**
   * Adds tags, by which `--tag` selects tests. You can write a tag with or without a leading `@`.
   * @example .tag("@smoke", "@wallets")
   */
  tag(...tags: readonly string[]): this {
    addTags(this.draft, tags, callSite(this.tag));
    return this;
  }

  /**
   * Declares what the test requires. If a requirement isn't met, a suite skips the test and names the reason.
   * @example .needs("real-nodes", "blend", { version: ">=0.3.2" })
   */
  needs(...needs: readonly (TestNeed | RunCondition)[]): this {
    addNeeds(this.draft, needs, callSite(this.needs));
    return this;
  }

  /**
   * Skips the test, always or under a condition. A skipped test still runs if you select it with `FILE#name` or
   * `FILE:LINE`.
   * @example .skip("it takes an hour in real time", { backend: ["local", "compose"] })
   */
  skip(reason: string, ...when: [condition?: RunCondition | boolean]): this {
    addMark(this.draft, "skip", reason, when, callSite(this.skip));
    return this;
  }

  /**
   * Expects the test to fail, always or under a condition. An expected failure counts as a pass, unless the run also
   * had an error. An unexpected pass counts as a failure, to remind you to remove `.fail`.
   * @example .fail("the node forgets its peers", { version: "<0.4", expectation: "steps" })
   */
  fail(reason: string, ...when: [condition?: FailOptions | boolean]): this {
    addMark(this.draft, "fail", reason, when, callSite(this.fail));
    return this;
  }

  /**
   * Sets how long the workloads send traffic and inject faults, before the run waits for finality and judges the
   * result. In a scenario with steps, the duration is the time limit for all steps, and is `"1h"` by default.
   * @param length at least two slots; `"60s"` by default. `plan` shows the shortest length for judging liveness
   * @example .withRunDuration("2m")
   */
  withRunDuration(length: Duration): this {
    const read = readDuration("withRunDuration", length);
    this.draft.part("", callSite(this.withRunDuration)).set(this.draft.document, "durationMs", read);
    return this;
  }

  /**
   * Sets the seed for everything random in the run: keys, the lottery that decides who makes each block, and the times
   * of faults. The same seed gives the same plan.
   * @param text not empty; random by default. The run prints a random seed. `--seed` and NOMOS_RUN_SEED override the
   *   seed
   * @example .seed("nightly")
   */
  seed(text: string): this {
    this.draft.part("", callSite(this.seed)).set(this.draft.document, "seed", readSeed(text));
    return this;
  }

  /**
   * Gives every node these environment variables. A later call adds more variables, and `--node-env` overrides them.
   * @param variables the values as strings or numbers; a variable whose value is undefined is left out
   * @example .nodeEnv({ RUST_BACKTRACE: "full", ASAN_OPTIONS: "abort_on_error=1" })
   */
  nodeEnv(variables: Readonly<Record<string, string | number | undefined>>): this {
    const more = this.draft.part("nodeEnv", callSite(this.nodeEnv)).take(readNodeEnv("nodeEnv", variables));
    this.draft.document.nodeEnv = { ...this.draft.document.nodeEnv, ...more };
    return this;
  }

  /**
   * Makes real nodes use real proofs instead of cheap development proofs, even in a search such as `explore`, or with
   * `--proofs dev`. A scenario needs real proofs if an app under test makes its own proofs.
   * @example .realProofs()
   */
  realProofs(): this {
    this.draft.part("proofs", callSite(this.realProofs)).wrote();
    this.draft.document.proofs = "real";
    return this;
  }

  /**
   * Sets the base URL of a Prometheus-compatible query API, for `expectPromql` and `ctx.telemetry.prometheus`.
   * @example .withMetricsQueryUrl("http://localhost:9090")
   */
  withMetricsQueryUrl(url: string): this {
    return this.#observe("metricsQueryUrl", "withMetricsQueryUrl", url, callSite(this.withMetricsQueryUrl));
  }

  /**
   * Sets the full OTLP URL to which real nodes push metrics over HTTP. The embedded node doesn't push any.
   * @example .withMetricsOtlpIngestUrl("http://localhost:9090/api/v1/otlp/v1/metrics")
   */
  withMetricsOtlpIngestUrl(url: string): this {
    const at = callSite(this.withMetricsOtlpIngestUrl);
    return this.#observe("metricsOtlpIngestUrl", "withMetricsOtlpIngestUrl", url, at);
  }

  /**
   * Sets the URL of Grafana, which `plan` shows.
   * @example .withGrafanaUrl("http://localhost:3000")
   */
  withGrafanaUrl(url: string): this {
    return this.#observe("grafanaUrl", "withGrafanaUrl", url, callSite(this.withGrafanaUrl));
  }

  /**
   * Configures the nodes' pods for `--backend k8s`. Other backends ignore it.
   * @example .withKubernetes({ nodeSelector: { pool: "tests" }, outages: "pod" })
   */
  withKubernetes(options: KubernetesOptions): this {
    takeKubernetes(this.draft, callSite(this.withKubernetes), options);
    return this;
  }

  /**
   * Sets node control and the URLs for metrics in one call, and replaces all earlier values of these settings.
   * @example .withCapabilities({ nodeControl: true })
   */
  withCapabilities(capabilities: Capabilities): this {
    const at = callSite(this.withCapabilities);
    const known = ["nodeControl", ...OBSERVABILITY_URLS] as const;
    const given = this.draft.part("nodeControl", at).options("withCapabilities", capabilities, known);
    const control = readFlag("withCapabilities nodeControl", given.nodeControl ?? false);
    this.draft.part("", at).set(this.draft.document, "nodeControl", control);
    this.draft.document.observability = {};
    for (const key of OBSERVABILITY_URLS) {
      const url = given[key];
      if (url !== undefined) this.#observe(key, `withCapabilities ${key}`, url, at);
    }
    return this;
  }

  /**
   * Checks the scenario and returns its plan.
   * @throws the error NR-PLAN-REFUSED (a RefusedPlan), which lists all problems that don't depend on the backend. In a
   * scenario file, an invalid plan is reported only when you select it, so the file's other plans stay usable.
   * @example .build()
   */
  build(): WrittenPlan<Wallets> {
    this.draft.marks.spans = spansOf(this.#begun, this.build);
    const written = this.draft.finish(checkDocument(this.draft));
    const refusal = refusalOf(written);
    if (refusal && this.#refusals === "thrown") throw refusal;
    return written as WrittenPlan<Wallets>;
  }

  /** Adds a built-in workload and passes its builder to the closure that `method` was called with. */
  #workloadWith<Builder>(
    method: (closure: never) => unknown,
    kind: Pick<WorkloadKind, "kind">,
    Builder: new (draft: Draft, component: DraftComponent, scenario: ScenarioBuilder) => Builder,
    closure: (builder: Builder) => unknown,
  ): this {
    const at = callSite(method);
    const builder = new Builder(this.draft, addBuiltIn(this.draft, kind, at), this);
    this.draft.part(`workloads.${kind.kind}`, at).configure(method.name, builder, closure);
    return this;
  }

  #wallets(call: string, users: unknown, funds: (count: number) => unknown, at: Site): this {
    const count = this.draft.part("wallets.count", at).take(readWhole(call, users, 1, MAX_WALLETS));
    if (count === undefined) return this;
    const totalFunds = this.draft.part("wallets.totalFunds", at).take(readWhole(call, funds(count), 0));
    if (totalFunds !== undefined) this.draft.document.wallets = { ...this.draft.document.wallets, count, totalFunds };
    return this;
  }

  #observe(key: keyof Observability, call: string, url: string, at: Site): this {
    this.draft.part("observability", at).set(this.draft.document.observability, key, readUrl(call, url));
    return this;
  }
}

import type { ServiceOptions } from "../../model/service.ts";
import type { Task } from "../../model/task.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { DEFAULT_FUNDS_PER_WALLET, MAX_WALLETS } from "../../plan/bounds.ts";
import { callSite, callStack, type Place } from "../../plan/call-site.ts";
import { readWhole } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { readSnapshotPath } from "../../plan/snapshot.ts";
import type { CustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { refusalOf } from "../../plan/written.ts";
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
import { type ChainOptions, takeChain } from "./chain.ts";
import { ChaosBuilder, type ChaosRestartBuilder } from "./chaos.ts";
import { checkDocument } from "./check-document.ts";
import { addSetup, addWorkload, type SetupOptions, setNodeKind } from "./custom-components.ts";
import { DataAvailabilityBuilder } from "./data-availability.ts";
import { Draft, type DraftComponent } from "./draft.ts";
import { type ExploreOptions, takeBounds } from "./explore.ts";
import { InscriptionsBuilder } from "./inscriptions.ts";
import { spansOf, takeName } from "./marks.ts";
import { addWallet, setNodeWallets, type WalletOptions } from "./named-wallets.ts";
import { OddRequestsBuilder, OperationsBuilder } from "./operations.ts";
import type { Site } from "./part.ts";
import { type PartOptions, takePartsOf } from "./parts-of.ts";
import { addProgram, type ProgramOptions } from "./programs.ts";
import { addService } from "./services.ts";
import { SettingCalls } from "./setting-calls.ts";
import type { WalletConfig } from "./shapes.ts";
import { allowFaults, setSteps } from "./steps.ts";
import { TestPeerBuilder } from "./test-peer.ts";
import { TopologyBuilder } from "./topology.ts";
import { TransactionsBuilder } from "./transactions.ts";
import { addBuiltIn } from "./workload-builder.ts";

/**
 * Begins the description of a scenario. End the description with `.build()`, and export the result.
 * @param name the scenario's title in reports, which may be any text. The names of files and labels are derived from
 * the title.
 */
export function scenario(name: string): ScenarioBuilder {
  return new ScenarioBuilder(name, callStack(scenario));
}

/** The `scenario` that scenario files import. If `build()` refuses one plan, the file's other plans stay usable. */
export function scenarioOfFile(name: string): ScenarioBuilder {
  return new ScenarioBuilder(name, callStack(scenarioOfFile), "kept");
}

/**
 * Describes a network, its traffic and faults, and the expected outcome. You can chain the calls, and a repeated call
 * usually replaces the earlier one. `build()` checks everything and reports all problems together, each with the line
 * of its call.
 */
export class ScenarioBuilder<Wallets extends object = object> extends SettingCalls {
  readonly #topology: TopologyBuilder;
  readonly #begun: readonly Place[];
  readonly #refusals: "thrown" | "kept";

  /** @internal */
  constructor(name: string, begun: readonly Place[], refusals: "thrown" | "kept" = "thrown") {
    super(new Draft(name));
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

  /** Returns the network's builder, on which you chain calls until `.apply()` returns to the scenario. */
  topology(): TopologyBuilder {
    return this.#topology;
  }

  /** A former name of `topologyWith`. */
  mapTopology(change: (topology: TopologyBuilder) => TopologyBuilder | ScenarioBuilder | void): this {
    this.draft.part("topology", callSite(this.mapTopology)).configure("mapTopology", this.#topology, change);
    return this;
  }

  /**
   * Defines the chain: Blend, the length of epochs, the time of genesis, and a patch for the deployment file.
   * @example .chainWith({ blend: { providers: 2 }, genesisIn: "60s" })
   */
  chainWith(options: ChainOptions): this {
    takeChain(this.draft, callSite(this.chainWith), options);
    return this;
  }

  /**
   * Names a build or a configuration that nodes can start with, or be upgraded to. By default, nodes start with the
   * first program that you name. Naming a second program adds the expectation `compatibility`.
   * @example .program("old", { release: "0.3.5" }).program("new", { file: "target/release/logos-blockchain-node" })
   */
  program(name: string, options: ProgramOptions = {}): this {
    addProgram(this.draft, name, options, callSite(this.program));
    return this;
  }

  /** Passes the scenario to a function, for calls that several scenarios share. */
  map(change: (scenario: this) => ScenarioBuilder | void): this {
    this.draft.part("map", callSite(this.map)).configure("map", this, change);
    return this;
  }

  /**
   * Creates genesis wallets with 100 tokens each.
   * @param users number of wallets, 1 to 1,000,000; none by default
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

  /** Creates genesis wallets that share `totalFunds` evenly. If there is a remainder, the first wallets get one more token. */
  withWalletConfig(config: WalletConfig): this {
    const at = callSite(this.withWalletConfig);
    const given = this.draft.part("wallets", at).options("withWalletConfig", config, ["totalFunds", "users"]);
    return this.#wallets("withWalletConfig", given.users, () => given.totalFunds, at);
  }

  /** Adds transfers between wallets, and returns their builder, whose `.apply()` returns to the scenario. */
  transactions(): TransactionsBuilder {
    return new TransactionsBuilder(this.draft, addBuiltIn(this.draft, transactions, callSite(this.transactions)), this);
  }

  /**
   * Adds transfers between wallets, and the expectation `transaction-inclusion`.
   * @example .transactionsWith((txs) => txs.rate(5).users(20))
   */
  transactionsWith(closure: (txs: TransactionsBuilder) => TransactionsBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.transactionsWith, transactions, TransactionsBuilder, closure);
  }

  /** Adds inscriptions and blobs, and returns their builder, whose `.apply()` returns to the scenario. */
  da(): DataAvailabilityBuilder {
    return new DataAvailabilityBuilder(this.draft, addBuiltIn(this.draft, dataAvailability, callSite(this.da)), this);
  }

  /**
   * Adds inscriptions and blobs on channels, and the expectation `data-availability`.
   * @example .daWith((da) => da.channelRate(1).blobRate(2))
   */
  daWith(closure: (da: DataAvailabilityBuilder) => DataAvailabilityBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.daWith, dataAvailability, DataAvailabilityBuilder, closure);
  }

  /**
   * Adds a workload that writes messages to channels, and the expectation `transaction-inclusion`. Inscriptions work
   * with every kind of node that has a blockchain.
   * @example .inscriptionsWith((messages) => messages.rate(2).size(500))
   */
  inscriptionsWith(closure: (inscriptions: InscriptionsBuilder) => InscriptionsBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.inscriptionsWith, inscriptions, InscriptionsBuilder, closure);
  }

  /**
   * Adds valid and invalid transactions of every kind and size, and the expectation `operations`. This workload has its
   * own wallets, and works only with nodes that the run starts.
   * @example .operationsWith((ops) => ops.rate(2).kinds(["split", "join", "rivals", "wrong"]))
   */
  operationsWith(closure: (operations: OperationsBuilder) => OperationsBuilder | ScenarioBuilder | void): this {
    this.draft.document.wallets = withOwnWallets(this.draft.document.wallets, OPERATION_WALLETS);
    return this.#workloadWith(this.operationsWith, operations, OperationsBuilder, closure);
  }

  /**
   * Adds HTTP requests with unusual values to every route, and the expectation `odd-requests`. This workload works only
   * with nodes that the run starts.
   * @example .oddRequestsWith((requests) => requests.ratePerSecond(10))
   */
  oddRequestsWith(closure: (requests: OddRequestsBuilder) => OddRequestsBuilder | ScenarioBuilder | void): this {
    this.draft.document.wallets = withOwnWallets(this.draft.document.wallets, [REQUEST_WALLET]);
    return this.#workloadWith(this.oddRequestsWith, oddRequests, OddRequestsBuilder, closure);
  }

  /**
   * Adds a peer that offers invalid blocks and faulty downloads to the run's own nodes, and the expectation `test-peer`.
   * @example .testPeerWith((peer) => peer.send("false-leader-proof"))
   */
  testPeerWith(closure: (peer: TestPeerBuilder) => TestPeerBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.testPeerWith, testPeer, TestPeerBuilder, closure);
  }

  /** Prepares the network for `testPeer` in steps, and adds the expectation `test-peer`. */
  allowTestPeer(): this {
    addBuiltIn(this.draft, testPeer, callSite(this.allowTestPeer)).options["bySteps"] = true;
    return this;
  }

  /** Allows workloads to restart, stop and kill nodes, which the backend and the kind of node must support. */
  enableNodeControl(): this {
    this.draft.part("nodeControl", callSite(this.enableNodeControl)).wrote();
    this.draft.document.nodeControl = true;
    return this;
  }

  /** Adds faults, and returns their builder, whose `.apply()` returns to the scenario. */
  chaos(): ChaosBuilder {
    return new ChaosBuilder(this.draft, addBuiltIn(this.draft, chaos, callSite(this.chaos)), this);
  }

  /**
   * Adds faults, and the expectation `fault-recovery`. Needs `enableNodeControl()`.
   * @example .chaosWith((chaos) => chaos.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }))
   */
  chaosWith(closure: (chaos: ChaosBuilder) => ChaosBuilder | ChaosRestartBuilder | ScenarioBuilder | void): this {
    return this.#workloadWith(this.chaosWith, chaos, ChaosBuilder, closure);
  }

  /**
   * Runs a cluster of your own program instead of blockchain nodes, unless `--node-kind` is set. Custom nodes don't
   * support transactions, blobs or expectations about a blockchain.
   * @param kind the result of `nodeKind()`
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

  /** Adds a custom workload, with the expectations that it brings. */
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
   * @param task a task, or the name of a task that is built in or that the scenario file or `nomos.tasks.ts` beside it
   * exports
   * @param options the task's options; an omitted option comes from the environment or the task's default
   * @example .setup("setup-circuits", { version: "v0.3.1" })
   */
  setup(task: string | Task, options: SetupOptions = {}): this {
    addSetup(this.draft, task, options, callSite(this.setup));
    return this;
  }

  /** Sets the bounds within which `nomos-run explore` varies the scenario. An ordinary run ignores these bounds. */
  exploreWith(bounds: ExploreOptions): this {
    takeBounds(this.draft, bounds, callSite(this.exploreWith));
    return this;
  }

  /**
   * Copies the steps, custom code, tasks and similar parts of another plan, but not its network, traffic, faults or
   * limits.
   */
  withPartsOf(other: WrittenPlan, options: PartOptions = {}): this {
    takePartsOf(this.draft, other, options, callSite(this.withPartsOf));
    return this;
  }

  /** Returns this builder unchanged, so that an extra `.apply()` in a chain of calls does no harm. */
  apply(): this {
    return this;
  }

  /**
   * Checks the scenario and returns its plan.
   * @throws the error NR-PLAN-REFUSED (a RefusedPlan), which lists all problems that don't depend on the backend. In a
   * scenario file, an invalid plan is reported only when you select it, so the file's other plans stay usable.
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
}

/** Says where the manual describes each public declaration. Editors show the comments of all of them. */

export interface Part {
  readonly title: string;
  readonly about: string;
  /**
   * The functions in this section of the API page, and the types whose methods it lists. `node.Lifecycle` shows the
   * methods of `Lifecycle` on `node`.
   */
  readonly names: string;
}

/** The parts of docs/reference/api.md. */
export const PARTS: readonly Part[] = [
  {
    title: "Scenario builder",
    about:
      "You can chain these methods, and a repeated call usually replaces the earlier one. [Describe a network](../network.md) introduces them.",
    names: "scenario ScenarioBuilder",
  },
  {
    title: "Topology builder",
    about: "`topologyWith` passes this builder to your function.",
    names: "topology.TopologyBuilder",
  },
  {
    title: "Traffic builders",
    about:
      "Methods such as `transactionsWith` pass these builders to your function. See [Send traffic](../traffic.md).",
    names:
      "txs.TransactionsBuilder da.DataAvailabilityBuilder inscriptions.InscriptionsBuilder ops.OperationsBuilder requests.OddRequestsBuilder cases.TestPeerBuilder bench.BenchBuilder",
  },
  {
    title: "Fault builder",
    about: "`chaosWith` passes this builder to your function. See [Inject faults](../inject-faults.md).",
    names: "chaos.ChaosBuilder chaos.ChaosRestartBuilder",
  },
  {
    title: "Targets of faults",
    about: "Import these functions from `nomos-run`, and pass their result as a fault's `targets`.",
    names: "one minority majority share all leaders",
  },
  {
    title: "Tools of steps",
    about:
      "The function that you give to `steps` receives an object with `nodes`, `wallets`, `ctx` and these tools. See [Test step by step](../step-by-step.md).",
    names: "tools.Steps snapshots.Snapshots snapshot.Snapshot peer.StepPeer",
  },
  {
    title: "Nodes in steps",
    about: "Each element of `nodes` has these methods.",
    names:
      "node.StepNode node.Identity node.NodeFolder node.Lifecycle node.Restorable node.NodeRoutes stream.NodeStream node.NodeTime node.MempoolReads node.BlockReads node.BlockWatcher watch.BlockWatch node.ChannelReads node.OwnTransactions node.Provider node.ServiceReads node.Miner",
  },
  {
    title: "Wallets and transactions in steps",
    about: "Each call that makes a transaction waits until the wallet has free notes. See [wallets](../wallets.md).",
    names: "wallet.StepWallet wallet.Spender tx.KnownTransaction tx.StepTransaction payments.StepTransactions",
  },
  {
    title: "Services in steps",
    about: "The result of `service(name)` has these methods, and also a node's methods for routes, such as `get`.",
    names: "indexer.StepService indexer.Service",
  },
  {
    title: "Waits and assertions",
    about:
      "Call these methods on the result of `expect`, or on its member `not` to negate them. Every wait takes [`WaitOptions`](#waitoptions) as its last argument. `expect(value)` checks a value once, and `expect(() => value)` waits until the value passes.",
    names:
      "ChainWaits StateWaits StartWaits MempoolWaits TimeWaits ProviderWaits ChannelWaits PeerWaits MinerWaits InclusionWaits TransactionWaits WalletWaits ServiceWaits ValueChecks",
  },
  {
    title: "Custom workloads and checks",
    about:
      "Your own code gets the context `ctx`. Below, `control` is `ctx.cluster.control`, `feed` is `ctx.feed`, and `client` belongs to a running node. See [extending](../extending.md).",
    names:
      "ctx.RunContext ctx.WorkloadContext ctx.events.EventSink ctx.cluster.Cluster control.NodeControl feed.BlockFeed client.NodeClient evidence.Evidence nodeKind",
  },
  {
    title: "Library",
    about: "With these functions, your own program or test runner starts a network. `deploy` returns `cluster`.",
    names: "run deploy cluster.DeployedCluster",
  },
  {
    title: "Tasks and the project file",
    about: "A task's function `run` receives `context`. See [tasks](../tasks.md).",
    names: "task context.TaskGiven context.TaskContext defineConfig",
  },
];

/**
 * The options that a guide explains, by the guide's path in docs/. The page of the API still lists a member that the
 * guide doesn't mention, so that a new option can't go missing.
 */
export const EXPLAINED: Readonly<Record<string, string>> = {
  "checks.md": "ConvergenceLimit LogPatterns",
  "extending.md": "Expectation Workload CustomWorkload WrittenWorkload CustomPart ServiceCode",
  "find-bugs.md": "ExploreOptions",
  "forks-and-epochs.md": "BlendOptions EpochOptions",
  "inject-faults.md":
    "FaultTimes NodeFault LastingFault LinkFault Bandwidth ClockOffset Delay Flap Join Loss Partition PowerCut ProviderChange RollingRestart",
  "known-faults.md": "KnownBugOptions",
  "many-runs.md": "RunCondition FailOptions ProjectConfig",
  "tasks.md": "TaskDefinition TaskOption",
  "traffic.md": "Stage LimitOfRate TransferShares GroupShares InvalidShare",
  "upgrade.md": "ProgramOptions Upgrade",
};

/** The options that the page of the API lists in full. Options that are in neither list are left to editors. */
export const LISTED_TYPES: readonly string[] = ["SettingsOptions", "WaitOptions"];

/**
 * The types that the manual omits, because few users need them, they are results, or they only repeat flags. Users see
 * their comments only in an editor.
 */
export const UNLISTED_TYPES: readonly string[] = [
  ...["Expect", "FeatureTable", "FeatureWorld", "Prometheus", "ServiceContext", "Task", "Transport", "WorkloadBuilder"],
  ...["FormerDefaults", "NodeRef", "SavedState", "PeerOffer", "TargetChoice", "Wallet", "WrittenPlan", "ServiceState"],
  ...["HeadChange", "SeenBlock", "WalletNote", "ProjectDefaults", "Json", "StepsFunction"],
];

/** The members that the API page omits, because only the runner or only one kind of node uses them. */
export const UNLISTED_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  BlockFeed: ["messageDepth"],
  CallOptions: ["watchMs"],
  Cluster: [
    ...["write", "listens", "starts", "states", "hasState", "filtered", "impaired", "killAtWrite", "isRelayed"],
    ...["links", "joinPeer", "onEnd", "observe", "log", "followLog", "gated", "usage"],
  ],
  CustomExpectation: ["isState"],
  NodeClient: [
    ...["wallet", "ledger", "slots", "forkDigest", "currentSlot", "awaitsGenesis", "startPhase", "declarations"],
    ...["blendRole", "peerIds", "dial", "finalBlocks", "finalIn", "market", "branches", "roundTrips", "impose"],
    ...["own", "close", "transport", "block", "blockEvents", "submit", "disperse", "share", "daMembership"],
    ...["balance", "blockNews", "newBlocks", "appliedBlocks"],
  ],
  RunContext: ["recorded", "signAhead", "health", "wallAtStart", "nodeKind"],
  Service: ["wasStopped", "request", "lacks"],
  Workload: ["probe", "resend", "start", "abandon"],
};

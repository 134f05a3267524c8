/** The declarations that the generated lists leave out. Editors still show their comments. */

/**
 * The declarations that each page explains in prose. A member that the page doesn't mention is still listed, so a new
 * method or option can't go missing.
 */
export const EXPLAINED: Readonly<Record<string, readonly string[]>> = {
  "faults.md": [
    ...["ChaosBuilder", "ChaosRestartBuilder", "RestartOptions", "StepFaults", "FaultTimes", "Moment", "LineRate"],
    ...["NodeFault", "LastingFault", "LinkFault", "Bandwidth", "ClockOffset", "Delay", "Flap", "Join", "Loss"],
    ...["Partition", "PowerCut", "ProviderChange", "RollingRestart", "FaultInputs", "FaultTargets", "TargetRole"],
    ...["one", "minority", "majority", "share", "all", "leaders"],
  ],
  "workloads.md#transactions": [
    "TransactionsBuilder",
    "Stage",
    "LimitOfRate",
    "TransferShares",
    "GroupShares",
    "InvalidShare",
  ],
  "workloads.md#inscriptions": ["InscriptionsBuilder"],
  "workloads.md#data-availability": ["DataAvailabilityBuilder"],
  "workloads.md#operations": ["OperationsBuilder", "OperationKind", "Flaw"],
  "workloads.md#lists-of-actions": ["ActionOptions", "OperationOptions", "OddRequestOptions"],
  "test-peer.md#cases": ["PeerCase"],
  "expectations.md": [
    ...["ExpectationName", "ExpectationOptions", "BenchBuilder", "ConvergenceLimit"],
    ...["LogPatterns", "SometimesState"],
  ],
  "search.md#bounds": ["ExploreOptions", "Range"],
  "scenarios.md": ["Duration"],
  "events.md": ["RunEvent", "EventOf"],
  "scenarios.md#the-network": ["MemorySize"],
  "steps.md": ["StepsFunction", "Until", "ByHand"],
  "steps.md#your-own-conditions": ["ValueChecks"],
  "steps-nodes.md#any-route": ["RouteAnswer"],
  "steps-wallets.md": [
    ...["WalletOptions", "Recipient", "Payments", "Content", "Fee", "Quantity", "WalletNote", "ChannelMessage"],
    ...["PaymentOptions", "ManyOptions", "OnOptions", "Via", "StepTransactions"],
  ],
  "steps-services.md#prices-operations-and-events": ["BlockRef"],
  "services.md#steps": ["ServiceState"],
  "own-pieces.md": ["CustomExpectation", "EventSink", "Outcome", "OwnJudgement", "nodeKind", "DefinedNodeKind"],
  "library.md": ["run", "deploy", "FinishedRun", "Within"],
  "features.md#your-own-phrases": ["Phrases"],
  "observability.md#queries": ["PrometheusSample"],
  "suites.md#needs-and-conditions": ["TestNeed"],
  "suites.md#the-project-file": ["ProjectDefaults"],
  "run-folder.md#runjson": ["RunReport", "TestFields"],
};

/** Types that only serve the compiler, or that users pass on without looking into them. */
export const INTERNAL_TYPES: readonly string[] = [
  ...[
    "Amount",
    "CamelCase",
    "FaultMethod",
    "Expect",
    "FaultName",
    "Four",
    "Hold",
    "Inject",
    "InStep",
    "Loose",
    "Negatable",
  ],
  ...["NodeRef", "NodeWaits", "ValueAssertions", "ValueWaits", "WithNodes", "WorkloadBuilder"],
  ...["Capability", "EventType", "Json", "Plan", "Query", "Task", "TargetChoice", "WrittenPlan"],
];

/** The members that only the runner uses, to talk to backends and kinds of node. */
export const INTERNAL_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  CallOptions: ["watchMs"],
  Cluster: [
    ...["write", "listens", "starts", "states", "hasState", "filtered", "impaired", "killAtWrite", "isRelayed"],
    "links",
  ],
  CustomExpectation: ["isState"],
  NodeClient: [
    ...["wallet", "ledger", "slots", "forkDigest", "currentSlot", "awaitsGenesis", "startPhase", "declarations"],
    ...["blendRole", "peerIds", "dial", "finalBlocks", "finalIn", "market", "branches", "roundTrips", "impose"],
    ...["newBlocks", "own", "close"],
  ],
  RunContext: ["recorded", "signAhead"],
  Transport: ["requestValue", "changed", "onUnknownForm", "onRefusal", "close"],
  Workload: ["probe", "resend", "start"],
};

/**
 * The module `nomos-run`. Scenario files import `scenario` and the types for custom workloads, expectations, tasks and
 * node kinds. Programs that run plans themselves import `deploy` and `run`.
 */
export { deploy, run } from "./cli/library.ts";
export type { Duration } from "./core/duration.ts";
export type { ExpectationName, ExpectationOptions } from "./expectations/built-in.ts";
export type { Capability } from "./model/backend/capability.ts";
export type { Cluster, Node, NodeControl, RunningNode, StoppedNode } from "./model/backend/cluster.ts";
export type { LinkCondition } from "./model/conditions.ts";
export type { EventOf, EventSink, EventType, RunEvent } from "./model/events/events.ts";
export type { Evidence } from "./model/expectation.ts";
export type { BlockFeed, HeadChange, SeenBlock } from "./model/feed.ts";
export type { CallOptions, NodeClient, NodeResponse, Transport } from "./model/node/node-client.ts";
export type { OfferedWallet } from "./model/node/offered-wallets.ts";
export type { Json, Plan } from "./model/plan.ts";
export type { Prometheus, PrometheusSample } from "./model/prometheus.ts";
export type { RunContext } from "./model/run-context.ts";
export type { Service, ServiceContext, ServiceOptions } from "./model/service.ts";
export type { Wallet } from "./model/sign-ahead.ts";
export type { Task, TaskContext, TaskGiven, TaskOption } from "./model/task.ts";
export type { Judgement, Outcome, OwnJudgement } from "./model/verdict.ts";
export type { RunCondition, TestNeed } from "./plan/marks.ts";
export { type TaskDefinition, task } from "./plan/task.ts";
export {
  type CustomNodeKind,
  type CustomRendered,
  type DefinedNodeKind,
  nodeKind,
} from "./plan/topology/custom-node-kind.ts";
export type { CustomExpectation, WrittenPlan } from "./plan/written.ts";
export type { DeployedCluster, NodeUrl, Within } from "./runner/library/deployed-cluster.ts";
export type { LibraryOptions } from "./runner/library/options.ts";
export type { RunReport } from "./runner/record/run-report.ts";
export type { BenchBuilder } from "./scenario/builder/bench.ts";
export type * from "./scenario/builder/chaos.ts";
export type { DataAvailabilityBuilder } from "./scenario/builder/data-availability.ts";
export type { ConvergenceLimit, LogPatterns, SometimesState } from "./scenario/builder/expectations.ts";
export type { ExploreOptions } from "./scenario/builder/explore.ts";
export type { InscriptionsBuilder } from "./scenario/builder/inscriptions.ts";
export type { KnownBugOptions, KnownFaultOptions } from "./scenario/builder/known-faults.ts";
export type { KubernetesOptions } from "./scenario/builder/kubernetes.ts";
export type { Limits, MemorySize } from "./scenario/builder/limits.ts";
export type { FailOptions } from "./scenario/builder/marks.ts";
export type {
  OddRequestOptions,
  OddRequestsBuilder,
  OperationOptions,
  OperationsBuilder,
} from "./scenario/builder/operations.ts";
export type { ProgramOptions } from "./scenario/builder/programs.ts";
export { type ScenarioBuilder, scenario } from "./scenario/builder/scenario.ts";
export type { Capabilities, WalletConfig } from "./scenario/builder/shapes.ts";
export type { PeerCaseOptions, TestPeerBuilder } from "./scenario/builder/test-peer.ts";
export type { TopologyBuilder } from "./scenario/builder/topology.ts";
export type {
  GroupShares,
  InvalidShare,
  Stage,
  TransactionsBuilder,
  TransferShares,
} from "./scenario/builder/transactions.ts";
export type { FeatureTable, FeatureWorld, Phrases } from "./scenario/gherkin/own-phrases.ts";
export { defineConfig, type ProjectConfig, type ProjectDefaults } from "./scenario/loader/project/config.ts";
export type { FaultTimes } from "./workloads/faults/kind.ts";
export type { LineRate } from "./workloads/faults/kinds/bandwidth.ts";
export {
  all,
  type FaultTargets,
  leaders,
  majority,
  minority,
  one,
  share,
  type TargetChoice,
  type TargetRole,
} from "./workloads/faults/targets.ts";
export type { PeerCase } from "./workloads/peer/cases.ts";
export type { WaitOptions } from "./workloads/steps/check.ts";
export type { SavedState } from "./workloads/steps/nodes/restore.ts";
export type { Query } from "./workloads/steps/nodes/routes.ts";
export type { StepNode } from "./workloads/steps/nodes/step-node.ts";
export type { NodeStream } from "./workloads/steps/nodes/stream.ts";
export type { PeerOffer, StepPeer } from "./workloads/steps/peer.ts";
export type { StepService } from "./workloads/steps/service.ts";
export type { Snapshot } from "./workloads/steps/snapshots.ts";
export type { Steps } from "./workloads/steps/steps.ts";
export type { StepTransactions } from "./workloads/steps/wallets/batch.ts";
export type { KnownTransaction, StepTransaction } from "./workloads/steps/wallets/transaction.ts";
export type { StepWallet } from "./workloads/steps/wallets/wallet.ts";
export type { CustomWorkload, WorkloadContext } from "./workloads/steps/workload-faults.ts";
export type { Flaw } from "./workloads/traffic/operations/flaws.ts";
export type { OperationKind } from "./workloads/traffic/operations/kinds.ts";

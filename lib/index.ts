/**
 * The module `nomos-run`. Scenario files import `scenario` and the types for custom workloads, expectations, tasks and
 * node kinds. Programs that run plans themselves import `deploy` and `run`.
 */
export { deploy, run } from "./cli/library.ts";
export type { Duration } from "./core/duration.ts";
export type { ExpectationName, ExpectationOptions } from "./expectations/built-in.ts";
export type { FaultTimes } from "./faults/kind.ts";
export type { LineRate } from "./faults/kinds/bandwidth.ts";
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
} from "./faults/targets.ts";
export type { FeatureTable, FeatureWorld, Phrases } from "./gherkin/own-phrases.ts";
export { defineConfig, type ProjectConfig, type ProjectDefaults } from "./loader/project/config.ts";
export type { Capability } from "./model/capability.ts";
export type { Cluster, Node, NodeControl, RunningNode, StoppedNode } from "./model/cluster.ts";
export type { LinkCondition } from "./model/conditions.ts";
export type { EventOf, EventSink, EventType, RunEvent } from "./model/events.ts";
export type { Evidence } from "./model/expectation.ts";
export type { BlockFeed, HeadChange, SeenBlock } from "./model/feed.ts";
export type { CallOptions, NodeClient, NodeResponse, Transport } from "./model/node-client.ts";
export type { Json, Plan } from "./model/plan.ts";
export type { Prometheus, PrometheusSample } from "./model/prometheus.ts";
export type { RunContext } from "./model/run-context.ts";
export type { Service, ServiceContext, ServiceOptions } from "./model/service.ts";
export type { Wallet } from "./model/sign-ahead.ts";
export type { Task, TaskContext, TaskGiven, TaskOption } from "./model/task.ts";
export type { Judgement, Outcome } from "./model/verdict.ts";
export { type CustomNodeKind, type CustomRendered, type DefinedNodeKind, nodeKind } from "./plan/custom-node-kind.ts";
export type { RunCondition, TestNeed } from "./plan/marks.ts";
export { type TaskDefinition, task } from "./plan/task.ts";
export type { CustomExpectation, CustomWorkload, WrittenPlan } from "./plan/written.ts";
export type { DeployedCluster, Within } from "./run/library/deployed-cluster.ts";
export type { LibraryOptions } from "./run/library/options.ts";
export type { RunReport } from "./run/run-report.ts";
export type { BenchBuilder } from "./scenario/bench.ts";
export type * from "./scenario/chaos.ts";
export type { DataAvailabilityBuilder } from "./scenario/data-availability.ts";
export type { ConvergenceLimit, LogPatterns, SometimesState } from "./scenario/expectations.ts";
export type { ExploreOptions } from "./scenario/explore.ts";
export type { InscriptionsBuilder } from "./scenario/inscriptions.ts";
export type { KnownFaultOptions } from "./scenario/known-faults.ts";
export type { KubernetesOptions } from "./scenario/kubernetes.ts";
export type { Limits, MemorySize } from "./scenario/limits.ts";
export type { FailOptions } from "./scenario/marks.ts";
export type {
  OddRequestOptions,
  OddRequestsBuilder,
  OperationOptions,
  OperationsBuilder,
} from "./scenario/operations.ts";
export type { ProgramOptions } from "./scenario/programs.ts";
export { type ScenarioBuilder, scenario } from "./scenario/scenario.ts";
export type { Capabilities, WalletConfig } from "./scenario/shapes.ts";
export type { TopologyBuilder } from "./scenario/topology.ts";
export type {
  GroupShares,
  InvalidShare,
  Stage,
  TransactionsBuilder,
  TransferShares,
} from "./scenario/transactions.ts";
export type { WaitOptions } from "./steps/check.ts";
export type { SavedState } from "./steps/nodes/restore.ts";
export type { Query } from "./steps/nodes/routes.ts";
export type { StepNode } from "./steps/nodes/step-node.ts";
export type { NodeStream } from "./steps/nodes/stream.ts";
export type { StepService } from "./steps/service.ts";
export type { Snapshot } from "./steps/snapshots.ts";
export type { Steps } from "./steps/steps.ts";
export type { StepTransactions } from "./steps/wallets/batch.ts";
export type { KnownTransaction, StepTransaction } from "./steps/wallets/transaction.ts";
export type { StepWallet } from "./steps/wallets/wallet.ts";
export type { Flaw } from "./traffic/operations/flaws.ts";
export type { OperationKind } from "./traffic/operations/kinds.ts";

/* A history is plain JSON, so that the HTML report can use the same code. Times are in ms on the run's clock. */

import type { ProgramBuild } from "../../model/events/events.ts";
import type { FaultState } from "../../model/evidence/folds/faults.ts";
import type { TimedSample } from "../../model/evidence/folds/samples.ts";
import type { Absence } from "../../model/evidence/folds/timeline.ts";
import { overlap, type Span } from "../../model/evidence/span.ts";
import type { FaultEffect } from "../../workloads/faults/kind.ts";

/** Everything that happened to the nodes, blocks, transactions, blobs and faults of a run. */
export interface History {
  /** Time of slot 0. */
  readonly chainStart: number;
  readonly slotMs: number;
  /** Probability that a slot has a block while all nodes are up. */
  readonly occupancy: number;
  readonly driveSlots: number;
  /** The most transactions that fit into a block. */
  readonly blockCapacity: number;
  /** The end of the judged window, or of the events if there is none. */
  readonly end: number;
  readonly nodes: readonly NodeHistory[];
  readonly services?: readonly ServiceHistory[];
  /** The blocks of all branches. Transactions and blobs refer to them by their index in this list. */
  readonly blocks: readonly BlockHistory[];
  readonly transactions: readonly TxHistory[];
  readonly blobs: readonly BlobHistory[];
  readonly faults: readonly FaultHistory[];
  readonly gaps: readonly Gap[];
  /** The periods in which the runner couldn't reach the pods of a cluster. */
  readonly blindTimes: readonly Span[];
  readonly failedStep: FailedStep | null;
  /** The HTML report leaves the metrics out, because it has their charts. */
  readonly metrics?: readonly MetricHistory[];
}

/** A metric that the scenario's own code declares, or a node metric that has a threshold. */
export interface MetricHistory {
  /** As thresholds write it, such as `reads.readMs`. */
  readonly name: string;
  /** True if its values are durations in ms. */
  readonly isTime: boolean;
  /** True if its limits apply to each node, and false if they apply to all samples together. */
  readonly isPerNode: boolean;
  readonly samples: readonly TimedSample[];
  readonly limits: readonly MetricLimit[];
}

/** A threshold on a metric. */
export interface MetricLimit {
  /** The name of its metric, such as `p99(reads.readMs)`. */
  readonly subject: string;
  /** The function that reduces the samples to that metric, such as `p99`. */
  readonly over: string;
  /** The only node that it applies to; null if it applies to all. */
  readonly node: string | null;
  readonly op: "<" | "<=" | ">" | ">=" | "==";
  readonly limit: number;
}

/** The step of the scenario that failed first, from its start to its failure. */
export interface FailedStep extends Span {
  readonly number: number;
  /** Such as `step 3` or `the command`. */
  readonly name: string;
  readonly title: string;
  /** Its file and line. */
  readonly source: string | null;
  /** The nodes that didn't do what the step expected, or else all nodes that the step concerns. */
  readonly nodes: readonly string[];
  readonly failure: { readonly expected: string; readonly seen: string } | null;
}

/** An entry in the timeline of a node, block, transaction, blob or fault. */
export interface Step {
  readonly t: number;
  readonly text: string;
}

export interface NodeHistory {
  readonly name: string;
  readonly stake: number;
  readonly starts: number;
  /** The program of each start. Absent if the plan names no programs. */
  readonly programs?: readonly (ProgramBuild & { readonly t: number })[];
  readonly steps: readonly Step[];
  readonly absences: readonly Absence[];
  /** The node's unplanned exits, unresponsive periods and false answers. */
  readonly offences: readonly { readonly t: number; readonly cause: Cause }[];
  /** Each change of the node's chain height or finalised height. */
  readonly heights: readonly (readonly [t: number, height: number, final: number | null])[];
  /** Each switch to another branch, with the number of blocks that the node rolled back. */
  readonly reorganisations: readonly (readonly [t: number, depth: number])[];
  /** The longest period in which the node was below a height that the network had reached. */
  readonly lag: (Span & { readonly height: number }) | null;
  /** The times in which the node followed the chain but made no block, for longer than chance explains. */
  readonly leadingGaps?: readonly Span[];
  /** The periods in which the node made proofs for transactions. Absent if proofs take negligible time. */
  readonly proving?: readonly Span[];
  /** Set if the node ended on a branch of its own. `t` is when the first block of that branch was made. */
  readonly fork?: { readonly t: number; readonly height: number };
}

/** The history of a service. It is absent from its end until it is ready again. */
export type ServiceHistory = Pick<NodeHistory, "name" | "starts" | "steps" | "absences" | "offences" | "programs">;

export interface BlockHistory {
  readonly id: string;
  readonly parent: string;
  readonly height: number;
  readonly slot: number;
  readonly leader: string | null;
  readonly seenAt: number;
  readonly seenBy: string;
  /** True if at least two nodes had the block in their chain. */
  readonly isShared: boolean;
  readonly isCanonical: boolean;
  readonly finalAt: number | null;
  readonly transactions: number;
}

/** A transaction or a blob that a workload scheduled. */
export interface Scheduled {
  /** The workload and sequence number, such as `transactions 78`. */
  readonly name: string;
  readonly id: string | null;
  readonly intended: number;
  readonly sentAt: number | null;
  /** Why the send was skipped; null if it was not. */
  readonly missed: string | null;
  readonly askedOf: readonly string[];
  /** Index of the canonical block that contains the transaction or blob. */
  readonly block: number | null;
}

export interface TxHistory extends Scheduled {
  /** The defect of a deliberately invalid transaction. */
  readonly invalid: string | null;
  readonly acceptances: readonly { readonly t: number; readonly node: string; readonly duplicate: boolean }[];
  readonly refusals: readonly { readonly t: number; readonly node: string; readonly reason: string }[];
  /** Indexes of the orphaned blocks that contain the transaction. */
  readonly abandonedIn: readonly number[];
}

export interface BlobHistory extends Scheduled {
  /** The time of the first dispersal. */
  readonly dispersedAt: number | null;
  /** Indexes of the orphaned blocks that contain the blob. */
  readonly abandonedIn: readonly number[];
  readonly failed: string | null;
  /** The attempt to read the blob back. `lacking` lists the holders that returned no valid share. */
  readonly read: {
    readonly t: number;
    readonly ok: boolean;
    readonly why: string;
    readonly lacking: readonly string[];
  } | null;
}

export interface FaultHistory {
  readonly name: string;
  /** The caller of `cluster.control`. Absent for a fault that was planned and verified. */
  readonly by?: string;
  readonly kind: string;
  readonly target: string;
  /** The nodes that it hit; empty if it never started. */
  readonly targets: readonly string[];
  readonly intended: number;
  readonly state: FaultState;
  /** The last observation, or the reason why the fault was skipped. */
  readonly seen: string;
  /** The period from the fault's start until the network recovered; null if it never started. */
  readonly inForce: Span | null;
  readonly harm: Harm;
  readonly steps: readonly Step[];
}

/** A fault's effect on the network. */
export interface Harm {
  readonly effect: FaultEffect;
  /**
   * The nodes that the fault took down, or that could reach the majority of the stake only over links or nodes that it
   * affected.
   */
  readonly nodes: readonly string[];
  /** From 0 to 1: roughly the probability that it lost or held up a message of these nodes. */
  readonly severity: number;
  /** The longest delay that the fault added to a message's path through the network; null if messages can get lost. */
  readonly delayMs: number | null;
  /** The time at which it was undone. */
  readonly until: number;
}

/** Consecutive slots without a canonical block. */
export interface Gap extends Span {
  readonly fromSlot: number;
  readonly toSlot: number;
  readonly cause: "machine" | "withheld" | "fault" | "missing stake" | "prover" | "fork" | "chance" | "unknown";
  /** A sentence that names the slots and the cause. */
  readonly text: string;
  /** The cause of each slot. */
  readonly blames: readonly Blame[];
}

/** The ways in which a node can misbehave without any fault affecting it. */
type NodeCause =
  | "away"
  | "ahead"
  | "not-joined"
  | "behind"
  | "forked"
  | "idle"
  | "broke-rule"
  | "dropped"
  | "refused"
  | "slow"
  | "unheard"
  | "no-share"
  | "exited"
  | "contradicted"
  | "missed-step";

/**
 * The cause of a problem. `slots` is the normal wait for the next slot, and `limit` is a limit too tight for a healthy
 * network.
 */
export type Cause =
  | "fault"
  | NodeCause
  | "machine"
  | "prover"
  | "cluster"
  | "generator"
  | "full-blocks"
  | "limit"
  | "chance"
  | "slots"
  | "fork"
  | "unknown";

/** The cause of one delay or loss. */
export interface Blame {
  readonly cause: Cause;
  /** The node to blame, or the first target of the fault. */
  readonly node: string | null;
  readonly fault: string | null;
  /** The time of the harm. A fault was in force at that time. */
  readonly at: number;
}

/** Returns the canonical block that contains a transaction or blob. */
export function blockOf({ block }: Scheduled, { blocks }: Pick<History, "blocks">): BlockHistory | undefined {
  return block === null ? undefined : blocks[block];
}

/** Returns the time from the scheduled send until the block was seen; null without a block. */
export function latencyOf(one: Scheduled, history: Pick<History, "blocks">): number | null {
  const block = blockOf(one, history);
  return block ? block.seenAt - one.intended : null;
}

/** Returns the faults that were active during a span. @param nodes if given, only faults that target one of these */
export function faultsDuring(
  span: Span,
  faults: readonly FaultHistory[],
  nodes?: readonly string[],
): readonly FaultHistory[] {
  const hits = ({ targets }: FaultHistory) => !nodes || targets.some((name) => nodes.includes(name));
  return faults.filter((fault) => fault.inForce && overlap(fault.inForce, span) && hits(fault));
}

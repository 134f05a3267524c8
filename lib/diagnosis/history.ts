/* The history of a run is plain JSON, so that the report's page tells it with the same code. Times are in ms on the run's clock. */

import type { Absence, Span } from "../evidence/folds/away.ts";
import type { FaultState } from "../evidence/folds/faults.ts";

/** Everything that happened to the nodes, blocks, transactions, blobs and faults of a run. */
export interface History {
  /** Time of slot 0. */
  readonly chainStart: number;
  readonly slotMs: number;
  /** The end of the judged window, or of the events if there is none. */
  readonly end: number;
  readonly nodes: readonly NodeHistory[];
  /** Blocks of all branches. Others name them by their position here. */
  readonly blocks: readonly BlockHistory[];
  readonly transactions: readonly TxHistory[];
  readonly blobs: readonly BlobHistory[];
  readonly faults: readonly FaultHistory[];
  readonly gaps: readonly Gap[];
}

/** One step in a life. */
export interface Step {
  readonly t: number;
  readonly text: string;
}

export interface NodeHistory {
  readonly name: string;
  readonly stake: number;
  readonly starts: number;
  readonly steps: readonly Step[];
  readonly absences: readonly Absence[];
  /** Each change of its chain's height, or of the height of its last final block. */
  readonly heights: readonly (readonly [t: number, height: number, final: number | null])[];
  /** Each switch to another branch, with the number of blocks that it gave up. */
  readonly reorganisations: readonly (readonly [t: number, depth: number])[];
  /** The longest time for which it lacked a height that others had. */
  readonly lag: (Span & { readonly height: number }) | null;
}

export interface BlockHistory {
  readonly id: string;
  readonly parent: string;
  readonly height: number;
  readonly slot: number;
  readonly leader: string | null;
  readonly seenAt: number;
  readonly seenBy: string;
  /** True if a second node had it in its chain. */
  readonly isShared: boolean;
  readonly isCanonical: boolean;
  readonly finalAt: number | null;
  readonly transactions: number;
}

/** A transaction or a blob that a workload scheduled. */
export interface Scheduled {
  /** Its workload and number, such as `transactions 78`. */
  readonly name: string;
  readonly id: string | null;
  readonly intended: number;
  readonly sentAt: number | null;
  /** The reason why it was never sent. */
  readonly missed: string | null;
  readonly askedOf: readonly string[];
  /** The block of the chain that has it. */
  readonly block: number | null;
}

export interface TxHistory extends Scheduled {
  /** The mistake in a transaction that is invalid on purpose. */
  readonly invalid: string | null;
  readonly acceptances: readonly { readonly t: number; readonly node: string; readonly duplicate: boolean }[];
  readonly refusals: readonly { readonly t: number; readonly node: string; readonly reason: string }[];
  /** Blocks outside the chain that have it. */
  readonly abandonedIn: readonly number[];
}

export interface BlobHistory extends Scheduled {
  readonly dispersedAt: number | null;
  readonly failed: string | null;
  /** The attempt to read it back, with the holders that gave no good share. */
  readonly read: {
    readonly t: number;
    readonly ok: boolean;
    readonly why: string;
    readonly lacking: readonly string[];
  } | null;
}

export interface FaultHistory {
  readonly name: string;
  readonly kind: string;
  readonly target: string;
  readonly intended: number;
  readonly state: FaultState;
  /** The last observation, or the reason for skipping it. */
  readonly seen: string;
  /** From its start until the network had recovered; null if it never started. */
  readonly inForce: Span | null;
  readonly steps: readonly Step[];
}

/** Slots in a row without a block of the chain. */
export interface Gap extends Span {
  readonly fromSlot: number;
  readonly toSlot: number;
  readonly cause: "machine" | "withheld" | "fault" | "missing stake" | "fork" | "chance" | "unknown";
  /** The slots and their cause, in a sentence. */
  readonly text: string;
}

export function overlap(a: Span, b: Span): boolean {
  return a.from < b.to && a.to > b.from;
}

/** Returns the block of the chain that has a transaction or a blob. */
export function blockOf({ block }: Scheduled, { blocks }: Pick<History, "blocks">): BlockHistory | undefined {
  return block === null ? undefined : blocks[block];
}

/** Returns the time from the scheduled start until the block was seen; null without a block. */
export function latencyOf(one: Scheduled, history: Pick<History, "blocks">): number | null {
  const block = blockOf(one, history);
  return block ? block.seenAt - one.intended : null;
}

/** Returns the faults that were in force at some time of a span. @param nodes only faults that hit one of these */
export function faultsDuring(
  span: Span,
  faults: readonly FaultHistory[],
  nodes?: readonly string[],
): readonly FaultHistory[] {
  const hits = ({ target }: FaultHistory) => !nodes || target.split(/[^\w-]+/).some((name) => nodes.includes(name));
  return faults.filter((fault) => fault.inForce && overlap(fault.inForce, span) && hits(fault));
}

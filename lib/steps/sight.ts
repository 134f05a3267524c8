/** The only thing that can change what a wait sees: a step, such as a start, or else a transaction. */
export type Need = "step" | "transaction";

/** One look at a condition, or at the part of it that concerns one node. */
export interface Sight {
  /** Null if that can't be told, as for a node that doesn't answer. Then neither the wait nor its `not` ends. */
  readonly holds: boolean | null;
  /** A sentence such as `validator-1 is at height 3`. */
  readonly seen: string;
  /** The nodes to blame if it is not as wanted; by default all of the condition's. */
  readonly nodes?: readonly string[];
  /** Set if it can't change any more, so that a wait for the opposite fails at once. */
  readonly isFinal?: boolean;
  /** Set if it can't change by itself. A wait for the opposite fails early if no such thing is under way. */
  readonly needs?: Need | undefined;
  /** While it is seen, the wait goes on for up to this long after its deadline, in ms. */
  readonly graceMs?: number;
}

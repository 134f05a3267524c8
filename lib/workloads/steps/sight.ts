/** The event that a wait depends on: a step, such as a node's start, or a transaction. */
export type Need = "step" | "transaction";

/** One observation of a condition, or of the part of it that concerns one node. */
export interface Sight {
  /** Whether the condition holds. Null if unknown, as for a silent node; then neither the wait nor its `not` ends. */
  readonly holds: boolean | null;
  /** A sentence such as `validator-1 is at height 3`. */
  readonly seen: string;
  /** The nodes to blame if the wait fails; by default all nodes of the condition. */
  readonly nodes?: readonly string[];
  /** Set if the result can no longer change, so that a wait for the opposite fails at once. */
  readonly isFinal?: boolean;
  /**
   * Set if only a step or transaction can change the result. A wait for the opposite fails early if none is pending.
   */
  readonly needs?: Need | undefined;
  /** Extends the wait's deadline by up to this many ms while this observation lasts. */
  readonly graceMs?: number;
}

import type { Look } from "../../core/wait.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import type { PlannedNode } from "../../model/plan.ts";
import type { RunContext } from "../../model/run-context.ts";

/** The effect of a fault on messages of a link. */
export type Effect = Partial<Omit<LinkCondition, "from" | "to">>;

/** The links that a fault affects, and how. */
export interface LinkEffect<Options = unknown> {
  /** Set if the fault is useful even when the ends of a cut link stay connected through other nodes. */
  readonly allowsDetours?: true;
  effect(options: Options): Effect;
  /** Returns the affected links, one entry for each direction. */
  pairs(
    options: Options,
    targets: readonly string[],
    nodes: readonly Pick<PlannedNode, "name">[],
  ): readonly (readonly [from: string, to: string])[];
}

/** Injects a fault, verifies that it took effect, and undoes it. */
export interface Act {
  begin(ctx: RunContext): Promise<void>;
  /** Runs while the fault is active, for faults that change over time. `until` is a time on the run's clock. */
  during?(ctx: RunContext, until: number): Promise<void>;
  /** Checks whether the fault has taken effect, independently of the call that injected it. */
  look(ctx: RunContext): Promise<Look<string>>;
  /** Returns the backend's own record of the effect, for a fault that `look` never saw; null if it has none. */
  lookBack?(ctx: RunContext): string | null;
  /** Undoes the fault; absent if `begin` leaves nothing to undo. */
  end?(ctx: RunContext): Promise<void>;
  /** Returns true if the effect shows only in traffic, which the steps during the fault may be the first to cause. */
  needsTraffic?(ctx: RunContext): boolean;
  /** True if the effect can only be verified after `end`. For example, a wipe shows only once the node is back. */
  readonly showsAfterEnd?: boolean;
  /**
   * Returns true if `look` can still verify the effect after the workloads have ended. For example, a restarted process
   * is still new.
   */
  outlastsDrive?(): boolean;
  /** Returns the nodes that must recover from the fault. */
  affected(ctx: RunContext): readonly string[];
  /** Extra recovery time in ms. For example, a node whose clock was ahead must wait for real time to catch up. */
  readonly backlogMs?: number;
}

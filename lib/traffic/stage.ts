import type { Random } from "../core/random.ts";
import { TaskSet } from "../core/task-set.ts";
import { waitFor } from "../core/wait.ts";
import type { HeadChange } from "../model/feed.ts";
import type { RunContext } from "../model/run-context.ts";

/** A workload's state during one stage of the run: the drive or the settle stage. */
export class WorkloadStage {
  readonly workload: string;
  readonly ctx: RunContext;
  /** Decides the order in which nodes are tried. */
  readonly random: Random;
  readonly tasks: TaskSet;

  constructor(workload: string, ctx: RunContext) {
    this.workload = workload;
    this.ctx = ctx;
    this.random = ctx.random("nodes");
    this.tasks = new TaskSet(ctx.signal);
  }

  /** Runs `main` and waits for the background tasks. Meanwhile, calls `onChange` for each change of the chain. */
  async followChain(main: () => Promise<void>, onChange: (change: HeadChange) => void): Promise<void> {
    const unsubscribe = this.ctx.feed.subscribe(onChange);
    try {
      await this.tasks.within(main());
    } finally {
      unsubscribe();
    }
  }
}

/**
 * Waits until the chain has everything that a workload sent.
 * @param pending describes what is still missing; null if nothing is
 * @param timeoutMs the default is only a safety net, because the settle stage times out first
 */
export function allIncluded(
  { clock, plan, signal }: RunContext,
  what: "transaction" | "channel message",
  pending: () => string | null,
  timeoutMs = 120_000 + 20 * plan.consensus.k * plan.consensus.slotMs,
): Promise<void> {
  return waitFor({
    clock,
    what: `every ${what} to be in the chain`,
    timeoutMs,
    intervalMs: plan.consensus.slotMs / 4,
    signal,
    look() {
      const seen = pending();
      return seen === null ? { done: true, value: undefined } : { done: false, seen };
    },
  });
}

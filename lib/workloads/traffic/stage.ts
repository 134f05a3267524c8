import type { Random } from "../../core/random.ts";
import { TaskSet } from "../../core/task-set.ts";
import { waitFor } from "../../core/wait.ts";
import { counted } from "../../model/evidence/text.ts";
import type { HeadChange } from "../../model/feed.ts";
import type { RunContext } from "../../model/run-context.ts";
import { healthyNetwork, settleSlots } from "../../plan/forecast.ts";

/** A workload's state during one stage of the run: `drive`, `heal` or `settle`. */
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

/** Resolves when the stage's signal aborts. */
export function untilOver({ signal }: RunContext): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

/**
 * The settle stage has a minute of spare time, of which a workload may use this much. Checks need the rest to collect
 * their evidence.
 */
const SPARE_MS = 20_000;
/**
 * A timeout that only serves as a safety net. It is longer than the minute of spare time after which the settle stage
 * itself times out.
 */
const SAFETY_MS = 120_000;

/**
 * Waits until the chain has everything that a workload sent. Real nodes drop the transactions of an orphaned block, so
 * for them this waits until everything is final, while the workload resends what gets dropped.
 * @param pending describes what is still missing; null if nothing is
 * @param timeoutMs the default for embedded nodes is only a safety net, because the settle stage times out first
 */
export function allIncluded(
  ctx: RunContext,
  what: "transaction" | "channel message",
  pending: () => string | null,
  timeoutMs?: number,
): Promise<void> {
  const { clock, feed, nodeKind, plan, signal } = ctx;
  const { k, slotMs } = plan.consensus;
  const awaitsFinality = nodeKind.chain?.keptWallets !== undefined;
  const settleMs = 2 * settleSlots(k, healthyNetwork(plan, nodeKind).occupancy) * slotMs;
  /** The chain's height when it most recently came to contain everything that was sent. */
  let completeAt: number | null = null;
  return waitFor({
    clock,
    what: `every ${what} to be ${awaitsFinality ? "final" : "in the chain"}`,
    timeoutMs: timeoutMs ?? settleMs + (awaitsFinality ? SPARE_MS : SAFETY_MS),
    intervalMs: slotMs / 4,
    signal,
    look() {
      const seen = pending();
      const { height } = feed.head();
      completeAt = seen === null ? (completeAt ?? height) : null;
      const blocksLeft = awaitsFinality && completeAt !== null ? completeAt + k - height : 0;
      if (seen === null && blocksLeft <= 0) return { done: true, value: undefined };
      return { done: false, seen: seen ?? `all are in the chain, which needs ${counted(blocksLeft, "more block")}` };
    },
  });
}

/** Returns the share of a workload's rate that the nodes can generate proofs for. */
export function fittedShare({ recorded }: RunContext, workload: string): number {
  const fits = recorded?.filter((event) => event.type === "load.fitted");
  return fits?.find((fit) => fit.workload === workload)?.share ?? 1;
}

import { foldFaults } from "../../model/evidence/folds/faults.ts";
import { findDivergence, foldFinality } from "../../model/evidence/folds/finality.ts";
import type { RunContext } from "../../model/run-context.ts";
import { isExpectationThat } from "../../model/traits.ts";
import type { Workload } from "../../model/workload.ts";
import type { WrittenWorkload } from "../../plan/written.ts";
import type { FaultRun } from "../faults/run/fault-run.ts";
import { StepFailure } from "./failure.ts";
import { type StepFaults, stepFaults } from "./faults.ts";
import { Journal } from "./journal.ts";
import { stepTools } from "./steps.ts";
import type { StepHost } from "./tools.ts";

/** The context of a custom workload's `start`. */
export interface WorkloadContext extends RunContext {
  /** The faults that steps have. Each method injects its fault, verifies it, ends it and waits for the recovery. */
  readonly faults: StepFaults;
}

/** A custom workload. Its `options` are part of the plan, so `--set` can change them and `ctx.plan` has them. */
export interface CustomWorkload extends Omit<WrittenWorkload, "start"> {
  /**
   * Does the workload's work, until it is done or `ctx.signal` aborts. If `start` throws, the run fails with that
   * error.
   */
  start(ctx: WorkloadContext): Promise<void>;
}

/** Gives a custom workload the faults that steps have, and reports the outcomes of those faults. */
export class WorkloadWithFaults implements Workload {
  readonly name: string;
  readonly #workload: CustomWorkload;
  readonly #hostFor: (ctx: RunContext) => StepHost;
  readonly #runs: FaultRun[] = [];
  #hasThrown = false;

  /** @param hostFor returns the tools that work under the signal of a context */
  constructor(workload: CustomWorkload, hostFor: (ctx: RunContext) => StepHost) {
    this.name = workload.name;
    this.#workload = workload;
    this.#hostFor = hostFor;
  }

  async start(ctx: RunContext): Promise<void> {
    const host = this.#hostFor(ctx);
    const recovery = { isPossible: () => !isSplitForAgreement(host), extraMs: () => 0 };
    const tools = { ...stepTools(host, new Journal(host)), ctx: host.ctx, step: withoutStep, recovery };
    const faults = stepFaults(tools, { name: this.name, runs: this.#runs });
    try {
      await this.#workload.start(Object.assign(ctx, { faults }));
    } catch (thrown) {
      this.#hasThrown = thrown !== ctx.signal.reason;
      throw thrown;
    }
  }

  async settle(ctx: RunContext): Promise<void> {
    const [, idle] = await Promise.all([this.#workload.settle?.(ctx), this.#complete(this.#hostFor(ctx))]);
    if (idle) throw new Error(`the ${idle.kind} of ${idle.target} had no visible effect: ${idle.seen}`);
  }

  abandon(ctx: RunContext): void {
    this.#workload.abandon?.(ctx);
  }

  /**
   * Completes the faults that were still active when the workloads ended. Returns a fault that ran for its full
   * duration but showed no effect, if there is one.
   */
  async #complete({ ctx, recorded }: StepHost) {
    if (this.#runs.length === 0) return undefined;
    const lives = () =>
      foldFaults(recorded).filter(({ fault }) => this.#runs.some((run) => run.planned.fault === fault));
    const idle = lives().find(({ state }) => state === "ineffective");
    await Promise.all(this.#runs.filter(({ isOpen }) => isOpen).map((run) => run.complete(ctx)));
    const unhealed = lives().find(({ state }) => state === "unhealed");
    if (unhealed && !this.#hasThrown) {
      const why = `${unhealed.target} did not recover from the ${unhealed.kind}: ${unhealed.seen}`;
      ctx.events.emit("workload.ended", { workload: this.name, outcome: "failed", why, figures: {} });
    }
    return idle;
  }
}

/**
 * Returns true if nodes have finalised different blocks and the plan has the check `agreement`. Reporting is then left
 * to that check, which can tell who caused the split.
 */
function isSplitForAgreement({ ctx: { plan }, recorded }: StepHost): boolean {
  if (plan.topology.startedBySteps || !plan.expectations.some(isExpectationThat("forbidsForks"))) return false;
  return findDivergence(foldFinality(recorded).chains) !== null;
}

async function withoutStep<T>(_about: unknown, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    // Rethrow a step's failure as a plain error. The runner treats a workload's `CodedError` as a problem of the
    // environment, but here the nodes have failed.
    throw thrown instanceof StepFailure ? new Error(thrown.message, { cause: thrown }) : thrown;
  }
}

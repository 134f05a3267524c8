import { CodedError, errorText } from "../../core/errors.ts";
import { STEPS } from "../../model/steps.ts";
import type { StepsFunction } from "../../workloads/steps/steps.ts";
import type { Network, Run } from "../run.ts";
import { type RunSteps, stepRunner } from "../steps.ts";

/** Runs the steps of a library user's program. If a step fails, the run fails. */
export class LibrarySteps {
  hasFailed = false;
  readonly #run: Run;
  readonly #over: AbortSignal;
  readonly #runSteps: RunSteps;

  /** @param over aborts when the network is closed */
  constructor(run: Run, network: Network, over: AbortSignal) {
    this.#run = run;
    this.#over = over;
    this.#runSteps = stepRunner(run, network, Number.POSITIVE_INFINITY, over);
  }

  async run<Result>(steps: StepsFunction<object, Result>): Promise<Result> {
    try {
      return await this.#runSteps(steps);
    } catch (thrown) {
      if (this.#over.aborted) throw thrown;
      const error = withLine(thrown);
      const ended = { workload: STEPS, outcome: "failed", why: errorText(error), figures: {} } as const;
      if (!this.hasFailed) this.#run.recorder.emit("workload.ended", ended);
      this.hasFailed = true;
      throw error;
    }
  }
}

/** Adds the failed step's source line to an error's message, because test runners show only the message. */
function withLine(thrown: unknown): unknown {
  if (!(thrown instanceof CodedError) || thrown.at === undefined) return thrown;
  const { code, message, hint, at } = thrown;
  return new CodedError(code, `the step at ${at} failed: ${message}`, { ...(hint !== undefined && { hint }), at });
}

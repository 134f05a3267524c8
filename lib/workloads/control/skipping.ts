import { MOST_SKIPPED_MS } from "../../plan/clock.ts";
import type { StepTools } from "../steps/tools.ts";

/** Lets the fast clock jump ahead while control API calls wait, and counts the time that they have skipped. */
export class Skipping {
  readonly #tools: StepTools;
  #callers = 0;
  #since = 0;
  #skippedMs = 0;

  constructor(tools: StepTools) {
    this.#tools = tools;
  }

  /** The time that calls can still skip. */
  get leftMs(): number {
    return MOST_SKIPPED_MS - this.#skippedMs - (this.#callers > 0 ? this.#tools.ctx.clock.now() - this.#since : 0);
  }

  /** Skips time until the result is disposed. Returns undefined if the network keeps real time. */
  begin(): Disposable | undefined {
    const { ctx, fastTime } = this.#tools;
    if (!fastTime || this.leftMs <= 0) return undefined;
    const over = Promise.withResolvers<void>();
    void fastTime.skip(() => over.promise);
    if (this.#callers++ === 0) this.#since = ctx.clock.now();
    return {
      [Symbol.dispose]: () => {
        over.resolve();
        if (--this.#callers === 0) this.#skippedMs += ctx.clock.now() - this.#since;
      },
    };
  }
}

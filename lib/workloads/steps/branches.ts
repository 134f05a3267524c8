import { AsyncLocalStorage } from "node:async_hooks";
import type { RunContext } from "../../model/run-context.ts";

/** A step that has begun, as a node in the tree of steps that run concurrently. */
export interface Branch {
  readonly parent: Branch | undefined;
  readonly isGroup?: boolean;
}

/** The context's members through which the user's code can change or watch the network without a recorded step. */
const FAR_REACHING = ["$", "cluster", "feed", "health", "wallets"] as const;

/**
 * Tracks which step the running code belongs to, and whether any of the concurrent steps can still make progress. A
 * wait uses this to fail early if nothing can fulfil it any more.
 */
export class Branches<Step extends Branch = Branch> {
  /** The steps that have not ended, in the order of their start. */
  readonly open = new Set<Step>();
  /** Null stands for the user's code outside of any step. */
  readonly #present = new AsyncLocalStorage<Step | null | undefined>();
  readonly #stuck = new Set<Step>();
  #sleeping = 0;
  /** The user's sleeps that have no abort signal, so that the end of the steps doesn't cancel them. */
  readonly endless = new Set<Promise<unknown>>();
  #acts = 0;
  #isShared = false;

  run<T>(step: Step | null, work: () => T): T {
    this.#acts++;
    return this.#present.run(step, work);
  }

  /** Runs work whose timers don't count as activity of the steps. */
  apart<T>(work: () => T): T {
    return this.#present.run(undefined, work);
  }

  /** Returns the innermost step that the present code runs in. */
  present(): Step | undefined {
    return this.#present.getStore() ?? undefined;
  }

  /** Returns true outside of steps and directly in a group, where the user's own code runs. */
  isInOwnCode(): boolean {
    const step = this.#present.getStore();
    return step === null || step?.isGroup === true;
  }

  /** Records whether the current step is blocked until another step acts. */
  setStuck(isStuck: boolean): void {
    const step = this.present();
    if (step && isStuck) this.#stuck.add(step);
    else if (step) this.#stuck.delete(step);
  }

  /**
   * Notes that the current code queries a node. A loop of such queries counts as an active branch, although it has no
   * step.
   */
  noteRead(): void {
    if (this.isInOwnCode()) this.#acts++;
  }

  /**
   * Notes that something other than a step may change the network from now on, so that waits must never give up early.
   */
  share(): void {
    this.#isShared = true;
  }

  /**
   * Returns null while some step can still make progress. If all steps are blocked, it returns a counter of their
   * actions, which stays the same until one of them acts again.
   */
  standstill(): number | null {
    if (this.#isShared || this.#sleeping > 0) return null;
    const held = new Set<Branch>();
    for (const stuck of this.#stuck) {
      if (!this.open.has(stuck)) this.#stuck.delete(stuck);
      else for (let step: Branch | undefined = stuck; step; step = step.parent) held.add(step);
    }
    return [...this.open].every((step) => held.has(step)) ? this.#acts : null;
  }

  /** Returns the context for the user's code, wrapped to track what that code may be doing between steps. */
  lend(ctx: RunContext): RunContext {
    const clock: RunContext["clock"] = {
      now: () => ctx.clock.now(),
      sleep: (ms, signal) => {
        const sleep = ctx.clock.sleep(ms, signal);
        this.#sleeping++;
        if (!signal) this.endless.add(sleep);
        return sleep.finally(() => {
          this.#sleeping--;
          this.endless.delete(sleep);
        });
      },
    };
    const lent: RunContext = Object.create(ctx, { clock: { value: clock } });
    for (const name of FAR_REACHING) {
      const get = () => {
        this.share();
        return ctx[name];
      };
      Object.defineProperty(lent, name, { get });
    }
    return lent;
  }
}

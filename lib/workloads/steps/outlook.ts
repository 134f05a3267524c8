import { CodedError } from "../../core/errors.ts";
import { hasLoad } from "../../model/steps.ts";
import { countsAsFailure } from "./failure.ts";
import type { Need } from "./sight.ts";
import type { StepTools } from "./tools.ts";
import { restingLedger } from "./wallets/under-way.ts";

/** A wait checks whether it can still succeed at this interval, in ms. */
const ASK_MS = 1_000;
/** Wallets, mempools and logs can lag behind a node, so a wait must look hopeless for this many ms before it fails. */
const STEADY_MS = 5_000;

const REASONS: Readonly<Record<Need, string>> = {
  step: "no other step is under way that could change that",
  transaction: "no transaction or other step is under way that could change that",
};

/** Tracks one wait: reports what the wait sees, and detects when the wait can no longer succeed. */
export class Outlook {
  readonly #tools: StepTools;
  readonly #deadline: number;
  #askedAt: number;
  #reported: string | undefined;
  #steady: { readonly state: string; readonly since: number } | undefined;

  constructor(tools: StepTools, deadline: number) {
    this.#tools = tools;
    this.#deadline = deadline;
    this.#askedAt = tools.ctx.clock.now();
  }

  /** Reports what the wait sees. Returns false instead if it last reported only a moment ago. */
  note(seen: string): boolean {
    const now = this.#tools.ctx.clock.now();
    if (now - this.#askedAt < ASK_MS) return false;
    this.#askedAt = now;
    if (seen !== this.#reported) this.#tools.report(seen, this.#deadline);
    this.#reported = seen;
    return true;
  }

  /**
   * Handles a poll that didn't end the wait. Returns the reason if waiting any longer is pointless.
   * @param needs what each unmet part of the condition depends on; undefined for a part that can change by itself
   */
  async whyHopeless(seen: string, needs: readonly (Need | undefined)[]): Promise<string | null> {
    const { branches, ctx } = this.#tools;
    const now = ctx.clock.now();
    const need = needs.includes("step") ? "step" : needs.find((one) => one !== undefined);
    if (!need) this.end();
    if (!this.note(seen) || !need) return null;

    const context = await this.#context(need);
    branches.setStuck(context !== null);
    const steps = context === null || this.#tools.hasOwnWork() ? null : branches.standstill();
    const state = `${need} ${context} ${steps}`;
    if (steps === null) this.#steady = undefined;
    else if (this.#steady?.state !== state) this.#steady = { state, since: ctx.clock.now() };
    return this.#steady && now - this.#steady.since >= STEADY_MS ? REASONS[need] : null;
  }

  /** Marks the wait as no longer stuck: it has ended, or can succeed without another step. */
  end(): void {
    this.#steady = undefined;
    this.#tools.branches.setStuck(false);
  }

  /**
   * Returns null if something other than a step could still fulfil the wait. Otherwise returns a key for the network's
   * current state, which stays the same as long as nothing happens.
   */
  async #context(need: Need): Promise<string | null> {
    const tools = this.#tools;
    const { cluster, plan, signal } = tools.ctx;
    if (!tools.ownsNodes) return null;
    if (need === "step") return "";
    // Never give up early if balances can change unseen: other workloads send transactions, Blend hides transactions in
    // transit, and mining rewards arrive without a transaction of the steps.
    if (hasLoad(plan) || plan.chain?.blend || plan.chain?.mining) return null;
    if (plan.services?.some(({ name }) => cluster.node(name).state === "running")) return null;
    try {
      return await restingLedger(tools);
    } catch (thrown) {
      signal.throwIfAborted();
      if (thrown instanceof CodedError && countsAsFailure(thrown)) return null;
      throw thrown;
    }
  }
}

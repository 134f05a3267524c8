import { CodedError } from "../../../core/errors.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { SlotClock } from "../../../model/evidence/folds/window.ts";
import {
  isLost,
  nextRate,
  oneOfEachSlot,
  type Probed,
  type ProbeOutcome,
  probeOutcome,
  samplesNeeded,
} from "../../../model/evidence/judgement/limit-search.ts";
import type { HeadChange } from "../../../model/feed.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { blockIntervalMs, healthyNetwork, rareBlocksMs } from "../../../plan/forecast.ts";
import { type OpenLoop, type PlannedStart, type Stretch, steady } from "../open-loop.ts";
import { allIncluded } from "../stage.ts";
import type { Lanes } from "./lanes.ts";
import { countedMs, drainMs, ratePerMs, warmUpOf } from "./load.ts";
import type { LimitOptions, RateUnit } from "./options.ts";

export interface LimitTrialsOptions {
  readonly workload: string;
  readonly ctx: RunContext;
  readonly limit: LimitOptions;
  readonly per: RateUnit;
  readonly lanes: Lanes;
  /** Creates the loop that sends one rate, and reports each transaction to `watch`. */
  loopOver(stretch: Stretch, watch: ProbeWatch): OpenLoop;
}

/**
 * Searches for the highest rate that the network sustains. It holds each rate long enough for an overloaded network to
 * fall behind, counts the transactions included in time, waits until the chain has caught up, and derives the next rate
 * from the result.
 */
export class LimitTrials {
  readonly #options: LimitTrialsOptions;
  readonly #samples: number;
  /** The rate that is being tried. */
  #current: { readonly watch: ProbeWatch; readonly loop: OpenLoop; readonly stop: AbortController } | undefined;

  constructor(options: LimitTrialsOptions) {
    this.#options = options;
    this.#samples = samplesNeeded(options.limit);
  }

  /** Handles a change of the canonical chain. */
  moved({ added }: HeadChange): void {
    if (!this.#current) return;
    const { ctx } = this.#options;
    const { watch, loop, stop } = this.#current;
    loop.dispatch();
    const now = ctx.clock.now();
    for (const tx of added.flatMap(({ txs }) => txs)) watch.included(tx, now);
    if (!watch.isLost(now, this.#samples)) return;
    stop.abort(new CodedError("NR-CORE-INTERRUPTED", "the rate is known to be too high"));
  }

  /** Searches until it finds the limit, no further rate would help, or the run has no time left for another rate. */
  async run(): Promise<void> {
    const { limit } = this.#options;
    const done: Probed[] = [];
    let first = 0;
    for (let probe = 0; ; probe++) {
      const rate = nextRate(limit, done);
      if (rate === null) return;
      const tried = await this.#try(probe, rate, first);
      if (tried === null) return;
      done.push({ rate, outcome: tried.outcome });
      first += tried.starts;
      if (!tried.drained) return;
    }
  }

  /** @returns null if the run has no time left for this rate */
  async #try(probe: number, rate: number, first: number) {
    const { ctx, limit, per, workload } = this.#options;
    const { slotMs } = ctx.plan.consensus;
    const from = ctx.clock.now();
    const countFrom = from + warmUpOf(limit);
    const distance = 1 / ratePerMs(rate, per, blockIntervalMs(ctx.plan, ctx.nodeKind));
    const until = countFrom + countedMs(limit, 1 / distance, slotMs);
    if (until + limit.withinMs > ctx.driveEnds) return null;
    const watch = new ProbeWatch(limit, { chainStart: ctx.chainStart, slotMs }, countFrom);
    const loop = this.#options.loopOver({ first, from, until, schedule: steady(distance) }, watch);
    const stop = new AbortController();
    this.#current = { watch, loop, stop };
    const signal = AbortSignal.any([ctx.signal, stop.signal]);
    try {
      await loop.run(signal);
    } catch (thrown) {
      if (!signal.aborted) throw thrown;
    }
    ctx.signal.throwIfAborted();
    // After an early stop, count only the transactions whose time limit expired while the load was still on.
    const countUntil = stop.signal.aborted ? ctx.clock.now() - limit.withinMs : until;
    const drained = await this.#drained();
    ctx.events.emit("limit.probe", { workload, probe, rate, per, from, countFrom, countUntil, drained });
    this.#current = undefined;
    return { outcome: watch.outcome(countUntil), drained, starts: loop.intended };
  }

  /** Waits for the chain to include every transaction sent. @returns false if that takes too long */
  async #drained(): Promise<boolean> {
    const { ctx, limit, lanes } = this.#options;
    const pending = () => {
      const left = lanes.tracker.missing().length;
      return left === 0 ? null : `${left} are missing`;
    };
    const { plan, nodeKind } = ctx;
    const timeoutMs =
      drainMs(limit, plan.consensus.slotMs) + rareBlocksMs(plan, healthyNetwork(plan, nodeKind).occupancy);
    try {
      await allIncluded(ctx, "transaction", pending, timeoutMs);
      return true;
    } catch (thrown) {
      if (thrown instanceof CodedError && thrown.code === "NR-CORE-DEADLINE") return false;
      throw thrown;
    }
  }
}

interface Watched {
  readonly intended: number;
  includedAt: number | null;
}

/** Tracks the transactions that count for one rate. The final judgement recounts them from the recorded events. */
export class ProbeWatch {
  readonly #search: LimitOptions;
  readonly #chain: SlotClock;
  readonly #countFrom: number;
  readonly #starts = new Map<number, Watched>();
  readonly #signed = new Map<TxHash, Watched>();

  /** @param countFrom transactions scheduled before this time don't count */
  constructor(search: LimitOptions, chain: SlotClock, countFrom: number) {
    this.#search = search;
    this.#chain = chain;
    this.#countFrom = countFrom;
  }

  planned({ n, intended }: PlannedStart): void {
    if (intended >= this.#countFrom) this.#starts.set(n, { intended, includedAt: null });
  }

  /** Excludes a deliberately invalid transaction. */
  forget(n: number): void {
    this.#starts.delete(n);
  }

  signed({ n, tx }: { readonly n: number; readonly tx: TxHash }): void {
    const start = this.#starts.get(n);
    if (start) this.#signed.set(tx, start);
  }

  included(tx: TxHash, at: number): void {
    const start = this.#signed.get(tx);
    if (start) start.includedAt ??= at;
  }

  /** Returns true if so many transactions were late that the rate fails even if all others are in time. */
  isLost(now: number, samples: number): boolean {
    const { withinMs } = this.#search;
    const { slotMs } = this.#chain;
    const decided = this.#asked(now - withinMs - slotMs);
    return isLost(this.#search, decided.filter((start) => !this.#isInTime(start)).length, samples);
  }

  /** Returns the outcome of the transactions scheduled before `until`. */
  outcome(until: number): ProbeOutcome {
    const asked = this.#asked(until);
    return probeOutcome(this.#search, asked.filter((start) => this.#isInTime(start)).length, asked.length);
  }

  #asked(until: number): readonly Watched[] {
    return oneOfEachSlot(
      [...this.#starts.values()].filter(({ intended }) => intended < until),
      this.#chain,
    );
  }

  #isInTime({ intended, includedAt }: Watched): boolean {
    return includedAt !== null && includedAt - intended <= this.#search.withinMs;
  }
}

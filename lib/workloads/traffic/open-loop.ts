import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import type { RunContext } from "../../model/run-context.ts";

/** A loop that is behind schedule yields after this many sends, so that responses and blocks get processed. */
const MAX_IN_A_ROW = 32;

/** Returns the offset of send `n` (counted from 0) in ms, or infinity if the schedule ends before it. */
export type Schedule = (n: number) => number;

/** Spaces sends evenly, with the first at time 0. */
export function steady(intervalMs: number): Schedule {
  return (n) => n * intervalMs;
}

/** A scheduled send of one transaction or blob. */
export interface PlannedStart {
  /** Sequence number within the workload, from 0. */
  readonly n: number;
  /** Scheduled time, ms on the run's clock. */
  readonly intended: number;
}

/** A part of a workload's schedule. */
export interface Stretch {
  /** Time at which the schedule begins. */
  readonly from: number;
  /** Sequence number of the first send, to continue an earlier schedule; 0 by default. */
  readonly first?: number;
  /** Nothing is scheduled at this time or later. */
  readonly until: number;
  /** Times of the sends, relative to `from`. */
  readonly schedule: Schedule;
}

export interface OpenLoopOptions extends Stretch {
  readonly clock: Clock;
  /** A send that is delayed for longer than this is skipped. */
  readonly patienceMs: number;
  /** If set, a blocked send may wait this long instead of `patienceMs`. */
  readonly blockedPatienceMs?: number | undefined;
  /** Called for each send that begins after it was blocked for longer than `patienceMs`. */
  waited?(start: PlannedStart): void;
  /** Called for each send at its scheduled time. */
  plan(start: PlannedStart): void;
  /** Tries to send. @returns null on success, otherwise the reason why the send has to wait */
  begin(start: PlannedStart): string | null;
  /**
   * Called for each skipped send. `byGenerator` is true if nothing blocked it, but the generator fell behind.
   */
  miss(start: PlannedStart, why: string, byGenerator: boolean): void;
}

/**
 * An open-loop load generator: it keeps its schedule whatever the system under test does. A blocked send waits for at
 * most `patienceMs`, and a slow one never postpones the next. A closed loop would slow down with the system and hide
 * its worst latencies.
 */
export class OpenLoop {
  readonly #options: OpenLoopOptions;
  readonly #waiting: PlannedStart[] = [];
  /** Why the queue of waiting sends is blocked; null if it is not. */
  #blockedBy: string | null = null;
  /** The last send that was waiting while the queue was blocked. */
  #lastBlocked = -1;
  #intended = 0;

  constructor(options: OpenLoopOptions) {
    this.#options = options;
  }

  /** Number of sends scheduled so far. */
  get intended(): number {
    return this.#intended;
  }

  /** Runs the schedule to its end, then skips the sends that are still waiting. Rejects if the signal aborts first. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, from, until, schedule, plan, first = 0 } = this.#options;
    try {
      let inARow = 0;
      for (let at = from + schedule(0); at < until; at = from + schedule(this.#intended)) {
        const early = at - clock.now();
        if (early > 0 || ++inARow >= MAX_IN_A_ROW) {
          await clock.sleep(Math.max(0, early), signal);
          inARow = 0;
        }
        const start = { n: first + this.#intended++, intended: at };
        plan(start);
        this.#waiting.push(start);
        this.dispatch();
      }
      const left = until - clock.now();
      if (left > 0) await clock.sleep(left, signal);
      this.dispatch();
    } finally {
      for (const start of this.#waiting.splice(0)) this.#miss(start, "the workload ended first");
    }
  }

  /** Retries the waiting sends, oldest first. Call it whenever a wallet or channel becomes free. */
  dispatch(): void {
    const { clock, patienceMs, blockedPatienceMs = patienceMs, begin, waited } = this.#options;
    for (let next = this.#waiting[0]; next; next = this.#waiting[0]) {
      const lateMs = clock.now() - next.intended;
      if (lateMs > (next.n <= this.#lastBlocked ? blockedPatienceMs : patienceMs)) {
        this.#miss(next, `the generator itself was ${formatDuration(lateMs)} late`);
      } else {
        this.#blockedBy = begin(next);
        if (this.#blockedBy !== null) {
          this.#lastBlocked = this.#waiting.at(-1)?.n ?? next.n;
          return;
        }
        if (lateMs > patienceMs) waited?.(next);
      }
      this.#waiting.shift();
    }
    this.#blockedBy = null;
  }

  /** @param otherwise the reason to report if nothing blocked the send */
  #miss(start: PlannedStart, otherwise: string): void {
    this.#options.miss(start, this.#blockedBy ?? otherwise, this.#blockedBy === null);
  }
}

/** Creates a loop for transactions, which records each send that it schedules or skips. */
export function transactionLoop(
  { clock, events, plan }: RunContext,
  workload: string,
  options: Stretch & Pick<OpenLoopOptions, "begin"> & Partial<Pick<OpenLoopOptions, "plan" | "blockedPatienceMs">>,
): OpenLoop {
  return new OpenLoop({
    ...options,
    clock,
    patienceMs: plan.consensus.slotMs,
    plan(start) {
      events.emit("tx.planned", { workload, ...start });
      options.plan?.(start);
    },
    waited: ({ n }) => events.emit("tx.waited", { workload, n }),
    miss: (start, why, generator) =>
      events.emit("tx.missed", { workload, ...start, why, ...(generator ? { generator } : { blocked: true }) }),
  });
}

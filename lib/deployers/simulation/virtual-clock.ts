import { setImmediate as macrotask } from "node:timers/promises";
import { formatDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import { EventQueue } from "../../core/event-queue.ts";
import { Interruptions } from "../../core/interruptions.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { SimulatedTime, Standstill } from "../../model/backend/deployer.ts";

/** How long to wait in real time for pending work once no virtual events are left. */
const GRACE_MS = 2_000;

/**
 * Code that exceeds one of these counts within one ms of virtual time is in a busy loop. For comparison, a normal run
 * with 200 nodes has one or two zero-length sleeps, and one immediate event for each link that a partition cuts.
 */
const MOST_IDLE: Readonly<Record<Standstill, number>> = { sleeps: 100_000, events: 1_000_000, reads: 20_000_000 };

/** After this many events in a row, the clock yields to the event loop so that the process can handle signals. */
const EVENTS_PER_TURN = 10_000;

/**
 * A clock that advances only on request. Events run in order of time, and ties in the order they were scheduled, so the
 * same program always produces the same history.
 */
export class VirtualClock implements SimulatedTime {
  readonly #events = new EventQueue<() => void>();
  #now: number;
  #woken = false;
  /**
   * Counts the actions that took no virtual time, within the ms that began at `#idleSince`. Used to detect busy loops.
   */
  #idle = { sleeps: 0, events: 0, reads: 0 };
  #idleSince = Number.NEGATIVE_INFINITY;
  #onStandstill: (standstill: Standstill) => void = () => undefined;
  /** The shortest time until a new event. It is raised once a busy loop is detected, so that the run can still end. */
  #minDelayMs = 0;
  readonly #sleepers = new Interruptions();
  /** Pending real I/O. Virtual time doesn't advance until it has finished. */
  readonly #outside = new Set<Promise<unknown>>();

  /** @param start the initial time in ms */
  constructor(start = 0) {
    this.#now = start;
  }

  /** @throws CodedError NR-SIM-STANDSTILL to end a loop that polls the time without sleeping */
  now(): number {
    if (this.#countIdle("reads")) {
      this.#idle.reads = 0;
      throw new CodedError("NR-SIM-STANDSTILL", `the clock was read ${MOST_IDLE.reads} times, but no time passed`);
    }
    return this.#now;
  }

  /** Schedules `event` for `time`, or for now if that time has already passed. */
  at(time: number, event: () => void): void {
    if (time < this.#now + 1) this.#countIdle("events");
    this.#events.push(Math.max(time, this.#now + this.#minDelayMs), event);
  }

  onStandstill(listener: (standstill: Standstill) => void): void {
    this.#onStandstill = listener;
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    if (ms < 1) this.#countIdle("sleeps");
    if (signal?.aborted) return Promise.reject(signal.reason);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let over = false;
    const sleeper = {
      interrupted: () => {
        over = true;
        this.#woken = true;
        reject(signal?.reason);
      },
    };
    if (signal) this.#sleepers.begin(signal, sleeper);
    this.at(this.#now + ms, () => {
      if (over) return;
      if (signal) this.#sleepers.end(signal, sleeper);
      this.#woken = true;
      resolve();
    });
    return promise;
  }

  /** Completes work outside the simulation, such as writing a file, without letting virtual time pass. */
  async outside<T>(work: () => Promise<T>): Promise<T> {
    const running = work();
    this.#outside.add(running);
    // If an event started this work, `drive` must wait for it before running the next event.
    this.#woken = true;
    try {
      return await running;
    } finally {
      this.#outside.delete(running);
    }
  }

  /** An event that settles a promise must call this, so that code awaiting the promise runs before time advances. */
  wake(): void {
    this.#woken = true;
  }

  /**
   * Runs all events up to and including `time` without yielding: code that awaits a sleep continues only after this
   * returns.
   */
  runUntil(time: number): void {
    while (this.#events.nextTime() <= time) this.#step();
    this.#now = Math.max(this.#now, time);
  }

  /**
   * Advances time until `work` has settled, letting asynchronous code run after each event that settled a promise.
   * @param limit latest time in ms
   * @throws CodedError NR-CORE-DEADLINE if `work` hasn't settled by then; NR-SIM-OUTSIDE if no event is left that could
   *   settle it and real time didn't either
   */
  async drive<T>(work: Promise<T>, limit = Number.POSITIVE_INFINITY): Promise<T> {
    let settled = false;
    const done = () => {
      settled = true;
    };
    work.then(done, done);
    await this.#quiet();
    let inRow = 0;
    while (!settled && this.#events.nextTime() <= limit) {
      if (this.#events.size === 0) await this.#grace(work);
      else {
        this.#step();
        inRow = this.#woken ? 0 : (inRow + 1) % EVENTS_PER_TURN;
        if (inRow === 0) await this.#quiet();
      }
    }
    if (!settled) {
      const waits = this.#events.size === 0 ? "nothing is scheduled" : `${this.#events.size} events are scheduled`;
      throw new CodedError(
        "NR-CORE-DEADLINE",
        `asynchronous work didn't finish by ${formatDuration(limit)} of virtual time; last seen: ${waits} at ${formatDuration(this.#now)}`,
      );
    }
    return work;
  }

  /** Counts an action that takes no virtual time. Returns true if the count shows that the code is in a busy loop. */
  #countIdle(what: Standstill): boolean {
    if (this.#now >= this.#idleSince + 1) {
      this.#idleSince = this.#now;
      this.#idle = { sleeps: 0, events: 0, reads: 0 };
    }
    if (++this.#idle[what] <= MOST_IDLE[what]) return false;
    if (this.#minDelayMs === 0) {
      this.#minDelayMs = 1;
      this.#idle.reads = 0;
      this.#onStandstill(what);
    }
    return true;
  }

  /** Lets asynchronous code run until it waits for virtual time again. */
  async #quiet(): Promise<void> {
    await macrotask();
    while (this.#outside.size > 0) {
      await Promise.allSettled(this.#outside);
      await macrotask();
    }
    this.#woken = false;
  }

  /** Waits briefly in real time. With no events scheduled, only something outside the simulation can settle `work`. */
  async #grace(work: Promise<unknown>): Promise<void> {
    const cancel = new AbortController();
    const late = systemClock.sleep(GRACE_MS, cancel.signal).then(
      () => true,
      () => false, // Cancelled below when the work finishes first.
    );
    const expired = await Promise.race([late, Promise.allSettled([work]).then(() => false)]);
    cancel.abort();
    if (!expired || this.#events.size > 0) return;
    throw new CodedError(
      "NR-SIM-OUTSIDE",
      `no event is left at ${formatDuration(this.#now)} of virtual time, but the run is still waiting`,
      { hint: "In a simulation, wait only with ctx.clock: real timers, sockets and files don't advance its time." },
    );
  }

  #step(): void {
    this.#now = Math.max(this.#now, this.#events.nextTime());
    this.#events.pop()?.();
  }
}

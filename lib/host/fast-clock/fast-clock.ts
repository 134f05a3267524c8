import type { Clock } from "../../core/clock.ts";
import { CodedError } from "../../core/errors.ts";
import { EventQueue } from "../../core/event-queue.ts";
import { Interruptions } from "../../core/interruptions.ts";
import { pause } from "../../core/wait.ts";
import { noFastClock } from "../../plan/clock.ts";
import type { Guardian } from "../guardian/client.ts";
import { systemClock } from "../machine/system-clock.ts";
import { checkProcess, checkProgram, programsUnder } from "./followers.ts";
import { type Keeper, type NativeParts, type Pace, startKeeper } from "./keeper.ts";
import { RealWaits } from "./real-waits.ts";

/** The interval, in real ms, for polling whether a real-time wait is over. No event reports the end of such a timer. */
const REAL_WAIT_POLL_MS = 5;
/**
 * The pauses, in ms, before each check that a new process uses the fast clock. There are several checks, because a
 * wrapper may start the real program later.
 */
const CHECK_PAUSES_MS = [50, 1_000];
/** After the first checks, a process is polled at multiples of this time, so that all processes share one wake-up. */
const LOOK_MS = 5_000;
/** How many times to check that a program uses the fast clock. A check is conclusive only while the program sleeps. */
const CHECKS = 2;

interface Sleeper {
  /** Ends the sleep; null once the sleep was interrupted. */
  wake: (() => void) | null;
  interrupted(): void;
}

/**
 * The clock of one run and its processes. It jumps ahead while all of them sleep, and slows down while they wait for a
 * CPU. The rest of this process keeps real time.
 */
export class FastClock implements Clock, AsyncDisposable {
  /** The time of day at which the clock showed 0, in ms since 1970. */
  readonly wallAtStart: number;
  readonly realWaits: RealWaits = new RealWaits(
    this,
    () => this.#changed(),
    (protocol, port) => this.#keeper.addServer(protocol, port),
  );
  readonly #keeper: Keeper;
  readonly #sleepers = new EventQueue<Sleeper>();
  readonly #interruptions = new Interruptions();
  readonly #failed = new AbortController();
  readonly #stopped = new AbortController();
  #phase: "before the first process" | "fast" | "cleaning up" = "before the first process";
  /**
   * How far this clock is ahead of the system clock. Set once the timekeeping process has exited, so that the run can
   * still clean up.
   */
  #leadMs: number | null = null;
  #sent: { readonly pace: Pace; readonly deadline: number | null } = { pace: "real time", deadline: null };
  #holds = 0;
  #skips = 0;
  #hasChanged = false;
  #isPolling = false;

  /** @throws CodedError NR-CLOCK-UNSUPPORTED */
  static async start(wallAtStart: number, parts?: NativeParts): Promise<FastClock> {
    return new FastClock(wallAtStart, await startKeeper(wallAtStart, parts));
  }

  private constructor(wallAtStart: number, keeper: Keeper) {
    this.wallAtStart = wallAtStart;
    this.#keeper = keeper;
    keeper.onDue(() => {
      this.#sent = { ...this.#sent, deadline: null };
      this.#wakeDue();
    });
    keeper.onRefusal((why) => this.#failed.abort(noFastClock(why)));
    void keeper.ended.then((why) => {
      this.#leadMs = keeper.now() - systemClock.now();
      if (this.#stopped.signal.aborted) return;
      const hint = "Run the scenario again, or use --clock real.";
      this.#failed.abort(new CodedError("NR-CLOCK-ENDED", `the process of the fast clock ended: ${why}`, { hint }));
      this.#changed();
    });
  }

  /** Aborts with an error if the timekeeping process exits, or if a process doesn't use this clock. */
  get failed(): AbortSignal {
    return this.#failed.signal;
  }

  now(): number {
    return this.#leadMs === null ? this.#keeper.now() : systemClock.now() + this.#leadMs;
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const sleeper: Sleeper = {
        wake: () => {
          if (signal) this.#interruptions.end(signal, sleeper);
          resolve();
        },
        interrupted: () => {
          sleeper.wake = null;
          reject(signal?.reason);
        },
      };
      if (signal) this.#interruptions.begin(signal, sleeper);
      this.#sleepers.push(this.now() + (ms > 0 ? ms : 0), sleeper);
      this.#changed();
    });
  }

  /**
   * Returns `env` plus the variables that make a process use this clock.
   * @param isService true to turn off the clock's shortcuts, which are known to be harmless only for the chain's nodes
   */
  variablesFor(env: Readonly<Record<string, string>>, isService = false): Record<string, string> {
    const { variables } = this.#keeper;
    // Append our library to LD_PRELOAD, because a preloaded sanitizer must stay first. A sanitizer that is linked into
    // the program then can't be first, so turn off its check of the order.
    const LD_PRELOAD = `${env["LD_PRELOAD"] ?? ""} ${variables.LD_PRELOAD}`.trim();
    const ASAN_OPTIONS = `verify_asan_link_order=0 ${env["ASAN_OPTIONS"] ?? ""}`.trim();
    return { ...env, ...variables, LD_PRELOAD, ASAN_OPTIONS, ...(isService && { NOMOS_RUN_CLOCK_EXACT: "1" }) };
  }

  /** Makes the clock wait for a process and its children. The process must have the variables of `variablesFor`. */
  add(name: string, pid: number, exited: Promise<unknown>): void {
    this.#keeper.watch(pid);
    this.realWaits.watchCommands();
    if (this.#phase === "before the first process") this.#phase = "fast";
    const over = new AbortController();
    void exited.then(() => over.abort("the process has ended"));
    this.#check(name, pid, over.signal).catch((thrown: unknown) => this.#failed.abort(thrown));
  }

  /** Wraps a run's guardian so that the processes it starts use this clock. The guardian itself keeps real time. */
  guarded(guardian: Guardian, services: readonly string[]): Guardian {
    return {
      ...guardian,
      spawn: async (spec, listener) => {
        await checkProgram(spec.command);
        const env = this.variablesFor(spec.env, services.includes(spec.name));
        const process = await guardian.spawn({ ...spec, env }, listener);
        this.add(spec.name, process.pid, process.exited);
        return process;
      },
    };
  }

  /** Runs the clock at real speed until the result is disposed, except during {@link skip}. */
  async holdRealPace(): Promise<Disposable> {
    this.#holds++;
    // Sleep twice to be sure that the clock now runs at real speed. A child process that starts at real speed doesn't
    // prevent later jumps in time.
    await this.sleep(1);
    await this.sleep(1);
    return {
      [Symbol.dispose]: () => {
        this.#holds--;
        this.#changed();
      },
    };
  }

  async skip<T>(work: () => Promise<T>): Promise<T> {
    this.#skips++;
    this.#changed();
    try {
      return await work();
    } finally {
      this.#skips--;
      this.#changed();
    }
  }

  apart<T>(work: () => T): T {
    return this.realWaits.ignore(work);
  }

  /** Switches the clock to real speed permanently, whatever the processes do. */
  keepRealPace(): void {
    this.#phase = "cleaning up";
    this.#changed();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    this.realWaits[Symbol.dispose]();
    await this.#keeper.stop();
  }

  async #check(name: string, pid: number, exited: AbortSignal): Promise<void> {
    for (const ms of CHECK_PAUSES_MS) {
      await pause(this, ms, exited);
      if (!exited.aborted) await checkProcess(name, pid);
    }
    for (let checks = 0, known = ""; ; checks++) {
      await pause(this, LOOK_MS - (this.now() % LOOK_MS), exited);
      if (exited.aborted || this.#stopped.signal.aborted) return;
      const programs = programsUnder(pid);
      if (programs !== known) [checks, known] = [0, programs];
      if (checks < CHECKS) await checkProcess(name, pid);
    }
  }

  #wakeDue(): void {
    const now = this.now();
    while (this.#sleepers.nextTime() <= now) this.#sleepers.pop()?.wake?.();
    this.#changed();
  }

  /** Sends all changes of this event loop turn to the timekeeping process in one update, before this process sleeps. */
  #changed(): void {
    if (this.#hasChanged) return;
    this.#hasChanged = true;
    queueMicrotask(() => process.nextTick(() => this.#tellKeeper()));
  }

  #tellKeeper(): void {
    this.#hasChanged = false;
    if (this.#stopped.signal.aborted) return;
    while (this.#sleepers.peek()?.wake === null) this.#sleepers.pop();
    const deadline = this.#sleepers.nextTime();
    const isHeld = this.#holds > 0 && this.#skips === 0;
    const pace = this.#phase !== "fast" || isHeld ? "real time" : this.realWaits.isUnderWay ? "no jumps" : "jumps";
    if (deadline !== this.#sent.deadline) this.#keeper.wakeAt(deadline);
    if (pace !== this.#sent.pace) this.#keeper.setPace(pace);
    this.#sent = { pace, deadline };
    if (pace === "no jumps" || this.#leadMs !== null) void this.realWaits.ignore(() => this.#poll());
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    await pause(systemClock, REAL_WAIT_POLL_MS, this.#stopped.signal);
    this.#isPolling = false;
    this.#wakeDue();
  }
}

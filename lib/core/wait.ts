import type { Clock } from "./clock.ts";
import { formatDuration } from "./duration.ts";
import type { ErrorCode } from "./error-codes.ts";
import { CodedError, type ErrorFacets } from "./errors.ts";

/** The result of polling a condition once. */
export type Look<T> = { readonly done: true; readonly value: T } | { readonly done: false; readonly seen: string };

export interface WaitOptions<T> {
  readonly clock: Clock;
  /** Completes "waiting for ..." in messages. */
  readonly what: string;
  readonly timeoutMs: number;
  /** The polling interval, in ms. */
  readonly intervalMs: number;
  readonly signal?: AbortSignal;
  /** Checks the condition once. If it throws, the wait fails with that error. */
  look(): Promise<Look<T>> | Look<T>;
  /** Error code when the deadline passes; NR-CORE-DEADLINE by default. */
  readonly code?: ErrorCode;
  readonly facets?: ErrorFacets;
}

/**
 * Polls until a condition holds.
 * @throws CodedError at the deadline, with the last state seen.
 */
export async function waitFor<T>(options: WaitOptions<T>): Promise<T> {
  const { clock, timeoutMs, intervalMs, signal } = options;
  const deadline = clock.now() + timeoutMs;
  for (;;) {
    signal?.throwIfAborted();
    const look = await options.look();
    if (look.done) return look.value;
    const left = deadline - clock.now();
    if (left <= 0) {
      throw new CodedError(
        options.code ?? "NR-CORE-DEADLINE",
        `gave up waiting for ${options.what} after ${formatDuration(timeoutMs)}; last seen: ${look.seen}`,
        options.facets,
      );
    }
    await clock.sleep(Math.min(intervalMs, left), signal);
  }
}

/** Sleeps. Returns early, without an error, when the signal aborts. */
export async function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  try {
    await clock.sleep(ms, signal);
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  }
}

/** Settles like `work`, or rejects with the signal's reason as soon as that aborts. */
export async function orAbort<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const aborted = () => reject(signal.reason);
  if (signal.aborted) aborted();
  signal.addEventListener("abort", aborted, { once: true });
  try {
    return await Promise.race([promise, work]);
  } finally {
    signal.removeEventListener("abort", aborted);
  }
}

/** A timer that fires this late shows that this process was blocked, for example by a scenario's own code. */
export const BLOCKED_MS = 250;

/**
 * Returns a clock for timeouts. If this process was blocked when a sleep ended, it sleeps once more, so that the work
 * isn't timed out for a delay that it didn't cause.
 */
export function patientClock(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    async sleep(ms, signal) {
      const due = clock.now() + ms;
      await clock.sleep(ms, signal);
      if (clock.now() - due >= BLOCKED_MS) await clock.sleep(ms, signal);
    },
  };
}

/** A constant abort reason for the timer. Without one, each abort would create an error with a stack trace. */
const OVER = "the work ended before its deadline";

/**
 * Runs `work` with a signal that aborts at the deadline or with the outer signal.
 * @throws CodedError with `code` when the deadline passes first. `work` gets the abort, but nothing waits for its end.
 */
export async function withDeadline<T>(
  options: {
    clock: Clock;
    what: string;
    timeoutMs: number;
    signal?: AbortSignal;
    code?: ErrorCode;
    seen?: () => string;
  },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const cancel = new AbortController();
  const late = new AbortController();
  const combined = options.signal ? AbortSignal.any([options.signal, late.signal]) : late.signal;
  const deadline = options.clock.sleep(options.timeoutMs, cancel.signal).then(
    () => {
      const seen = options.seen ? `; last seen: ${options.seen()}` : "";
      const error = new CodedError(
        options.code ?? "NR-CORE-DEADLINE",
        `${options.what} took longer than ${formatDuration(options.timeoutMs)}${seen}`,
      );
      late.abort(error);
      throw error;
    },
    () => new Promise<never>(() => undefined),
  );
  try {
    return await Promise.race([work(combined), deadline]);
  } finally {
    cancel.abort(OVER);
  }
}

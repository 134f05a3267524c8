import { CodedError } from "../core/errors.ts";
import { SignalInterrupt } from "../host/processes/signal-interrupt.ts";
import type { Verdict } from "../model/verdict.ts";

export const EXIT = {
  passed: 0,
  /** An expectation failed. */
  failed: 1,
  /** The evidence isn't conclusive. */
  inconclusive: 2,
  /** The run couldn't be completed: an engine, disk or port failed, or nomos-run has a bug. */
  error: 3,
  /** Invalid input, refused before anything started; EX_USAGE of sysexits.h. */
  refused: 64,
} as const;

/** Signals that end a run cleanly, with their exit codes by the shells' convention: 128 plus the signal's number. */
export const SIGNAL_EXIT = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;
export type EndSignal = keyof typeof SIGNAL_EXIT;

/** Returns the exit code for a verdict. An interrupted run exits with the code for its signal. */
export function verdictExit(verdict: Verdict, signal: EndSignal | null): number {
  return verdict === "interrupted" ? SIGNAL_EXIT[signal ?? "SIGINT"] : EXIT[verdict];
}

/** Returns the exit code of an error that ended the program. */
export function errorExit(thrown: unknown): number {
  if (thrown instanceof SignalInterrupt && thrown.signal in SIGNAL_EXIT) return SIGNAL_EXIT[thrown.signal as EndSignal];
  return thrown instanceof CodedError ? EXIT[thrown.class] : EXIT.error;
}

/** Tells `git bisect run` that a commit can't be judged. */
export const BISECT_SKIP = 125;

/** Stops `git bisect run`, as every code from 128 on does. */
export const BISECT_STOP = 128;

/**
 * Maps the exit codes for a refusal or an error of this command to one that stops `git bisect run`. Git would otherwise
 * mark the commit as bad. Such an error doesn't depend on the commit, so skipping the commit wouldn't help.
 */
export function bisectExit(code: number): number {
  return code > EXIT.failed && code < BISECT_SKIP ? BISECT_STOP : code;
}

import { basename } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { CodedError } from "../core/errors.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import { readSystemFile } from "../host/machine/system-file.ts";
import { SignalInterrupt } from "../host/processes/signal-interrupt.ts";
import { exitIfStuck } from "../host/runtime/stuck-watch.ts";
import { renderError } from "../report/error-text.ts";
import { uncaughtError } from "../runner/own-error-text.ts";
import type { CliContext } from "./context.ts";
import { type EndSignal, SIGNAL_EXIT } from "./exit-codes.ts";

/**
 * Signals within this time count as one. A Ctrl-C reaches the program from its terminal and again from the shell, npm
 * or `timeout` that started it; when a terminal closes, both the system and the shell send a signal.
 */
const DEBOUNCE_MS = 500;

const END_SIGNALS = Object.keys(SIGNAL_EXIT) as EndSignal[];

/** The signals that a user or a supervisor sends to stop the program. */
export interface Interrupts {
  /**
   * Aborts with NR-CORE-INTERRUPTED on the first signal, which asks for a clean shutdown. An uncaught error also aborts
   * it, with that error as the cause.
   */
  readonly first: AbortSignal;
  /** Aborts on a later signal, which asks for an immediate exit. */
  readonly second: AbortSignal;
  /** The first signal received. */
  readonly signal: EndSignal | null;
  /** Restores the default handling of signals. */
  release(): void;
}

/** Keeps the program alive when its terminal closes, if `nohup` started it. */
export function heedNohup(): void {
  if (startedByNohup()) process.on("SIGHUP", () => undefined);
}

/** Like {@link listenForSignals}, but a signal also ends a program that is stuck. Its guardians then remove its runs. */
export function listenForInterrupts(context: CliContext, onFirst?: (signal: EndSignal) => void): Interrupts {
  const interrupts = listenForSignals(context, onFirst);
  const stuck = new CodedError(
    "NR-CLI-STUCK",
    "nomos-run was stuck and could not stop cleanly, so it exits without a verdict",
    {
      hint: "Its nodes are removed. Look for an endless loop or a blocking call in your workloads, steps and expectations.",
    },
  );
  // Show the cursor again, because the live panel hides it.
  const lastWords = (context.errors.isTerminal ? "\u001b[?25h\n" : "") + renderError(stuck, { debug: false });
  const endWatch = exitIfStuck(
    handledSignals().map((name) => [name, SIGNAL_EXIT[name]]),
    lastWords,
  );
  const { release } = interrupts;
  return Object.assign(interrupts, {
    release() {
      endWatch();
      release();
    },
  });
}

function handledSignals(): readonly EndSignal[] {
  return startedByNohup() ? END_SIGNALS.filter((name) => name !== "SIGHUP") : END_SIGNALS;
}

/** Calls `onFirst` as soon as the first signal arrives, so that the caller can acknowledge it. */
export function listenForSignals(context: CliContext, onFirst?: (signal: EndSignal) => void): Interrupts {
  const first = new AbortController();
  const second = new AbortController();
  let received: EndSignal | null = null;
  let isDuplicate = true;
  const released = new AbortController();
  const onSignal = (name: EndSignal) => {
    if (received) {
      if (!isDuplicate) second.abort(new CodedError("NR-CORE-INTERRUPTED", `cut short by a second signal, ${name}`));
      return;
    }
    received = name;
    void debounce(released.signal).then((passed) => {
      isDuplicate = !passed;
    });
    first.abort(new SignalInterrupt(name));
    onFirst?.(name);
  };
  const listeners = handledSignals().map((name) => [name, () => onSignal(name)] as const);
  for (const [name, listener] of listeners) process.on(name, listener);
  const removeUncaughtHandler = context.onUncaught((error) => {
    // A failed step also rejects concurrent steps. Ignore step errors with a source line: the run has recorded them.
    if (error instanceof CodedError && error.code.startsWith("NR-STEP-") && error.at !== undefined) return;
    if (first.signal.aborted) context.errors.write(renderError(uncaughtError(error), { debug: true }));
    first.abort(uncaughtError(error));
  });
  return {
    first: first.signal,
    second: second.signal,
    get signal() {
      return received;
    },
    release() {
      released.abort();
      removeUncaughtHandler();
      for (const [name, listener] of listeners) process.off(name, listener);
    },
  };
}

/** Waits until further signals no longer count as duplicates. Resolves with false if `signal` aborts first. */
async function debounce(signal: AbortSignal): Promise<boolean> {
  try {
    await systemClock.sleep(DEBOUNCE_MS, signal);
    // A stalled process receives its signals late, so any that are pending now still count as duplicates.
    await nextTurn();
    return true;
  } catch {
    return false;
  }
}

/**
 * Checks whether `nohup` started this program or its parent, in which case the program must outlive its terminal. Node
 * restores the default SIGHUP handling before any JavaScript runs, so this looks for other traces of `nohup`.
 */
function startedByNohup(): boolean {
  if (process.platform !== "linux") return false;
  // Shells set `_` to the program that they start, and it is unchanged when nohup execs this program.
  return basename(process.env["_"] ?? "") === "nohup" || hasInputOfNohup() || ignoresHangup(process.ppid);
}

/** Checks whether standard input is write-only, which is how `nohup` redirects it from a terminal. */
function hasInputOfNohup(): boolean {
  const [, flags = "0"] = /^flags:\s*([0-7]+)$/m.exec(readSystemFile("/proc/self/fdinfo/0") ?? "") ?? [];
  return (Number.parseInt(flags, 8) & 3) === 1;
}

function ignoresHangup(pid: number): boolean {
  const [, mask = "0"] = /^SigIgn:\s*([0-9a-f]+)$/m.exec(readSystemFile(`/proc/${pid}/status`) ?? "") ?? [];
  return (BigInt(`0x${mask}`) & 1n) === 1n;
}

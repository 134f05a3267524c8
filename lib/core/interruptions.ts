import { getOrMake } from "./get-or-make.ts";

/** An operation that an abort signal can interrupt. */
export interface Interruptible {
  interrupted(): void;
}

/**
 * Interrupts operations when their signal aborts. It adds one listener per signal, not one per operation. A signal
 * searches all its listeners whenever one is added or removed, and thousands of requests and sleeping nodes share the
 * run's signal.
 */
export class Interruptions {
  readonly #waiting = new Map<AbortSignal, Set<Interruptible>>();

  /** Registers an operation. It is interrupted when the signal aborts, unless {@link end} is called first. */
  begin(signal: AbortSignal, one: Interruptible): void {
    const waiting = getOrMake(this.#waiting, signal, () => {
      signal.addEventListener("abort", this.#aborted, { once: true });
      return new Set<Interruptible>();
    });
    waiting.add(one);
  }

  end(signal: AbortSignal, one: Interruptible): void {
    const waiting = this.#waiting.get(signal);
    waiting?.delete(one);
    if (waiting?.size !== 0) return;
    this.#waiting.delete(signal);
    signal.removeEventListener("abort", this.#aborted);
  }

  readonly #aborted = (event: Event): void => {
    const signal = event.target as AbortSignal;
    const waiting = this.#waiting.get(signal) ?? [];
    this.#waiting.delete(signal);
    for (const one of waiting) one.interrupted();
  };
}

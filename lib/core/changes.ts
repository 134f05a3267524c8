import { orAbort } from "./wait.ts";

/** Lets callers wait until some shared state changes. */
export class Changes {
  readonly #waiting = new Set<() => void>();

  notify(): void {
    for (const wake of this.#waiting) wake();
  }

  /** Calls `look` now and after each change, until it returns a value or throws. Rejects if the signal aborts. */
  async until<T>(look: () => T | null | undefined | false, signal?: AbortSignal): Promise<T> {
    for (;;) {
      signal?.throwIfAborted();
      const value = look();
      if (value !== null && value !== undefined && value !== false) return value;
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#waiting.add(resolve);
      await (signal ? orAbort(promise, signal) : promise).finally(() => this.#waiting.delete(resolve));
    }
  }
}

/** Tracks a workload's background tasks. Any error fails the workload, unless the signal has already aborted. */
export class TaskSet {
  readonly #signal: AbortSignal;
  readonly #tasks = new Set<Promise<void>>();
  readonly #failure = Promise.withResolvers<never>();

  constructor(signal: AbortSignal) {
    this.#signal = signal;
    // `within` rethrows the failure. This handler only prevents an unhandled rejection if nobody awaits `within`.
    this.#failure.promise.catch(() => undefined);
  }

  add(work: Promise<void>): void {
    const task = work
      .catch((thrown: unknown) => {
        if (!this.#signal.aborted) this.#failure.reject(thrown);
      })
      .finally(() => this.#tasks.delete(task));
    this.#tasks.add(task);
  }

  /**
   * Waits for the main task and then for every background task.
   * @throws the first error, unless the signal had aborted
   */
  async within(main: Promise<void>): Promise<void> {
    try {
      await Promise.race([main, this.#failure.promise]);
    } catch (thrown) {
      if (!this.#signal.aborted) throw thrown;
    }
    while (this.#tasks.size > 0) await Promise.race([Promise.all(this.#tasks), this.#failure.promise]);
  }
}

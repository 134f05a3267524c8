/** Runs the work of calls one at a time, in order of arrival. */
export class Turns {
  #last: Promise<unknown> = Promise.resolve();

  /** @param signal drops the work if it has aborted by its turn */
  take<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const done = this.#last.then(() => {
      signal?.throwIfAborted();
      return work();
    });
    this.#last = done.catch(() => undefined); // The caller gets the error from `done`.
    return done;
  }

  /** Resolves when all work that was queued so far has finished or failed. */
  async idle(): Promise<void> {
    await this.#last;
  }
}

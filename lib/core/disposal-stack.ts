/** Runs cleanup steps in reverse order when an `await using` scope ends. Node 22 lacks `AsyncDisposableStack`. */
export class DisposalStack implements AsyncDisposable {
  readonly #steps: (() => void | Promise<void>)[] = [];

  defer(step: () => void | Promise<void>): void {
    this.#steps.push(step);
  }

  /**
   * Runs all steps, even after one fails.
   * @throws the error of the only failed step, or an AggregateError of several
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const failures: unknown[] = [];
    for (let step = this.#steps.pop(); step; step = this.#steps.pop()) {
      try {
        await step();
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length === 1) throw failures[0];
    if (failures.length > 1) throw new AggregateError(failures, "several teardown steps failed");
  }
}

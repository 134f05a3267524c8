import type { Clock } from "../../core/clock.ts";
import { type CodedError, must } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { asCoded } from "../coded.ts";

interface Step {
  readonly title: string;
  readonly undo: (signal: AbortSignal) => Promise<void>;
  readonly isWork: boolean;
  readonly handOver?: (() => Promise<void>) | undefined;
}

/**
 * Cleanup steps, which run in reverse order. Each step is pushed before its resource is created, so that no resource
 * can leak.
 */
export class TeardownStack {
  readonly #clock: Clock;
  readonly #steps: Step[] = [];
  readonly #errors: CodedError[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param handOver prepares the resource to outlive this process */
  push(title: string, undo: (signal: AbortSignal) => Promise<void>, handOver?: () => Promise<void>): void {
    this.#steps.push({ title, undo, isWork: false, handOver });
  }

  /** Adds a step that stops work in this process. It runs even if the nodes are kept. */
  pushWork(title: string, end: () => Promise<void>): void {
    this.#steps.push({ title, undo: end, isWork: true });
  }

  /** Runs work in the background until the teardown, which aborts it and waits for it to finish. */
  background(title: string, work: (over: AbortSignal) => Promise<unknown>): void {
    const over = new AbortController();
    const done = work(over.signal);
    this.pushWork(title, async () => {
      over.abort();
      await Promise.allSettled([done]);
    });
  }

  /** Prepares all resources to outlive this process. They can still be removed afterwards. */
  async handOver(): Promise<void> {
    for (const { handOver } of this.#steps) await handOver?.();
  }

  /**
   * Drops the cleanup steps that remove resources, so that the resources stay. Steps that stop work in this process
   * remain.
   */
  abandon(): void {
    const steps = this.#steps.splice(0);
    this.#steps.push(...steps.filter(({ isWork }) => isWork));
  }

  /**
   * Runs the cleanup steps that only stop work in this process, until it reaches one that removes a resource.
   * {@link run} returns their errors.
   */
  async endWork(timeoutMs: number): Promise<void> {
    while (this.#steps.at(-1)?.isWork) await this.#runLast(timeoutMs);
  }

  /**
   * Runs every step, each with its own time limit, even if others fail.
   * @returns the errors of the steps that failed or timed out
   */
  async run(timeoutMs: number): Promise<CodedError[]> {
    while (this.#steps.length > 0) await this.#runLast(timeoutMs);
    return this.#errors.splice(0);
  }

  async #runLast(timeoutMs: number): Promise<void> {
    const { title, undo } = must(this.#steps.pop(), "a step of the teardown");
    try {
      await withDeadline({ clock: this.#clock, what: title, timeoutMs, code: "NR-RUN-TEARDOWN" }, undo);
    } catch (thrown) {
      this.#errors.push(asCoded(thrown, "NR-RUN-TEARDOWN", `${title} failed`));
    }
  }
}

import type { Clock } from "../../../core/clock.ts";
import { pause } from "../../../core/wait.ts";

/** A resettable timer. Setting a new time replaces the old one. */
export class Alarm {
  readonly #clock: Clock;
  readonly #ring: () => void;
  #due = Number.POSITIVE_INFINITY;
  #armed: { readonly at: number; readonly cancel: AbortController } | null = null;

  constructor(clock: Clock, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /**
   * Schedules the callback `ms` from now. If the pending timer is due sooner, it is kept, and re-armed for the
   * remaining time when it fires.
   */
  set(ms: number): void {
    this.#due = this.#clock.now() + ms;
    if (this.#armed && this.#armed.at <= this.#due) return;
    this.#armed?.cancel.abort();
    void this.#arm();
  }

  stop(): void {
    this.#armed?.cancel.abort();
    this.#armed = null;
    this.#due = Number.POSITIVE_INFINITY;
  }

  async #arm(): Promise<void> {
    const armed = { at: this.#due, cancel: new AbortController() };
    this.#armed = armed;
    await pause(this.#clock, armed.at - this.#clock.now(), armed.cancel.signal);
    // The alarm was rescheduled or stopped in the meantime.
    if (armed.cancel.signal.aborted) return;
    this.#armed = null;
    if (this.#due <= this.#clock.now()) this.#ring();
    else if (Number.isFinite(this.#due)) void this.#arm();
  }
}

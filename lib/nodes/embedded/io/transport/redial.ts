import type { Clock } from "../../../../core/clock.ts";
import { pause } from "../../../../core/wait.ts";

/** The backoff after the first failed attempt. It doubles with each failure, up to `LONGEST_MS`. */
const SHORTEST_MS = 100;
const LONGEST_MS = 2_000;

/** Schedules reconnection attempts with exponential backoff. */
export class Redial {
  readonly #clock: Clock;
  readonly #closed: AbortSignal;
  readonly #dial: (peer: string) => void;
  readonly #backoff = new Map<string, number>();
  /** A counter per peer. Incrementing it cancels the peer's scheduled attempt. */
  readonly #generation = new Map<string, number>();

  constructor(clock: Clock, closed: AbortSignal, dial: (peer: string) => void) {
    this.#clock = clock;
    this.#closed = closed;
    this.#dial = dial;
  }

  /**
   * Records a failed attempt, and schedules the next one if `retry` is true.
   * @returns true if this is the first failure since the backoff was reset
   */
  failed(peer: string, retry: boolean): boolean {
    const last = this.#backoff.get(peer);
    const backoff = last === undefined ? SHORTEST_MS : Math.min(2 * last, LONGEST_MS);
    if (retry) {
      this.#backoff.set(peer, backoff);
      void this.#later(peer, backoff);
    }
    return last === undefined;
  }

  /** Cancels the next attempt. The backoff isn't reset yet, because the connection may not last. */
  succeeded(peer: string): void {
    this.#cancel(peer);
  }

  /** Dials immediately and resets the backoff. */
  now(peer: string): void {
    this.#cancel(peer);
    this.#backoff.delete(peer);
    this.#dial(peer);
  }

  #cancel(peer: string): number {
    const generation = (this.#generation.get(peer) ?? 0) + 1;
    this.#generation.set(peer, generation);
    return generation;
  }

  async #later(peer: string, ms: number): Promise<void> {
    const generation = this.#cancel(peer);
    await pause(this.#clock, ms, this.#closed);
    if (!this.#closed.aborted && this.#generation.get(peer) === generation) this.#dial(peer);
  }
}

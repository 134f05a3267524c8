import type { Clock } from "../../../../core/clock.ts";
import type { Random } from "../../../../core/random.ts";
import { pause } from "../../../../core/wait.ts";
import type { LinkConditions } from "../../../../model/chain/http/link-conditions.ts";

/** Sends frames to one peer in order, applying the link's simulated delay and packet loss. */
export class Outbox {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #write: (bytes: Uint8Array) => void;
  readonly #closed = new AbortController();
  readonly #held: { readonly at: number; readonly bytes: Uint8Array }[] = [];
  #heldBytes = 0;

  constructor(clock: Clock, random: Random, write: (bytes: Uint8Array) => void) {
    this.#clock = clock;
    this.#random = random;
    this.#write = write;
  }

  /** The total size of the frames that are being delayed. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  send(bytes: Uint8Array, { delayMs, jitterMs, loss }: LinkConditions): void {
    if (loss > 0 && this.#random.float() < loss) return;
    if (this.#held.length === 0 && delayMs === 0 && jitterMs === 0) {
      this.#write(bytes);
      return;
    }
    const earliest = this.#held.at(-1)?.at ?? 0;
    const at = Math.max(earliest, this.#clock.now() + delayMs + jitterMs * this.#random.float());
    this.#held.push({ at, bytes });
    this.#heldBytes += bytes.length;
    if (this.#held.length === 1) void this.#pump();
  }

  /** Drops all delayed frames. */
  close(): void {
    this.#closed.abort();
    this.#held.length = 0;
    this.#heldBytes = 0;
  }

  async #pump(): Promise<void> {
    for (let next = this.#held[0]; next !== undefined; next = this.#held[0]) {
      const wait = next.at - this.#clock.now();
      if (wait > 0) await pause(this.#clock, wait, this.#closed.signal);
      if (this.#closed.signal.aborted) return;
      this.#held.shift();
      this.#heldBytes -= next.bytes.length;
      this.#write(next.bytes);
    }
  }
}

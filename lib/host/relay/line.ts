import type { Clock } from "../../core/clock.ts";
import type { Random } from "../../core/random.ts";
import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { LinkCondition } from "../../model/conditions.ts";

/** A narrow link drops packets that would wait longer than this, as a router with a full queue does. */
const MOST_WAIT_MS = 1_000;
/** The IP and UDP headers of a packet, which count against the bandwidth. */
const HEADER_BYTES = 28;

const noCounts = () => ({ seen: 0, lost: 0, overflowed: 0, waited: 0, bytes: 0, held: 0, shortestMs: Infinity });
type Counts = ReturnType<typeof noCounts>;

interface Waiting {
  readonly packet: Uint8Array;
  readonly deliver: (packet: Uint8Array) => void;
  readonly arrivedAt: number;
  readonly dueAt: number;
  /** The counts of the condition under which the packet arrived. */
  readonly counts: Counts;
}

/** One direction of a link. It loses, limits and delays packets, and keeps them in order. */
export class Line {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #deliver: (packet: Uint8Array) => void;
  readonly #waiting: Waiting[] = [];
  #condition: LinkCondition | undefined;
  #counts = noCounts();
  /** The time at which a narrow link has sent all that it has accepted. */
  #freeAt = 0;

  constructor(clock: Clock, random: Random, deliver: (packet: Uint8Array) => void) {
    this.#clock = clock;
    this.#random = random;
    this.#deliver = deliver;
  }

  /** Replaces the condition. The counts start again if it is a different one. */
  set(condition: LinkCondition | undefined): void {
    if (JSON.stringify(condition) === JSON.stringify(this.#condition)) return;
    this.#condition = condition;
    this.#counts = noCounts();
  }

  /** @param deliver for a packet of another port that shares the link */
  carry(packet: Uint8Array, deliver = this.#deliver): void {
    if (!this.#condition && this.#waiting.length === 0) return deliver(packet);
    const { loss = 0, delayMs = 0, jitterMs = 0, bandwidthKbit } = this.#condition ?? {};
    const counts = this.#counts;
    const arrivedAt = this.#clock.now();
    counts.seen++;
    if (this.#random.float() < loss) return void counts.lost++;
    const sentAt = bandwidthKbit === undefined ? arrivedAt : this.#squeeze(packet, arrivedAt, bandwidthKbit);
    if (sentAt === null) return void counts.overflowed++;
    const dueAt = sentAt + delayMs + this.#random.float() * jitterMs;
    if (this.#waiting.push({ packet, deliver, arrivedAt, dueAt, counts }) === 1) void this.#drain();
  }

  /** Returns what the condition has done to packets so far. */
  counts(): readonly FilteredPeer[] {
    if (!this.#condition) return [];
    const { to: peer, loss, delayMs, jitterMs, bandwidthKbit: kbit } = this.#condition;
    const { seen, lost, overflowed, waited, bytes, held: packets, shortestMs } = this.#counts;
    const link = { peer, way: "out" } as const;
    const held = delayMs + jitterMs > 0 && packets > 0 && { held: { packets, shortestMs } };
    return [
      { ...link, seen, dropped: lost, ...held },
      ...(kbit === undefined || loss === 1
        ? []
        : [{ ...link, seen: seen - lost, dropped: overflowed, line: { kbit, bytes, waited } }]),
    ];
  }

  /** Returns the time at which a narrow link has sent the packet; null if its queue is full. */
  #squeeze(packet: Uint8Array, now: number, kbit: number): number | null {
    const waitMs = Math.max(0, this.#freeAt - now);
    if (waitMs > MOST_WAIT_MS) return null;
    const bytes = packet.length + HEADER_BYTES;
    if (waitMs > 0) this.#counts.waited++;
    this.#counts.bytes += bytes;
    this.#freeAt = now + waitMs + (8 * bytes) / kbit;
    return this.#freeAt;
  }

  async #drain(): Promise<void> {
    for (let next = this.#waiting[0]; next; next = this.#waiting[0]) {
      const { packet, deliver, arrivedAt, dueAt, counts } = next;
      if (dueAt > this.#clock.now()) await this.#clock.sleep(dueAt - this.#clock.now());
      this.#waiting.shift();
      // A cut also takes the packets that are on their way.
      if (this.#condition?.loss === 1) continue;
      counts.held++;
      counts.shortestMs = Math.min(counts.shortestMs, this.#clock.now() - arrivedAt);
      deliver(packet);
    }
  }
}

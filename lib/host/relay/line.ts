import { Changes } from "../../core/changes.ts";
import type { Clock } from "../../core/clock.ts";
import type { Random } from "../../core/random.ts";
import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { LinkCondition } from "../../model/conditions.ts";

/** A rate-limited link drops packets that would wait longer than this, as a router with a full queue does. */
const MOST_WAIT_MS = 1_000;
/** The IP and UDP headers of a packet, which count against the bandwidth. */
const HEADER_BYTES = 28;

/** TCP sends a lost packet again after this time, and doubles the time with each further loss. */
const FIRST_RESEND_MS = 200;
const LONGEST_RESEND_MS = 3_200;
/** A rate-limited link splits a stream into pieces that take about this long to send, but are at least a packet. */
const PIECE_MS = 50;
const PACKET_BYTES = 1_400;

const noCounts = () => ({ seen: 0, lost: 0, overflowed: 0, waited: 0, bytes: 0, held: 0, shortestMs: Infinity });
type Counts = ReturnType<typeof noCounts>;

interface Waiting {
  readonly packet: Uint8Array;
  readonly deliver: (packet: Uint8Array) => void;
  readonly arrivedAt: number;
  readonly dueAt: number;
  /** The counters of the link fault that was active when the packet arrived. */
  readonly counts: Counts;
}

/** One direction of a link. It loses, limits and delays packets, and keeps them in order. */
export class Line {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #deliver: (packet: Uint8Array) => void;
  readonly #waiting: Waiting[] = [];
  readonly #changes = new Changes();
  #condition: LinkCondition | undefined;
  #counts = noCounts();
  /** The time at which a rate-limited link will have sent everything in its queue. */
  #freeAt = 0;

  constructor(clock: Clock, random: Random, deliver: (packet: Uint8Array) => void) {
    this.#clock = clock;
    this.#random = random;
    this.#deliver = deliver;
  }

  /** Replaces the link's fault. The packet counters are reset if the new fault is different. */
  set(condition: LinkCondition | undefined): void {
    if (JSON.stringify(condition) === JSON.stringify(this.#condition)) return;
    this.#condition = condition;
    this.#counts = noCounts();
    this.#changes.notify();
  }

  /** The most bytes of a stream that `send` should get at once. */
  get mostBytes(): number {
    return Math.max(PACKET_BYTES, Math.ceil(((this.#condition?.bandwidthKbit ?? Infinity) * PIECE_MS) / 8));
  }

  /**
   * Sends a piece of a TCP stream. Packet loss or a partition only delays the piece, as retransmission would. Resolves
   * when the link can take the next piece.
   */
  async send(piece: Uint8Array): Promise<{ readonly arrived: Promise<void> }> {
    const clock = this.#clock;
    for (let resendMs = FIRST_RESEND_MS; ; resendMs = Math.min(2 * resendMs, LONGEST_RESEND_MS)) {
      this.#counts.seen++;
      const loss = this.#condition?.loss ?? 0;
      if (loss === 0 || this.#random.float() >= loss) break;
      this.#counts.lost++;
      await (loss === 1 ? this.#untilUp() : clock.sleep(resendMs));
    }
    const { delayMs = 0, jitterMs = 0, bandwidthKbit } = this.#condition ?? {};
    const [counts, takenAt, freeAt] = [this.#counts, clock.now(), this.#freeAt];
    const sentAt = bandwidthKbit === undefined ? takenAt : this.#squeeze(piece, takenAt, bandwidthKbit);
    const dueAt = sentAt + delayMs + this.#random.float() * jitterMs;
    if (bandwidthKbit !== undefined && freeAt > takenAt) await clock.sleep(freeAt - takenAt);
    const arrive = async () => {
      if (dueAt > clock.now()) await clock.sleep(dueAt - clock.now());
      await this.#untilUp();
      this.#countHeld(counts, takenAt);
    };
    return { arrived: arrive() };
  }

  /** @param deliver overrides the receiver, for a packet of another port that shares the link */
  carry(packet: Uint8Array, deliver = this.#deliver): void {
    if (!this.#condition && this.#waiting.length === 0) return deliver(packet);
    const { loss = 0, delayMs = 0, jitterMs = 0, bandwidthKbit } = this.#condition ?? {};
    const counts = this.#counts;
    const arrivedAt = this.#clock.now();
    counts.seen++;
    if (this.#random.float() < loss) return void counts.lost++;
    if (bandwidthKbit !== undefined && this.#freeAt - arrivedAt > MOST_WAIT_MS) return void counts.overflowed++;
    const sentAt = bandwidthKbit === undefined ? arrivedAt : this.#squeeze(packet, arrivedAt, bandwidthKbit);
    const dueAt = sentAt + delayMs + this.#random.float() * jitterMs;
    if (this.#waiting.push({ packet, deliver, arrivedAt, dueAt, counts }) === 1) void this.#drain();
  }

  /** Returns how many packets the link's fault has affected so far. */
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

  /** Queues a packet on a rate-limited link, and returns the time at which it will have been sent. */
  #squeeze(packet: Uint8Array, now: number, kbit: number): number {
    const waitMs = Math.max(0, this.#freeAt - now);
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
      // Cutting a link also drops the packets that are in flight.
      if (this.#condition?.loss === 1) continue;
      this.#countHeld(counts, arrivedAt);
      deliver(packet);
    }
  }

  #countHeld(counts: Counts, since: number): void {
    counts.held++;
    counts.shortestMs = Math.min(counts.shortestMs, this.#clock.now() - since);
  }

  async #untilUp(): Promise<void> {
    await this.#changes.until(() => this.#condition?.loss !== 1);
  }
}

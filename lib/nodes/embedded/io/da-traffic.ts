import { getOrMake } from "../../../core/get-or-make.ts";
import type { Message } from "../machine/types.ts";

interface Tally {
  sharesSent: number;
  sharesAcknowledged: number;
  samplesRequested: number;
  samplesReceived: number;
}

/** Counts the data-availability messages exchanged with each peer, and drops those of blocked peers. */
export class DaTraffic {
  readonly #blocked = new Set<string>();
  readonly #tallies = new Map<string, Tally>();

  /** Counts the message. Returns false if it must be dropped. */
  sent(to: string, message: Message): boolean {
    if (!isDa(message)) return true;
    if (this.#blocked.has(to)) return false;
    if (message.type === "share") this.#tally(to).sharesSent++;
    if (message.type === "sample-request") this.#tally(to).samplesRequested++;
    return true;
  }

  /** Counts the message. Returns false if it must be dropped. */
  received(from: string, message: Message): boolean {
    if (!isDa(message)) return true;
    if (this.#blocked.has(from)) return false;
    if (message.type === "share-ack") this.#tally(from).sharesAcknowledged++;
    if (message.type === "sample-reply" && message.share !== null) this.#tally(from).samplesReceived++;
    return true;
  }

  blocked(): readonly string[] {
    return [...this.#blocked].sort();
  }

  /** Blocks a peer. Returns false if it was already blocked. */
  block(peer: string): boolean {
    const changes = !this.#blocked.has(peer);
    this.#blocked.add(peer);
    return changes;
  }

  /** Unblocks a peer. Returns false if it wasn't blocked. */
  unblock(peer: string): boolean {
    return this.#blocked.delete(peer);
  }

  /** Returns the failure rates per peer for `/da/monitor-stats`. Requests still in flight count as failures. */
  failureRates() {
    const rates = [...this.#tallies].map(([peer, tally]) => [
      peer,
      {
        dispersal_failure_rate: failureRate(tally.sharesAcknowledged, tally.sharesSent),
        sampling_failure_rate: failureRate(tally.samplesReceived, tally.samplesRequested),
        // There is no replication: the disperser sends each share to all members of its subnetwork.
        replication_failure_rate: "0",
      },
    ]);
    return Object.fromEntries(rates);
  }

  #tally(peer: string): Tally {
    const none = { sharesSent: 0, sharesAcknowledged: 0, samplesRequested: 0, samplesReceived: 0 };
    return getOrMake(this.#tallies, peer, () => none);
  }
}

function failureRate(succeeded: number, attempted: number): string {
  return String(attempted === 0 ? 0 : Math.max(0, attempted - succeeded) / attempted);
}

function isDa({ type }: Message): boolean {
  return type === "share" || type === "share-ack" || type === "sample-request" || type === "sample-reply";
}

import { type Random, randomStream } from "../../../core/random.ts";
import type { BlobId, Share } from "../../../model/chain/types.ts";
import type { NodeContext } from "./outbox.ts";
import type { Shares } from "./shares.ts";

/** How many slots to wait for a member's reply before asking the next member. */
const ANSWER_SLOTS = 1;
/** The backoff after no member had the share, in slots. It starts at `first` and doubles up to `most`. */
const PAUSE_SLOTS = { first: 1, most: 16 } as const;
const LOG = "da::sampling";

/** The search for one share of a blob. */
interface Search {
  readonly index: number;
  /** Members of the share's subnetwork, in the order they are asked. */
  readonly holders: readonly string[];
  /** The number of members asked in this round. */
  asked: number;
  /** The members that were asked and haven't answered yet. */
  readonly awaited: Set<string>;
  pauseSlots: number;
  deadline: number;
  found: boolean;
}

/**
 * Checks that blobs are available, by fetching and verifying the shares of a few subnetworks. The blob's id and the
 * node's name determine which ones. If no member of a subnetwork has its share, for example after a disk was wiped, the
 * sampler asks all subnetworks and settles for enough shares to reconstruct the blob.
 */
export class Sampler {
  readonly #node: NodeContext;
  readonly #shares: Shares;
  readonly #sampled: Set<BlobId>;
  readonly #open = new Map<BlobId, Search[]>();
  #deadline = Number.POSITIVE_INFINITY;
  /** Counters of valid replies (`verified`) and of invalid or missing ones (`failed`). */
  verified = 0;
  failed = 0;

  constructor(node: NodeContext, shares: Shares, sampled: readonly BlobId[]) {
    this.#node = node;
    this.#shares = shares;
    this.#sampled = new Set(sampled);
  }

  isSampled(blob: BlobId): boolean {
    return this.#sampled.has(blob);
  }

  /** The time at which {@link expire} must be called next. */
  get deadline(): number {
    return this.#deadline;
  }

  /** Starts sampling a blob, unless that is already done or in progress. */
  request(blob: BlobId): void {
    if (this.#sampled.has(blob) || this.#open.has(blob)) return;
    const { identity, da } = this.#node.config;
    const random = randomStream(blob, "sampling", identity.name);
    const searches = random
      .shuffle(da.members.map((_, index) => index))
      .slice(0, da.samples)
      .map((index) => this.#searchFor(index, random));
    this.#open.set(blob, searches);
    for (const search of searches) this.#ask(blob, search);
    this.#settle(blob);
  }

  #searchFor(index: number, random: Random): Search {
    const { identity, da } = this.#node.config;
    const others = random.shuffle((da.members[index] ?? []).filter((member) => member !== identity.name));
    return {
      index,
      holders: others,
      asked: 0,
      awaited: new Set(),
      pauseSlots: PAUSE_SLOTS.first,
      deadline: 0,
      found: false,
    };
  }

  /** Extends the search to all other subnetworks, at most once. */
  #widen(blob: BlobId): void {
    const { identity, da } = this.#node.config;
    const searches = this.#open.get(blob);
    if (!searches || searches.length === da.members.length) return;
    const random = randomStream(blob, "sampling", identity.name, "all");
    const asked = new Set(searches.map(({ index }) => index));
    const more = da.members.flatMap((_, index) => (asked.has(index) ? [] : [this.#searchFor(index, random)]));
    searches.push(...more);
    for (const search of more) this.#ask(blob, search);
  }

  /** Uses this node's own share if it has one, or asks the next holder. Pauses after the last holder. */
  #ask(blob: BlobId, search: Search): void {
    const { config, outbox } = this.#node;
    const { slotMs } = config.consensus;
    const now = this.#node.now();
    if (this.#shares.get(blob, search.index)) {
      search.found = true;
      return;
    }
    const holder = search.holders[search.asked];
    if (holder === undefined) {
      search.asked = 0;
      search.deadline = now + search.pauseSlots * slotMs;
      search.pauseSlots = Math.min(2 * search.pauseSlots, PAUSE_SLOTS.most);
      this.#widen(blob);
    } else {
      search.asked++;
      search.awaited.add(holder);
      search.deadline = now + ANSWER_SLOTS * slotMs;
      outbox.send(holder, { type: "sample-request", blob, index: search.index });
    }
    this.#deadline = Math.min(this.#deadline, search.deadline);
  }

  /**
   * Handles a reply to a sample request. Returns true if it completes the sampling of the blob. A late share counts too,
   * because on slow links every reply is late.
   */
  replied(from: string, blob: BlobId, index: number, share: Share | null): boolean {
    const search = this.#open.get(blob)?.find((one) => one.index === index && !one.found);
    if (!search?.awaited.delete(from)) return false;
    const good = share !== null && share.blob === blob && share.index === index && this.#shares.isSound(share);
    if (good) {
      this.verified++;
      search.found = true;
    } else if (search.holders[search.asked - 1] === from) {
      this.#miss(blob, search, from, share === null ? "doesn't have it" : "sent an invalid share");
    }
    return this.#settle(blob);
  }

  #miss(blob: BlobId, search: Search, holder: string, what: string): void {
    this.failed++;
    this.#node.outbox.log("WARN", LOG, `share ${search.index} of blob 0x${blob}: ${holder} ${what}`);
    this.#ask(blob, search);
  }

  /** Marks a blob as sampled and returns true if all chosen shares were found, or enough to reconstruct it. */
  #settle(blob: BlobId): boolean {
    const { samples, needed } = this.#node.config.da;
    const searches = this.#open.get(blob);
    const isFound = ({ found }: Search) => found;
    if (!searches || !(searches.slice(0, samples).every(isFound) || searches.filter(isFound).length >= needed))
      return false;
    this.#open.delete(blob);
    this.#sampled.add(blob);
    this.#node.outbox.persist({ type: "sampled", blob });
    this.#node.outbox.log("INFO", LOG, `blob 0x${blob} has been successfully sampled`);
    return true;
  }

  /**
   * Asks the next holders for overdue shares. Returns true if that completed the sampling of a blob.
   * @param isWanted returns false for blobs that are no longer needed, whose sampling is then cancelled
   */
  expire(isWanted: (blob: BlobId) => boolean): boolean {
    const now = this.#node.now();
    if (now < this.#deadline) return false;
    this.#deadline = Number.POSITIVE_INFINITY;
    let sampled = false;
    const open = [...this.#open];
    for (const [blob, searches] of open) {
      for (const search of searches) {
        if (search.found) continue;
        if (now < search.deadline) this.#deadline = Math.min(this.#deadline, search.deadline);
        else this.#overdue(blob, search);
      }
      if (this.#settle(blob)) sampled = true;
      else if (!isWanted(blob)) this.#open.delete(blob);
    }
    return sampled;
  }

  #overdue(blob: BlobId, search: Search): void {
    const holder = search.holders[search.asked - 1];
    if (holder === undefined) this.#ask(blob, search);
    else this.#miss(blob, search, holder, "did not answer");
  }
}

import { equalBytes } from "../../../core/bytes.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { MAX_BLOCK_TXS } from "../../../model/chain/encoding.ts";
import { ALREADY_IN_MEMPOOL, REFUSALS } from "../../../model/chain/http/refusal.ts";
import { type LedgerState, MAX_BLOCK_BYTES } from "../../../model/chain/ledger.ts";
import type { BlobId, SignedTx, TxHash } from "../../../model/chain/types.ts";
import type { HeadMove, TreeNode } from "./block-tree.ts";
import type { ChainState } from "./chain-state.ts";
import { encodingDefect, type Place, txFacts } from "./tx-facts.ts";
import type { MempoolMetrics, Refusal } from "./types.ts";
import type { Verifier } from "./verifier.ts";

/**
 * The mempool's limits. They also bound the traffic on a new connection, which receives every pending transaction.
 * Transactions that don't apply yet may use only half of the capacity, because they might wait forever.
 */
const CAPACITY = 65_536;
const CAPACITY_BYTES = 16 * 2 ** 20;

/** The contents of a new block. */
export interface Selection {
  readonly txs: readonly SignedTx[];
  /** The ledger after applying the transactions. */
  readonly ledger: LedgerState;
  /** Number of transactions removed because they can never apply. */
  readonly removed: number;
}

/** Pending transactions, in order of arrival. */
export class Mempool {
  readonly #verifier: Verifier;
  readonly #capacity: number;
  readonly #losesAbandoned: boolean;
  /**
   * Pending transactions by hash, with one version for each claimed owner. A hash doesn't cover the owner's proof, and
   * the true owner is unknown until the inputs exist.
   */
  readonly #pending = new Map<TxHash, SignedTx[]>();
  #versions = 0;
  #bytes = 0;
  /** An index of pending transactions by the notes and channel positions that they use. */
  readonly #takers = new Map<Place, Set<TxHash>>();
  readonly #blobs = new Map<BlobId, number>();
  #lastAdded = 0;
  added = 0;
  removed = 0;

  constructor(verifier: Verifier, capacity = CAPACITY, losesAbandoned = false) {
    this.#losesAbandoned = losesAbandoned;
    this.#capacity = capacity;
    this.#verifier = verifier;
  }

  metrics(): MempoolMetrics {
    return { pendingItems: this.#pending.size, lastItemTimestamp: this.#lastAdded };
  }

  has(hash: TxHash): boolean {
    return this.#pending.has(hash);
  }

  hashes(): readonly TxHash[] {
    return [...this.#pending.keys()];
  }

  pending(): readonly SignedTx[] {
    return [...this.#pending.values()].flat();
  }

  /** True if a pending transaction refers to the blob. */
  wants(blob: BlobId): boolean {
    return this.#blobs.has(blob);
  }

  /** True if this exact transaction, signatures included, is pending and therefore verified. */
  holds(signed: SignedTx): boolean {
    const versions = this.#pending.get(txFacts(signed).hash) ?? [];
    return versions.some((pending) => pending === signed || sameProofs(pending, signed));
  }

  /**
   * Adds a transaction, unless it can never be included in a block.
   * @param tip the state at the tip
   * @param lib the state at the LIB
   * @returns the refusal, or null if it was added
   */
  add(signed: SignedTx, tip: ChainState, lib: ChainState, now: number): Refusal | null {
    const defect = encodingDefect(signed);
    if (defect !== null) return failed(`Invalid transaction: ${defect}`);
    const { hash, bytes, takes, owner } = txFacts(signed);
    const versions = this.#pending.get(hash) ?? [];
    const isKnown = versions.some((version) => txFacts(version).owner === owner);
    if (isKnown || tip.included.has(hash)) return failed(ALREADY_IN_MEMPOOL);
    if (bytes > MAX_BLOCK_BYTES) {
      return failed(`Invalid transaction: it has ${bytes} bytes; a block may have at most ${MAX_BLOCK_BYTES}`);
    }
    if (this.#versions >= this.#capacity) return failed(`Mempool is full: ${this.#capacity} transactions are pending`);
    if (this.#bytes + bytes > CAPACITY_BYTES) return failed(`Mempool is full: ${this.#bytes} bytes are pending`);
    const check = this.#verifier.tx(signed);
    if (!check.ok) {
      const row = check.defect === "op-proof" ? REFUSALS.badBody : REFUSALS.failed;
      return { status: row.status, reason: row.text(check.reason) };
    }
    const gone = this.#verifier.rules.ruledOut(takes, lib);
    if (gone !== undefined) return failed(`Invalid transaction: ${gone} is already taken by a final transaction`);
    const applied = this.#verifier.rules.apply(tip.ledger, tip.taken, signed);
    if (!applied.ok && applied.permanent) return failed(`Invalid transaction: ${applied.reason}`);
    if (!applied.ok && (this.#versions >= this.#capacity / 2 || this.#bytes + bytes > CAPACITY_BYTES / 2)) {
      return failed(`Mempool is half full: it refuses transactions that can't apply yet (${applied.reason})`);
    }
    this.#insert(signed);
    this.#lastAdded = now;
    this.added++;
    return null;
  }

  #insert(signed: SignedTx): void {
    const { hash, bytes, takes, blobs } = txFacts(signed);
    this.#versions++;
    this.#bytes += bytes;
    const versions = this.#pending.get(hash);
    if (versions) {
      versions.push(signed);
      return;
    }
    this.#pending.set(hash, [signed]);
    for (const blob of blobs) this.#blobs.set(blob, (this.#blobs.get(blob) ?? 0) + 1);
    for (const place of takes) getOrMake(this.#takers, place, () => new Set<TxHash>()).add(hash);
  }

  /** Removes one version of a transaction. Returns false if that version was already gone. */
  #deleteVersion(signed: SignedTx): boolean {
    const { hash, bytes } = txFacts(signed);
    const versions = this.#pending.get(hash);
    if (!versions?.includes(signed)) return false;
    if (versions.length === 1) this.#delete(hash);
    else {
      versions.splice(versions.indexOf(signed), 1);
      this.#versions--;
      this.#bytes -= bytes;
      this.removed++;
    }
    return true;
  }

  #delete(hash: TxHash): void {
    const versions = this.#pending.get(hash);
    const [signed] = versions ?? [];
    if (!versions || !signed) return;
    this.#pending.delete(hash);
    this.#versions -= versions.length;
    this.removed += versions.length;
    const { bytes, takes, blobs } = txFacts(signed);
    this.#bytes -= bytes * versions.length;
    for (const blob of blobs) {
      const left = (this.#blobs.get(blob) ?? 0) - 1;
      if (left > 0) this.#blobs.set(blob, left);
      else this.#blobs.delete(blob);
    }
    for (const place of takes) {
      const takers = this.#takers.get(place);
      takers?.delete(hash);
      if (takers?.size === 0) this.#takers.delete(place);
    }
  }

  /**
   * Updates the mempool after the tip has moved. It removes newly included transactions, restores those of abandoned
   * blocks, and drops those that conflict with final ones.
   */
  follow(move: HeadMove, tip: ChainState, lib: ChainState): void {
    for (const node of move.added) for (const signed of txsOf(node)) this.#delete(txFacts(signed).hash);
    for (const node of move.removed.toReversed()) {
      for (const signed of txsOf(node)) {
        const { hash, takes } = txFacts(signed);
        const restorable =
          !this.#pending.has(hash) && !tip.included.has(hash) && !takes.some((place) => lib.taken.has(place));
        if (restorable && !this.#losesAbandoned) this.#insert(signed);
      }
    }
    for (const node of move.finalised) for (const signed of txsOf(node)) this.#ruleOut(signed);
  }

  /** Drops pending transactions that conflict with a final one. */
  #ruleOut(final: SignedTx): void {
    for (const place of txFacts(final).takes) {
      const takers = [...(this.#takers.get(place) ?? [])];
      for (const hash of takers) this.#delete(hash);
    }
  }

  /**
   * Chooses transactions for a block on top of `state`, in order of arrival. A transaction that depends on another
   * follows right after it. Transactions whose blobs aren't `available` stay pending.
   */
  select(state: ChainState, available: (blob: BlobId) => boolean): Selection {
    const txs: SignedTx[] = [];
    const waiting = new Map<Place, SignedTx[]>();
    const deferred = new Set<SignedTx>();
    const chosen = new Set<SignedTx>();
    let { ledger } = state;
    let bytes = 0;
    let removed = 0;
    for (const first of this.pending()) {
      const open = [first];
      for (let signed = open.pop(); signed && txs.length < MAX_BLOCK_TXS; signed = open.pop()) {
        const facts = txFacts(signed);
        if (chosen.has(signed) || !facts.blobs.every(available) || bytes + facts.bytes > MAX_BLOCK_BYTES) continue;
        const applied = this.#verifier.rules.apply(ledger, state.taken, signed);
        if (applied.ok) {
          ledger = applied.state;
          chosen.add(signed);
          txs.push(signed);
          bytes += facts.bytes;
          for (const place of facts.makes) open.push(...(waiting.get(place) ?? []));
        } else if (applied.permanent) {
          if (this.#deleteVersion(signed)) removed++;
        } else if (!deferred.has(signed)) {
          deferred.add(signed);
          for (const place of facts.takes) getOrMake(waiting, place, (): SignedTx[] => []).push(signed);
        }
      }
    }
    return { txs: this.#verifier.rules.arrange?.(txs) ?? txs, ledger, removed };
  }
}

function failed(reason: string): Refusal {
  return { status: REFUSALS.failed.status, reason: REFUSALS.failed.text(reason) };
}

function txsOf(node: TreeNode): readonly SignedTx[] {
  return node.block?.txs ?? [];
}

function sameProofs(a: SignedTx, b: SignedTx): boolean {
  if (!equalBytes(a.ledgerProof, b.ledgerProof) || a.opProofs.length !== b.opProofs.length) return false;
  return a.opProofs.every((proof, i) => {
    const other = b.opProofs[i];
    if (proof.type === "none" || other?.type !== "ed25519") return proof.type === other?.type;
    return equalBytes(proof.signature, other.signature);
  });
}

import type { Transaction } from "./types.ts";

/** The pending transactions, in order of arrival. */
export class Mempool {
  readonly waiting = new Map<string, Transaction>();
  /** The transactions that a leader has dropped, or that a block has taken which isn't final yet. */
  readonly retained = new Set<string>();
  lastArrival = 0;

  /** Returns false if the transaction is already in the mempool. */
  add(transaction: Transaction): boolean {
    if (this.waiting.has(transaction.hash)) return false;
    this.waiting.set(transaction.hash, transaction);
    this.lastArrival = Date.now();
    return true;
  }

  remove(transactions: Iterable<{ hash: string }>): void {
    for (const { hash } of transactions) {
      this.waiting.delete(hash);
      this.retained.add(hash);
    }
  }
}

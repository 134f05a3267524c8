import { transactionBytes } from "./hashes.ts";
import type { Operation, Transaction } from "./types.ts";

/** Each operation's gas and proof size in bytes. These figures reproduce the fees in the recordings. */
const COSTS: Record<Operation["opcode"], { gas: number; proof: number }> = {
  0: { gas: 590, proof: 128 },
  17: { gas: 56, proof: 64 },
  32: { gas: 646, proof: 192 },
};

/** Returns the minimum fee of a transaction. The price of execution gas is fixed at 1. */
export function leastFee(ops: Operation[], storagePrice: number): number {
  const costs = ops.map(({ opcode }) => COSTS[opcode]);
  const gas = costs.reduce((sum, cost) => sum + cost.gas, 0);
  const size = costs.reduce((sum, cost) => sum + cost.proof, transactionBytes(ops).length);
  return gas + size * storagePrice;
}

/** Caches both parts of a fee, because the leader needs them for every pending transaction in every block. */
const known = new WeakMap<Transaction, { base: number; size: number }>();

export function leastFeeOf(transaction: Transaction, storagePrice: number): number {
  let parts = known.get(transaction);
  if (!parts) {
    const base = leastFee(transaction.ops, 0);
    parts = { base, size: leastFee(transaction.ops, 1) - base };
    known.set(transaction, parts);
  }
  return parts.base + parts.size * storagePrice;
}

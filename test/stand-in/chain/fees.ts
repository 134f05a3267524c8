import { isChanged } from "../command/formats.ts";
import { isSince } from "../command/version.ts";
import { transactionBytes } from "./hashes.ts";
import { signaturesIn } from "./proofs.ts";
import type { Operation, Transaction } from "./types.ts";

/** Each operation's gas and proof size in bytes. These metrics reproduce the fees in the recordings. */
const COSTS: Record<Operation["opcode"], { gas: number; proof: number }> = {
  0: { gas: isChanged("cheaper-transfer") ? 500 : isChanged("dearer-transfer") ? 700 : 590, proof: 128 },
  16: { gas: 0, proof: 2 },
  17: { gas: isChanged("cheaper-inscription") ? 50 : 56, proof: 64 },
  18: { gas: 590, proof: 128 },
  19: { gas: 0, proof: 2 },
  20: { gas: 0, proof: 2 },
  32: { gas: 646, proof: 192 },
  33: { gas: 590, proof: 128 },
  48: { gas: 580, proof: 128 },
};
/** Every block has the same reward. */
export const BLOCK_REWARD = 1_000;
/** The gas and proof bytes that each signature by a channel's key adds. */
const SIGNATURE = { gas: 56, proof: 66 };

/** Release 0.2.0 charges no fees: both prices start at 0, and they only ever change by a factor. */
export const chargesFees = (): boolean => isSince("0.2.1");

/** Returns the minimum fee of a transaction. The price of execution gas is fixed at 1. */
export function leastFee(ops: Operation[], storagePrice: number, signatures = 0): number {
  const costs = [...ops.map(({ opcode }) => COSTS[opcode]), ...Array.from({ length: signatures }, () => SIGNATURE)];
  const gas = costs.reduce((sum, cost) => sum + cost.gas, 0);
  const size = costs.reduce((sum, cost) => sum + cost.proof, transactionBytes(ops).length);
  return gas + size * storagePrice;
}

/** Caches both parts of a fee, because the leader needs them for every pending transaction in every block. */
const known = new WeakMap<Transaction, { base: number; size: number }>();

export function leastFeeOf(transaction: Transaction, storagePrice: number): number {
  let parts = known.get(transaction);
  if (!parts) {
    const signatures = transaction.proofs.flatMap(signaturesIn).length;
    const base = leastFee(transaction.ops, 0, signatures);
    parts = { base, size: leastFee(transaction.ops, 1, signatures) - base };
    known.set(transaction, parts);
  }
  return parts.base + parts.size * storagePrice;
}

export function sizeOf(transaction: Transaction): number {
  return leastFeeOf(transaction, 1) - leastFeeOf(transaction, 0);
}

/** The price of a byte, the bytes of this epoch so far, and the moving average of the earlier epochs. */
export interface StorageMarket {
  storagePrice: number;
  epochBytes: number;
  averageBytes: number;
}

/** At the end of each epoch, the storage price follows usage: it moves by at most an eighth, and is rounded up. */
export function storageAfter({ storagePrice, epochBytes, averageBytes }: StorageMarket, epochs: number): StorageMarket {
  const average = Math.floor((epochBytes + averageBytes) / 2);
  if (epochs <= 0) return { storagePrice, epochBytes, averageBytes };
  if (average === 0) return { storagePrice, epochBytes: 0, averageBytes: 0 };
  const price = Math.ceil(storagePrice * Math.min(9 / 8, Math.max(7 / 8, epochBytes / average)));
  return storageAfter({ storagePrice: price, epochBytes: 0, averageBytes: average }, epochs - 1);
}

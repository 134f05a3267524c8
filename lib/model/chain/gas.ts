import { Writer, writeMantleTx } from "./encoding.ts";
import type { MantleTx, Op } from "./types.ts";

/** Execution gas for the ledger part of every transaction, as in the real node. */
const LEDGER_TX_GAS = 2_705n;
/** Execution gas of one operation. A blob costs 800 plus 100 per sample, and the embedded ledger counts one sample. */
const OP_GAS: Record<Op["type"], bigint> = { inscribe: 22n, blob: 900n };

/**
 * Returns a transaction's fee, by which its inputs must exceed its outputs:
 * `execution gas x execution price + bytes x storage price + blob bytes x blob price`. The fee is burned. It is zero if
 * all prices are zero, as in all transactions that this program sends.
 */
export function gasCost(tx: MantleTx): bigint {
  let execution = LEDGER_TX_GAS;
  let blobs = 0n;
  for (const op of tx.ops) {
    execution += OP_GAS[op.type];
    if (op.type === "blob") blobs += op.blobSize * op.storageGasPrice;
  }
  const bytes = tx.storageGasPrice === 0n ? 0n : BigInt(writeMantleTx(new Writer(), tx).finish().length);
  return execution * tx.executionGasPrice + bytes * tx.storageGasPrice + blobs;
}

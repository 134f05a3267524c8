import type { SealedTx } from "../../../model/node/ledger.ts";
import type { Funded } from "./funding.ts";

/** A signed transaction, and what the steps have done with it. */
export interface Issued extends Funded {
  readonly sealed: SealedTx;
  /** Words such as `alice's payment of 10 units to bob`. */
  readonly label: string;
  /** The node whose chain it was built on. */
  readonly via: string;
  /** True if it was built so that no chain may include it. */
  readonly isInvalid?: boolean;
  /**
   * Maps each node that was running when the transaction was accepted to its start number at that time. Absent until a
   * node accepts the transaction.
   */
  sentDuring?: ReadonlyMap<string, number>;
  /** True if a node has refused it. */
  wasRefused?: boolean;
  /** True if a node has accepted the transaction for sending through Blend. */
  wasBlended?: boolean;
}

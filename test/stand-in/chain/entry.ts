import type { StorageMarket } from "./fees.ts";
import type { Ledger } from "./ledger.ts";
import type { Block } from "./types.ts";

/** A block in the tree, with the state derived from it and its ancestors. */
export interface Entry extends StorageMarket {
  block: Block;
  id: string;
  slot: number;
  parent: Entry | null;
  height: number;
  ledger: Ledger;
  epoch: number;
  /**
   * `aged` holds the notes that may lead in this epoch, and `stakeTotal` is their total value. `next` holds the notes
   * for the next epoch.
   */
  aged: Ledger;
  stakeTotal: number;
  next: Ledger;
}

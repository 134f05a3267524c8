import type { BlobId, Share } from "../../model/chain/types.ts";

/** The number of data bytes in a chunk. */
export const CHUNK = 31;
/** The number of subnetworks. Each one stores one share of every blob. */
export const SUBNETWORKS = 2;
/** The size of a field element, in bytes. */
export const ELEMENT = 32;

/** A share as a node returns it. */
export interface HeldShare {
  readonly index: number;
  readonly column: Uint8Array;
}

/**
 * Converts a node's share to our format. The commitments can be derived from the data, so the blob's id replaces them.
 */
export function shareOf(blob: BlobId, { index, column }: HeldShare): Share {
  const size = (column.length / ELEMENT) * CHUNK;
  return { blob, index, column, path: [], commitments: { root: blob, shares: SUBNETWORKS, needed: 1, size } };
}

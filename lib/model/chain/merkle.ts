import { bytesToHex } from "../../core/bytes.ts";
import { blake2b256 } from "./blake2b.ts";
import type { Hex32 } from "./types.ts";

/**
 * Binary Merkle trees for block roots: `leaf(x) = BLAKE2b-256(x)`, `node(l, r) = BLAKE2b-256(l r)`, padded to a power
 * of two with `leaf(32 zero bytes)`. All leaves must have the same length, but not 64, or start with a domain.
 * Otherwise a leaf could pass for a node.
 */

const PADDING = blake2b256(new Uint8Array(32));

/** All nodes reuse this buffer, because allocating one takes longer than hashing it. */
const pair = new Uint8Array(64);

function parentOf(left: Uint8Array, right: Uint8Array): Uint8Array {
  pair.set(left);
  pair.set(right, 32);
  return blake2b256(pair);
}

/** Returns the tree's rows from leaves to root. A tree without items has the padding as its only leaf. */
function rows(items: readonly Uint8Array[]): Uint8Array[][] {
  let row = items.map(blake2b256);
  while (row.length < 1 << depthOf(items.length)) row.push(PADDING);
  const all = [row];
  while (row.length > 1) {
    const above: Uint8Array[] = [];
    for (let i = 0; i < row.length; i += 2) {
      above.push(parentOf(row[i] as Uint8Array, row[i + 1] as Uint8Array));
    }
    row = above;
    all.push(row);
  }
  return all;
}

/** Returns the length of a path from a leaf to the root in a tree with `count` items. */
export function depthOf(count: number): number {
  return count <= 1 ? 0 : Math.ceil(Math.log2(count));
}

/** Returns the Merkle root of `items`. */
export function merkleRoot(items: readonly Uint8Array[]): Uint8Array {
  return rows(items).at(-1)?.[0] as Uint8Array;
}

/** Returns the Merkle root of `items`, and each item's path: its sibling hashes from the leaf upwards. */
export function merklePaths(items: readonly Uint8Array[]): { root: Hex32; paths: Hex32[][] } {
  const all = rows(items).map((row) => row.map(bytesToHex));
  const paths = items.map((_, index) => all.slice(0, -1).map((row, level) => row[(index >> level) ^ 1] as Hex32));
  return { root: all.at(-1)?.[0] as Hex32, paths };
}

/** Recomputes the Merkle root from an item, its index and its path. */
export function rootFromPath(item: Uint8Array, index: number, path: readonly Uint8Array[]): Uint8Array {
  let node = blake2b256(item);
  path.forEach((sibling, level) => {
    node = (index >> level) & 1 ? parentOf(sibling, node) : parentOf(node, sibling);
  });
  return node;
}

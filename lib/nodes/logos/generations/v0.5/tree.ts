/** The Merkle tree of all commitments. Only its right edge is kept, because nodes find the paths for their proofs. */
import { must } from "../../../../core/errors.ts";
import type { Hex32, NoteId } from "../../../../model/chain/types.ts";
import { elementFromHex, elementHex } from "../../../real/keys.ts";
import { permute } from "../../../real/poseidon2.ts";

const DEPTH = 40;

/** For each level, the root of a full subtree that waits for its right sibling. */
export type Frontier = readonly (bigint | undefined)[];

const join = (left: bigint, right: bigint) => permute([left, right, 0n])[0];

export function appended(frontier: Frontier, notes: readonly NoteId[]): Frontier {
  const next = [...frontier];
  for (const note of notes) {
    let [level, root] = [0, elementFromHex(note)];
    for (let left = next[0]; left !== undefined; left = next[++level])
      [root, next[level]] = [join(left, root), undefined];
    next[level] = root;
  }
  return next;
}

const empty = [0n];

export function rootOf(frontier: Frontier): Hex32 {
  let root = 0n;
  for (let level = 0; level < DEPTH; level++) {
    const blank = must(empty[level], "an empty subtree");
    empty[level + 1] ??= join(blank, blank);
    const left = frontier[level];
    root = left === undefined ? join(root, blank) : join(left, root);
  }
  return elementHex(root);
}

import { bytesToHex } from "../core/bytes.ts";
import { must } from "../core/errors.ts";
import type { Random } from "../core/random.ts";

/** Returns a function that draws the items in a random order, and repeats none before all have had their turn. */
export function deckOf<T>(items: readonly T[], random: Random): () => T {
  let left: T[] = [];
  return () => {
    if (left.length === 0) left = random.shuffle(items);
    return must(left.pop(), "an item of a deck");
  };
}

/** Returns a new id. It is below 2^248, so it also serves as a key that nobody holds. */
export function unknownId(random: Random): string {
  return `${bytesToHex(random.bytes(31))}00`;
}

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

/** Draws a size. Each order of magnitude is equally likely, and a third of the draws are at a bound. */
export function drawSize(random: Random, least: number, most: number): number {
  if (least >= most) return most;
  if (random.int(0, 2) === 0) return random.pick([least, most - 1, most]);
  return Math.min(most, least - 1 + Math.floor((most - least + 2) ** random.float()));
}

/** Returns a new id. It is below 2^248, so it also serves as a key that nobody holds. */
export function unknownId(random: Random): string {
  return `${bytesToHex(random.bytes(31))}00`;
}

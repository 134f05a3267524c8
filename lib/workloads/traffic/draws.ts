import { bytesToHex } from "../../core/bytes.ts";
import { must } from "../../core/errors.ts";
import type { Random } from "../../core/random.ts";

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

/** Draws a size at or beside a power of two, where encodings and buffers tend to have their limits. */
export function drawRoundSize(random: Random, least: number, most: number): number {
  const power = 2 ** Math.round(Math.log2(Math.max(1, drawSize(random, least, most))));
  return Math.min(most, Math.max(least, power + random.int(-1, 1)));
}

/** Returns a new id. It is below 2^248, so it also serves as a key that nobody holds. */
export function unknownId(random: Random): string {
  return `${bytesToHex(random.bytes(31))}00`;
}

/** How likely each name is, relative to the others. */
export type Weights<Name extends string> = Readonly<Partial<Record<Name, number>>>;

/** Repeats each name as often as its weight, so that a uniform pick from the list follows the weights. */
export function byWeight<Name extends string>(weights: Weights<Name>): Name[] {
  return (Object.keys(weights) as Name[]).flatMap((name) => Array<Name>(weights[name] ?? 0).fill(name));
}

/**
 * Repeats each item a random, very uneven number of times, so that a run picks some items far more often than others.
 * Many bugs show only under such a one-sided load.
 */
export function unevenly<T>(items: readonly T[], random: Random): T[] {
  return items.flatMap((item) => Array<T>(random.pick([1, 1, 3, 9])).fill(item));
}

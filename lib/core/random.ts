import { blake2b } from "@noble/hashes/blake2.js";
import { uniformFloat64 } from "pure-rand/distribution/uniformFloat64";
import { uniformInt } from "pure-rand/distribution/uniformInt";
import { xoroshiro128plusFromState } from "pure-rand/generator/xoroshiro128plus";

/** A stream of random values. Streams with different names are independent. */
export interface Random {
  /** Returns a uniform random number in [0, 1). */
  float(): number;
  /** Returns a uniform random integer from `min` to `max`, inclusive. */
  int(min: number, max: number): number;
  /** Returns a uniformly random element of `items`. */
  pick<T>(items: readonly T[]): T;
  /** Returns a shuffled copy of `items`. */
  shuffle<T>(items: readonly T[]): T[];
  bytes(length: number): Uint8Array;
}

const encoder = new TextEncoder();

/**
 * Derives 32 bytes from the seed and a name: `BLAKE2b-256("nomos-run/seed" 0 seed 0 part 0 part ...)`. They don't
 * depend on what else was drawn, so adding a node doesn't change the values of the others.
 */
export function deriveBytes(seed: string, ...name: readonly (string | number)[]): Uint8Array {
  return blake2b(encoder.encode(["nomos-run/seed", seed, ...name].join("\0")), { dkLen: 32 });
}

/** Returns the stream of this seed and name. Equal arguments give streams with equal values. */
export function randomStream(seed: string, ...name: readonly (string | number)[]): Random {
  const words = new DataView(deriveBytes(seed, ...name).buffer);
  const generator = xoroshiro128plusFromState([
    words.getInt32(0, true),
    words.getInt32(4, true),
    words.getInt32(8, true),
    words.getInt32(12, true) | 1,
  ]);
  const float = () => uniformFloat64(generator);
  const int = (min: number, max: number) => uniformInt(generator, min, max);
  return {
    float,
    int,
    pick(items) {
      if (items.length === 0) throw new RangeError("pick needs a list with at least one item");
      return items[int(0, items.length - 1)] as (typeof items)[number];
    },
    shuffle(items) {
      const copy = [...items];
      for (let i = copy.length - 1; i > 0; i--) {
        const j = int(0, i);
        [copy[i], copy[j]] = [copy[j] as (typeof copy)[number], copy[i] as (typeof copy)[number]];
      }
      return copy;
    },
    bytes(length) {
      const bytes = new Uint8Array(length);
      for (let i = 0; i < length; i++) bytes[i] = int(0, 255);
      return bytes;
    },
  };
}

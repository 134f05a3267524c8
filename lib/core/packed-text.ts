import { sumBy } from "./statistics/sum.ts";

/** A run-length encoded text: a list of pieces, each with its number of repeats. */
export type PackedText = readonly (readonly [piece: string, times: number])[];

/** The length of the longest repeating pattern that is detected. */
const PATTERN = 512;

/** Compresses a text by run-length encoding. The large requests of workloads mostly repeat one short pattern. */
export function packed(text: string): [string, number][] {
  const pieces: [string, number][] = [];
  let from = 0;
  for (let at = 0; at + 3 * PATTERN <= text.length; at = Math.max(from, at + PATTERN)) {
    const period = 1 + text.slice(at + 1, at + 2 * PATTERN).indexOf(text.slice(at, at + PATTERN));
    if (period === 0) continue;
    const piece = text.slice(at, at + period);
    let times = 1;
    while (text.startsWith(piece, at + times * period)) times++;
    pieces.push([text.slice(from, at), 1], [piece, times]);
    from = at + times * period;
  }
  return [...pieces, [text.slice(from), 1]];
}

export function unpacked(pieces: PackedText): string {
  return pieces.map(([piece, times]) => piece.repeat(times)).join("");
}

export function packedLength(pieces: PackedText): number {
  return sumBy(pieces, ([piece]) => piece.length);
}

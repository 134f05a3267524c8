/**
 * The files of a network's nodes are nearly equal: each has the genesis and the list of nodes. So an export stores one
 * text in full, and each node's own as a difference from it.
 */

/** A text in parts. Each is either new text, or the start and end of a range in the shared text. */
export type Difference = readonly (string | readonly [start: number, end: number])[];

/** Splits a text into pieces for comparison. A piece ends after a comma, or after a JSON-escaped line break. */
const PIECE_END = /(?<=,|\\n)/;

/** Returns a function that encodes a text as its difference from `shared`. */
export function differenceFrom(shared: string): (text: string) => Difference {
  const starts = new Map<string, number>();
  let offset = 0;
  for (const piece of shared.split(PIECE_END)) {
    if (!starts.has(piece)) starts.set(piece, offset);
    offset += piece.length;
  }
  return (text) => {
    const parts: (string | [number, number])[] = [];
    for (const piece of text.split(PIECE_END)) {
      const last = parts.at(-1);
      if (Array.isArray(last) && shared.startsWith(piece, last[1])) last[1] += piece.length;
      else {
        const start = starts.get(piece);
        parts.push(start === undefined ? piece : [start, start + piece.length]);
      }
    }
    return parts;
  };
}

export function restoredText(shared: string, difference: Difference): string {
  return difference.map((part) => (typeof part === "string" ? part : shared.slice(...part))).join("");
}

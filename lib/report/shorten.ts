import { stripVTControlCharacters } from "node:util";
import { sumBy } from "../core/statistics/sum.ts";
import { wrapped } from "../plan/shown.ts";
import { fit, widthOf } from "./screen.ts";

/** A hash that stands alone. One that is part of a path or of a longer name must stay whole, or it couldn't be typed. */
const LONG_ID = /(?<![\w/-])(?:0x)?(?=\d*[a-f]|\d{32})([0-9a-f]{10})[0-9a-f]{3,}(?![\w/-])/g;

/** Shortens hashes to their first ten digits, by which `why` finds them. */
export function shortIds(text: string): string {
  return text.replace(LONG_ID, "$1");
}

/** Cuts a sentence to one line, after a whole clause if one fits. */
export function firstClauses(text: string, columns: number): string {
  if (widthOf(text) <= columns) return text;
  const ends = [...text.slice(0, columns + 2).matchAll(/[;,](?= )(?<!\([^)]*)/g)];
  const end = ends.findLast(([mark]) => mark === ";") ?? ends.findLast(({ index }) => index > columns / 2);
  return end ? fit(text.slice(0, end.index), columns) : (clamp(text, columns, 1)[0] ?? "");
}

/** Wraps text at spaces to at most `most` lines. An ellipsis marks the cut. */
export function clamp(text: string, columns: number, most: number): string[] {
  const width = Math.max(20, columns);
  const lines = wrapped(text, width);
  if (most === Number.POSITIVE_INFINITY) return lines;
  // Let a long word overflow into a second row, because a truncated path is useless.
  const kept = lines.slice(0, most).map((line) => fit(line, most > 1 ? 2 * width : width));
  if (lines.length <= most) return kept;
  const [last = ""] = wrapped(kept.at(-1) ?? "", width - 2);
  return [...kept.slice(0, -1), fit(`${last} …`, width)];
}

/** Returns how many rows of a terminal these lines fill. */
export function heightOf(lines: readonly string[], columns: number): number {
  const rows = (line: string) => Math.max(1, Math.ceil(widthOf(stripVTControlCharacters(line)) / columns));
  return sumBy(lines, (line) => rows(line));
}

/** Identifies a check by its code, because its line changes with every edit above it. */

import { digestOf } from "../core/canonical-json.ts";
import { LINE_BREAK } from "../host/files/text-file.ts";
import { loadedText } from "../loader/loaded-files.ts";
import type { Place } from "../plan/call-site.ts";

/**
 * Matches the first line of a test or helper. Identical calls are numbered from there, so other tests don't affect
 * them.
 */
const OPENING = /^(export|const|function|async)\b|^\s*Scenario( Outline)?:/;

/**
 * Returns a digest of a check's source code.
 * @param places the check's own call, and the calls of the helpers that led to it
 */
export function digestOfCalls(places: readonly Place[]): string {
  return digestOf(places.map(callAt)).slice(-16);
}

function callAt({ file, line, column }: Place) {
  const lines = loadedText(file)?.split(LINE_BREAK).slice(0, line);
  if (lines?.length !== line) return { line, column };
  const code = statementAt(lines, line - 1);
  const opening = lines.findLastIndex((text) => OPENING.test(text));
  return {
    code,
    offset: bare(lines.at(-1)?.slice(0, column - 1)).length,
    count: lines.filter((_, i) => i >= opening && statementAt(lines, i) === code).length,
    isShared: opening < 0,
  };
}

/** Returns the whole statement that ends at a line, because a line such as `).toBe(1);` isn't distinctive. */
function statementAt(lines: readonly string[], last: number): string {
  const indentOf = (i: number) => lines[i]?.search(/\S/) ?? 0;
  const continues = (i: number) => /^([).\]}]|$)/.test(bare(lines[i])) || indentOf(i) > indentOf(last);
  let first = last;
  while (first > 0 && bare(lines[last]) !== "" && continues(first)) first--;
  return lines
    .slice(first, last + 1)
    .map(bare)
    .join("");
}

/** Removes comments, and the whitespace and punctuation that a formatter may change. */
function bare(line = ""): string {
  return line.replace(/(^|\s)\/\/.*|\/\*.*?\*\/|[\s"';,]/g, "").toWellFormed();
}

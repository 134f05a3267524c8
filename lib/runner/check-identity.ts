/** Identifies a check by its source code instead of its line number, which changes with every edit above it. */

import { digestOf } from "../core/canonical-json.ts";
import { LINE_BREAK } from "../host/files/text-file.ts";
import type { Place } from "../plan/call-site.ts";
import { loadedText } from "../scenario/loader/loaded-files.ts";

/**
 * Matches the first line of a test or helper function. Identical checks are numbered from that line, so that changes to
 * other tests don't affect their ids.
 */
const OPENING = /^(export|const|function|async)\b|\bscenario\(|^\s*(Example|Scenario( Outline| Template)?):/;

/**
 * Returns a digest of a check's source code.
 * @param places the check's own call, and the calls of the helpers that led to it
 */
export function digestOfCalls(places: readonly Place[]): string {
  return digestOf(places.map(callAt)).slice(-16);
}

function callAt({ file, line, column }: Place) {
  const lines = loadedText(file)?.split(LINE_BREAK) ?? [];
  if (lines.length < line) return { line, column };
  const own = statementAt(lines, line - 1);
  const before = lines.slice(0, line);
  const opening = before.findLastIndex((text) => OPENING.test(text));
  const statements = before.flatMap((_, i) => (i >= opening ? statementAt(lines, i) : []));
  const beforeCall = [...lines.slice(own.first, line - 1), before.at(-1)?.slice(0, column - 1)];
  return {
    code: own.code,
    offset: beforeCall.map(bare).join("").length,
    count: new Set(statements.filter(({ code }) => code === own.code).map(({ first }) => first)).size,
    isShared: opening < 0,
  };
}

/**
 * Returns the whole statement at a line, because a line such as `).toBe(1);` or `check(` isn't distinctive. It leaves out
 * the body of a block that the line opens.
 */
function statementAt(lines: readonly string[], at: number): { first: number; code: string } {
  const indentOf = (i: number) => lines[i]?.search(/\S/) ?? 0;
  const continues = (i: number) => /^([).\]}]|$)/.test(bare(lines[i])) || indentOf(i) > indentOf(at);
  let first = at;
  while (first > 0 && bare(lines[at]) !== "" && continues(first)) first--;
  let code = lines
    .slice(first, at + 1)
    .map(bare)
    .join("");
  if (/(=>|\))\{$/.test(code)) return { first, code };
  const isOpen = () => code.split(/[([{]/).length > code.split(/[)\]}]/).length;
  for (let next = at + 1; next < lines.length && isOpen() && continues(next); next++) code += bare(lines[next]);
  return { first, code };
}

/** Removes comments, and the whitespace and punctuation that a formatter may change. */
function bare(line = ""): string {
  return line.replace(/(^|\s)\/\/.*|\/\*.*?\*\/|[\s"';,]/g, "").toWellFormed();
}

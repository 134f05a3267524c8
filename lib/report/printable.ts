import { stripVTControlCharacters } from "node:util";
import { withoutUrlPasswords } from "../core/redaction.ts";

/** Maximum length of displayed text, in characters. `run.json` and `--json` are never truncated. */
const MOST_CHARACTERS = 8_000;

/** Characters that end a line for a terminal, a log viewer or a program. */
const LINE_BREAKS = /[\n\v\f\r\u0085\u2028\u2029]\s*/g;
/** Control characters, lone surrogates, and marks that change the direction of the text after them. */
const INVISIBLE = /(?!\t)[\p{Cc}\p{Cs}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu;
/** `::error::` at the start of a line, after any blanks: a command for GitHub Actions. */
const COMMAND = /^(\s*):(?=:[a-z][\w-]*(?: .*)?::)/i;
/** `##[error]` and `##vso[...]`, anywhere in a line: commands for Azure Pipelines. */
const OLD_COMMAND = /##(?=\w*\[)/g;

/**
 * Makes every string in a value safe to print on one line. Line breaks become spaces, characters that control a
 * terminal or a build server are escaped (`\x1b`), and passwords are removed from URLs. Use it for text from scenarios,
 * nodes and files.
 */
export function printable<T>(value: T): T {
  if (typeof value === "string") return shownLine(cut(value)) as T;
  if (Array.isArray(value)) return value.map(printable) as T;
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, own]) => [printable(key), printable(own)])) as T;
}

/** Like {@link printable}, for a line of a program's output: removes colour codes and never shortens it. */
export function printableOutput(line: string): string {
  return shownLine(stripVTControlCharacters(line).replace(/\r$/, ""));
}

/** Like {@link printable}, for a line of source code: writes invisible characters as JavaScript escapes. */
export function printableSource(line: string): string {
  return shownLine(line.replace(INVISIBLE, inJson));
}

/** Like {@link printable}, but keeps line breaks: for places that escape them or where they are harmless. */
export function printableLines(text: string): string {
  const lines = cut(text).replace(/[\v\f\u0085\u2028\u2029]/g, "\n");
  return lines.replace(INVISIBLE, (character) => (/[\n\r]/.test(character) ? character : escaped(character)));
}

/**
 * Returns a value as JSON that is as safe to print as the result of {@link printable}.
 * @param indent spaces for each level; 0 for one line
 */
export function printableJson(value: unknown, indent = 0): string {
  return JSON.stringify(value, null, indent)
    .replace(/(?!\n)[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu, inJson)
    .replace(OLD_COMMAND, `#${inJson("#")}`);
}

function shownLine(text: string): string {
  return withoutUrlPasswords(text)
    .replace(LINE_BREAKS, " ")
    .replace(INVISIBLE, escaped)
    .replace(OLD_COMMAND, `#${escaped("#")}`)
    .replace(COMMAND, `$1${escaped(":")}`);
}

function cut(text: string): string {
  if (text.length <= MOST_CHARACTERS) return text;
  const kept = text.slice(0, MOST_CHARACTERS - 50).replace(/[\ud800-\udbff]$/, "");
  return `${kept}… (${text.length - kept.length} more characters)`;
}

function escaped(character: string): string {
  const code = character.charCodeAt(0).toString(16);
  return code.length <= 2 ? `\\x${code.padStart(2, "0")}` : `\\u${code.padStart(4, "0")}`;
}

function inJson(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/**
 * Matches a line's log level, and the module name that may follow it. Only the first match counts, because a message
 * can quote a level.
 */
const LEVEL = /\b(TRACE|DEBUG|INFO|WARN(?:ING)?|ERROR|FATAL)\b\]?:?\s+(?:([\w:]+(?:::[\w:-]+)?):\s+)?/;
const LEVEL_WITHIN = 60;
/**
 * Matches the parts of a log message that vary: a list of bytes, or a word with a digit. The capturing group makes
 * `split` keep these parts in its result.
 */
const VARIABLE = /(\[[\d, ]+\]|(?<![\w.-])[\w.-]*\d[\w.-]*)/;
const MOST_CHARACTERS = 1_000;
const STEM_CHARACTERS = 120;
/** Logs in which every line differs must not fill the memory. */
const MOST_GROUPS = 10_000;

/** A log line that has a log level. */
interface Entry {
  readonly level: "error" | "warning" | "other";
  /** The position of the level in the line. */
  readonly from: number;
  /** The part of the node that logged it; empty if the line names none. */
  readonly module: string;
  readonly message: string;
  /** The message in pieces. Every second one is a number or an id. */
  readonly pieces: readonly string[];
  /** The message with `#` for each number and id. */
  readonly template: string;
}

/** A warning or an error in a log. */
export interface Complaint extends Omit<Entry, "level" | "from"> {
  readonly isError: boolean;
}

/** Parses a log line that has no escape sequences. Returns null if it has no log level. */
export function entryIn(line: string): Entry | null {
  const found = LEVEL.exec(line);
  const [start = "", word = "", module = ""] = found ?? [];
  if (!found || found.index > LEVEL_WITHIN) return null;
  const begin = found.index + start.length;
  const message = line.slice(begin, begin + MOST_CHARACTERS).trim();
  const pieces = message.split(VARIABLE);
  const template = pieces.filter((_, i) => i % 2 === 0).join("#");
  const level = word.startsWith("W") ? "warning" : /^[EF]/.test(word) ? "error" : "other";
  return { level, from: found.index, module, message, pieces, template };
}

/** Like {@link entryIn}, but returns null unless the line is a warning or an error. */
export function complaintIn(line: string): Complaint | null {
  // Most lines are neither warnings nor errors, and this test is much cheaper than parsing them.
  const entry = /WARN|ERROR|FATAL/.test(line) ? entryIn(line) : null;
  if (!entry || entry.level === "other") return null;
  const { level, module, message, pieces, template } = entry;
  return { isError: level === "error", module, message, pieces, template };
}

/** Returns the start of a message template. It cuts off structures, lists and further lines, whose shape varies. */
export function stemOf(template: string): string {
  return template
    .slice(0, STEM_CHARACTERS)
    .replace(/(?<=.{12})(?:[{[]|\\n).*/, "")
    .trimEnd();
}

/** Lines that differ only in numbers and ids. */
export interface LineGroup {
  /** The message in pieces. Those that differ between lines are empty. */
  readonly pieces: string[];
  /** The number of lines by node. */
  readonly counts: Map<string, number>;
  /** The earliest line, and its time. */
  first: Complaint;
  firstAt: number;
  /** The time of the latest line, if there are several. */
  lastAt?: number;
}

/** Adds a line to the group with this key, by default to that of its template. */
export function addToGroup(
  groups: Map<string, LineGroup>,
  line: Complaint,
  { node, t }: { readonly node: string; readonly t: number },
  key = line.template,
): void {
  const group: LineGroup = groups.get(key) ?? { pieces: [...line.pieces], counts: new Map(), first: line, firstAt: t };
  if (groups.size < MOST_GROUPS) groups.set(key, group);
  for (const [i, piece] of group.pieces.entries()) if (line.pieces[i] !== piece) group.pieces[i] = "";
  group.counts.set(node, (group.counts.get(node) ?? 0) + 1);
  if (t !== group.firstAt) group.lastAt = Math.max(group.lastAt ?? group.firstAt, t);
  if (t < group.firstAt) Object.assign(group, { first: line, firstAt: t });
}

export function linesIn(group: LineGroup | undefined): number {
  return [...(group?.counts.values() ?? [])].reduce((sum, count) => sum + count, 0);
}

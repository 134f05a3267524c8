import { asTextLine } from "./log-json.ts";

const [ESC, BELL] = [String.fromCharCode(0x1b), String.fromCharCode(0x07)];

/** Control sequences of terminals (ECMA-48). Real nodes write colours even into a file. */
const CONTROLS = new RegExp(
  [
    // Colours and cursor movements.
    `(?:${ESC}\\[|\\x9b)[0-?]*[ -/]*[@-~]`,
    // Hyperlinks, window titles and other control strings. A string without its terminator isn't removed, because
    // removing it could hide text that a log search should find.
    `(?:${ESC}[\\]PX^_]|\\x9d)[^${BELL}${ESC}\\x9c\\x9d]*(?:${BELL}|${ESC}\\\\|\\x9c)`,
    // Short sequences, such as the choice of a character set that `tput sgr0` writes.
    `${ESC}[ -/]*[0-~]`,
    // NUL, bell, shift out and shift in.
    "[\\x00\\x07\\x0e\\x0f]",
  ].join("|"),
  "g",
);

/** Returns a line of a log as a terminal shows it: without escape sequences, and without the CR of a CRLF. */
export function plainLine(line: string): string {
  const text = line.replace(CONTROLS, "");
  let end = text.length;
  while (text[end - 1] === "\r") end--;
  return text.slice(0, end);
}

/** Yields {@link plainLine} of each line. */
export function* plainLines(lines: Iterable<string>): Generator<string> {
  for (const line of lines) yield plainLine(line);
}

/** An RFC 3339 timestamp. Loggers put it near the start of a line. */
const TIME = /(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:?\d\d)?/;
const TIME_WITHIN = 100;

/** Returns the timestamp of a line in ms since 1970; null if it has none. */
export function timeOfLine(text: string): number | null {
  const [, seconds, fraction = "0", zone = "Z"] = TIME.exec(text.slice(0, TIME_WITHIN)) ?? [];
  const time = seconds === undefined ? Number.NaN : Date.parse(seconds + zone) + 1_000 * Number(fraction);
  return Number.isNaN(time) ? null : time;
}

/** Parses a number from a log line. It caps huge numbers, because events are JSON, which can't hold infinity. */
export function loggedNumber(digits = ""): number {
  return Math.min(Number(digits), Number.MAX_VALUE);
}

/**
 * A panic more than this many lines before the end of a log isn't what ended the node. The limit leaves room for a
 * backtrace.
 */
const LAST_LINES = 200;
const MOST_CHARACTERS = 300;

/** Real nodes log a panic as an event with these fields. The payload is missing if the panic's value isn't a string. */
const PAYLOAD = /\bpanic[_.]payload(?:=|": ?)"((?:[^"\\]|\\.)*)"/;
const LOCATION = /\bpanic[_.]location(?:=|": ?)"([^"]*)"/;
const PLAIN = /^(.*) at (\S+:\d+:\d+)$/;
/** The start of a log event, in text or in JSON. */
const EVENT_START = /\d{4}-\d\d-\d\dT[\d:.]+Z +(?:TRACE|DEBUG|INFO|WARN|ERROR)\b|\{"timestamp":/;
const EVENT = /A panic occurred\b:? ?/g;
/** The limit on matches that are examined, because each match costs a scan of its whole line. */
const MOST_MENTIONS = 20;
/** Matches the text before an event's message, in a plain line or in a line with a `msg` or `message` field. */
const AS_MESSAGE = /^(?:.{0,40}\bERROR\s+(?:\S+: )*)?$|\b(?:msg|message)(?:=|": ?)"$/;
/**
 * Matches Rust's own panic report. The panic's message follows the location, usually on the next line. Before Rust
 * 1.73, and with the crate `log_panics`, the message comes before the location.
 */
const REPORT =
  /thread '[^']{0,200}' (?:\(\d+\) )?panicked at (?:'(.*)'[,:] (\S+:\d+)|(\S+?:\d+(?::\d+)?)(?::\s*(.*)|$)|'(.*))/;
/** The first line of the report of the crate `color-eyre`. */
const EYRE_REPORT = /The application panicked \(crashed\)\.$/;
/** The rest of a report is looked for in this many lines, because other threads may log in between. */
const REPORT_LINES = 20;
const LEVEL = /\b(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b|\blevel=/;

const isLogEvent = (line: string) => timeOfLine(line) !== null && LEVEL.test(line.slice(0, TIME_WITHIN));

export interface Panic {
  /** The place in the node's sources; absent if the log doesn't name it. */
  readonly location?: string;
  readonly message: string;
  /** The two sides of a failed assertion. They vary between runs, so they stay out of the message, which names the bug. */
  readonly values?: string;
}

/**
 * Returns the panic that a line without escape sequences reports; null if it reports none. It may begin anywhere, because
 * a node's two outputs share the log.
 * @param following the next lines of the log, as they were written
 */
export function panicIn(written: string, following: readonly string[] = []): Panic | null {
  if (!written.includes("panic")) return null;
  const line = asTextLine(written);
  const report = REPORT.exec(line);
  if (report && !(isQuoted(line, report.index) && !/\b(?:ERROR|FATAL)\b/.test(line.slice(0, report.index)))) {
    const [, first, after, before, follows, begun] = report;
    const rest = restOfReport(line.slice(report.index), following);
    // A wrapper may turn each line of the report into a log event.
    const wrapped = isLogEvent(line) ? asTextLine(plainLine(following[0] ?? "")) : "";
    const message = first ?? begun ?? (follows || (rest[0] ?? wrapped));
    return panicOf(after ?? before, message, rest);
  }
  if (EYRE_REPORT.test(line)) {
    const rest = restOfReport(line, following);
    return panicOf(labelled("Location:", rest), labelled("Message:", rest) ?? "", rest);
  }
  for (const { index, 0: words } of [...line.matchAll(EVENT)].slice(0, MOST_MENTIONS)) {
    const isMessage = AS_MESSAGE.test(line.slice(0, index));
    const rest = line.slice(index + words.length);
    const fields = isMessage ? line : rest;
    const location = LOCATION.exec(fields)?.[1];
    const payload = payloadIn(fields);
    // Since release 0.3, a node also prints each panic as a plain line that ends with its place.
    const isPlain = index === 0 && location === undefined;
    // That line is written in pieces, so another thread's event can cut it off. The panic's own event follows anyway.
    const [head = "", ...cutBy] = isPlain ? rest.split(EVENT_START) : [];
    const [, plain, place] = PLAIN.exec(head) ?? [];
    if (plain !== undefined) return panicOf(place, plain);
    if (cutBy.length > 0) return null;
    // Require the form of a real panic report, because other log lines can quote the words that announce a panic.
    if (isMessage || ((location ?? payload) !== undefined && !isQuoted(line, index)))
      return panicOf(location, payload ?? (location === undefined ? rest : ""));
  }
  // A commit may reword the event's message, so the field with the panic's location is enough.
  const field = LOCATION.exec(line);
  return field && !isQuoted(line, field.index) ? panicOf(field[1], payloadIn(line) ?? "") : null;
}

const payloadIn = (fields: string) => PAYLOAD.exec(fields)?.[1]?.replace(/\\(["\\])/g, "$1");

/** Returns the lines of a report after its first, up to the next report, without the log events among them. */
function restOfReport(start: string, following: readonly string[]): string[] {
  const later = following.map((line) => asTextLine(plainLine(line))).filter((line) => !isLogEvent(line));
  const lines = [...start.split("\n").slice(1), ...later];
  // Don't look for the next report in the first line. That line is the panic's message, which may quote another report.
  const end = lines.findIndex((line, i) => i > 0 && (REPORT.test(line) || EYRE_REPORT.test(line)));
  return end < 0 ? lines : lines.slice(0, end);
}

function labelled(label: string, lines: readonly string[]): string | undefined {
  const line = lines.map((one) => one.trim()).find((one) => one.startsWith(label));
  return line?.slice(label.length).trim();
}

function panicOf(location: string | undefined, message: string, rest: readonly string[] = []): Panic {
  const [left, right] = [labelled("left:", rest), labelled("right:", rest)];
  return {
    ...(location !== undefined && { location }),
    message: shortened(message || "no message"),
    ...(left && right && { values: `left: ${shortened(left)}, right: ${shortened(right)}` }),
  };
}

/** Yields each line with those after it that {@link panicIn} needs. The list is valid only until the next line. */
export function* withFollowing(lines: Iterable<string>): Generator<readonly [string, readonly string[]]> {
  const waiting: string[] = [];
  try {
    for (const line of lines) if (waiting.push(line) > REPORT_LINES) yield [waiting.shift() ?? "", waiting];
  } finally {
    // Yield the lines already read even if reading the rest of the log fails, because they may report a panic.
    while (waiting.length > 0) yield [waiting.shift() ?? "", waiting];
  }
}

/**
 * Returns true if `index` lies between two quotation marks. Returns false if the line was cut off before the closing
 * mark.
 */
function isQuoted(line: string, index: number): boolean {
  const marks = (text: string) => text.match(/(?<!\\)"/g)?.length ?? 0;
  return marks(line.slice(0, index)) % 2 === 1 && marks(line.slice(index)) % 2 === 1;
}

/** Cuts a text from a log to the length that events and messages quote. */
export function shortened(text: string): string {
  return text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS)}...` : text;
}

/** A panic, with the time of its line in ms since 1970 if it has one. */
export type LoggedPanic = Panic & { readonly time?: number };

/**
 * Finds the panics near the end of a log. Later ones usually follow from the first.
 * @param afterLine the lines up to this one are left out
 * @returns the panics, and the length of the log
 */
export function finalPanics(log: Iterable<string>, afterLine = 0): { panics: LoggedPanic[]; lines: number } {
  const last: string[] = [];
  let lines = 0;
  for (const line of log) {
    if (++lines > afterLine) last.push(line);
    if (last.length > LAST_LINES) last.shift();
  }
  return { panics: [...panicsIn(last)], lines };
}

/** Yields the panics of a log. */
export function* panicsIn(log: Iterable<string>): Generator<LoggedPanic> {
  const isRepeat = repeatedPanics();
  for (const [written, following] of withFollowing(log)) {
    const line = plainLine(written);
    const panic = panicIn(line, following);
    const time = panic && timeOfLine(asTextLine(line));
    const logged = panic && { ...panic, ...(time !== null && { time }) };
    if (logged && !isRepeat(logged)) yield logged;
  }
}

/**
 * Returns a test for the second report of one panic. A node prints a panic with a time and without, in either order,
 * and the reports of other panics may come between the two.
 */
export function repeatedPanics(): (panic: LoggedPanic) => boolean {
  const timedMinusPlain = new Map<string, number>();
  return ({ location, message, time }) => {
    const key = `${location} ${message}`;
    const [before, step] = [timedMinusPlain.get(key) ?? 0, time === undefined ? -1 : 1];
    timedMinusPlain.set(key, before + step);
    return before * step < 0;
  };
}

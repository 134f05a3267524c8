const [ESC, BELL] = [String.fromCharCode(0x1b), String.fromCharCode(0x07)];

/** Control sequences of terminals (ECMA-48). Real nodes write colours even into a file. */
const CONTROLS = new RegExp(
  [
    // Colours and cursor movements.
    `(?:${ESC}\\[|\\x9b)[0-?]*[ -/]*[@-~]`,
    // Links, window titles and other strings. Without its terminator, the text stays, so that it can't hide a match.
    `(?:${ESC}[\\]PX^_]|\\x9d)[^${BELL}${ESC}\\x9c]*(?:${BELL}|${ESC}\\\\|\\x9c)`,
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

/** A panic further from the end than this didn't end the node. It leaves room for a backtrace. */
const LAST_LINES = 200;
const MOST_CHARACTERS = 300;

/** Real nodes log a panic as an event with these fields. One that isn't a string has no payload. */
const PAYLOAD = /\bpanic[_.]payload="((?:[^"\\]|\\.)*)"/;
const LOCATION = /\bpanic[_.]location="([^"]*)"/;
/** The event's message. It must begin the line or follow its level and module, because other lines can quote it. */
const EVENT = /^(?:.{0,40}\bERROR\s+(?:\S+: )*)?A panic occurred\b:? ?(.*)/;
/** Rust's own report, which has its message on the next line. */
const REPORT = /^thread '.*' (?:\(\d+\) )?panicked at (\S+):$/;

export interface Panic {
  /** The place in the node's sources; absent if the log doesn't name it. */
  readonly location?: string;
  readonly message: string;
}

/** Returns the panic that a line without escape sequences reports; null if it reports none. */
export function panicIn(line: string, next = ""): Panic | null {
  const reported = REPORT.exec(line)?.[1];
  if (reported !== undefined) return { location: reported, message: shortened(next || "no message") };
  const rest = EVENT.exec(line)?.[1];
  if (rest === undefined) return null;
  const location = LOCATION.exec(rest)?.[1];
  const payload = PAYLOAD.exec(rest)?.[1]?.replace(/\\(["\\])/g, "$1");
  const message = shortened((payload ?? (location === undefined ? rest : "")) || "no message");
  return { ...(location !== undefined && { location }), message };
}

/** Cuts a text from a log to the length that events and messages quote. */
export function shortened(text: string): string {
  return text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS)}...` : text;
}

/**
 * Finds the first panic near the end of a log. Later ones usually follow from it.
 * @param afterLine the lines up to this one are left out
 * @returns the panic if there is one, and the length of the log
 */
export function finalPanic(log: Iterable<string>, afterLine = 0): { readonly panic?: Panic; readonly lines: number } {
  const last: string[] = [];
  let lines = 0;
  for (const line of log) {
    if (++lines > afterLine) last.push(line);
    if (last.length > LAST_LINES) last.shift();
  }
  const plain = last.map(plainLine);
  for (const [i, line] of plain.entries()) {
    const panic = panicIn(line, plain[i + 1]);
    if (panic) return { lines, panic };
  }
  return { lines };
}

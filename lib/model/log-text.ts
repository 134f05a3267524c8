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

/** A panic further from the end than this didn't end the node. It leaves room for a backtrace. */
const LAST_LINES = 200;
const MOST_CHARACTERS = 300;

/** Real nodes log a panic as an event with these fields. One that isn't a string has no payload. */
const PAYLOAD = /\bpanic[_.]payload="((?:[^"\\]|\\.)*)"/;
const LOCATION = /\bpanic[_.]location="([^"]*)"/;
/** Rust's own report, which has its message on the next line. */
const REPORT = /^thread '.*' (?:\(\d+\) )?panicked at (\S+):$/;

interface Panic {
  /** The place in the node's sources; absent if the log doesn't name it. */
  readonly location?: string;
  readonly message: string;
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
    const reported = REPORT.exec(line)?.[1];
    const location = reported ?? LOCATION.exec(line)?.[1];
    const message = reported === undefined ? PAYLOAD.exec(line)?.[1]?.replace(/\\(["\\])/g, "$1") : plain[i + 1];
    if (location === undefined && message === undefined) continue;
    const text = message || "no message";
    const shown = text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS)}...` : text;
    return { lines, panic: { ...(location !== undefined && { location }), message: shown } };
  }
  return { lines };
}

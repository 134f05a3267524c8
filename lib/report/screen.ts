import { styleText } from "node:util";
import type { Clock } from "../core/clock.ts";
import { wrapped } from "../plan/shown.ts";
import { printable } from "./printable.ts";

/** Destination of a reporter's output. */
export interface Screen {
  write(text: string): void;
  /** Returns the current width in characters. */
  columns(): number;
  /** True if output should be coloured. */
  readonly color: boolean;
  /** Present if other code can write to the same terminal. `makeRoom` is called before each such write. */
  share?(makeRoom: () => void): PanelWriter;
}

/** Writes a panel that is redrawn in place. */
export interface PanelWriter {
  write(text: string): void;
  release(): void;
}

/** Lets a panel erase itself before anything else is printed. Otherwise its next redraw would erase that text instead. */
export function panelWriter(screen: Screen, erase: () => void): PanelWriter {
  return screen.share?.(erase) ?? { write: (text) => screen.write(text), release: () => undefined };
}

type Variables = Readonly<Record<string, string | undefined>>;

/** Returns true if the terminal can neither move its cursor nor show colours. */
export function isDumb(env: Variables): boolean {
  return env["TERM"] === "dumb";
}

/**
 * Returns true if text is to be coloured. NO_COLOR (no-color.org) turns colours off. Otherwise FORCE_COLOR decides, where
 * `0` and `false` mean no, as in Node. Without either, terminals that support colours get them.
 */
export function wantsColor(env: Variables, isTerminal: boolean): boolean {
  const { NO_COLOR: never = "", FORCE_COLOR: forced = "" } = env;
  if (never !== "") return false;
  if (forced !== "") return forced !== "0" && forced !== "false";
  return isTerminal && !isDumb(env);
}

type Style = Parameters<typeof styleText>[0];

/** Colours text, unless colours are disabled. */
export type Paint = (style: Style, text: string) => string;

export function paintFor(screen: Pick<Screen, "color">): Paint {
  return screen.color ? (style, text) => styleText(style, text, { validateStream: false }) : (_, text) => text;
}

/** Code points from this one upwards may be two columns wide: Chinese, Japanese, Korean and emoji. */
const FIRST_WIDE = 0x1100;

function columnsOf(character: string): number {
  const code = character.codePointAt(0) ?? 0;
  return code < FIRST_WIDE || character === "…" ? 1 : 2;
}

/** Returns how many columns a plain line may fill. */
export function widthOf(line: string): number {
  let width = 0;
  for (const character of line) width += columnsOf(character);
  return width;
}

/** Cuts a plain line to at most `columns` columns. An ellipsis marks the cut. */
export function fit(line: string, columns: number): string {
  let width = 0;
  let end = 0;
  let kept = 0;
  for (const character of line) {
    width += columnsOf(character);
    if (width > columns) return `${line.slice(0, kept)}…`;
    end += character.length;
    if (width < columns) kept = end;
  }
  return line;
}

/** Wraps text at spaces to at most `columns` characters, and indents each line. */
export function wrap(text: string, columns: number, indent: string): string {
  const lines = wrapped(text, Math.max(20, columns - indent.length));
  return lines.map((line) => indent + line).join("\n");
}

/** Renders rows as lines with aligned columns. Each line ends with a newline. */
export function tableText(written: readonly (readonly string[])[]): string {
  const rows = written.map((row) => row.map((cell) => printable(cell)));
  const columns = Math.max(0, ...rows.map((row) => row.length));
  const widths = Array.from({ length: columns }, (_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)));
  const lines = rows.map((row) => row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join("  "));
  return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

/** Calls `act` every `intervalMs` until the returned function is called. */
export function every(clock: Clock, intervalMs: number, act: () => void): () => void {
  const stop = new AbortController();
  const loop = async () => {
    for (;;) {
      await clock.sleep(intervalMs, stop.signal);
      act();
    }
  };
  loop().catch((thrown: unknown) => {
    // Stopping the ticker makes the sleep reject. Any other error comes from `act`.
    if (!stop.signal.aborted) throw thrown;
  });
  return () => stop.abort();
}

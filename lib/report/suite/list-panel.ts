import type { Clock } from "../../core/clock.ts";
import { printable } from "../printable.ts";
import { every, fit, paintFor, panelWriter, type Screen } from "../screen.ts";

/** Shows the tests that are running, below the lines of those that have ended. */
export interface ListPanel {
  /** Prints permanent lines above the panel. */
  print(lines: readonly string[]): void;
  /** Shows nothing until the returned function is called. */
  hold(): () => void;
  close(): void;
}

/** What is under way: a line for each running test, and the counts so far. */
export interface ListStatus {
  readonly running: readonly string[];
  /** A search's findings so far. */
  readonly found?: readonly string[];
  readonly counts: string;
}

const REDRAW_MS = 250;
const MOST_RUNNING = 10;
const MOST_FOUND = 5;

/** Redraws its lines in place. */
export function livePanel(screen: Screen, clock: Clock, status: () => ListStatus): ListPanel {
  const paint = paintFor(screen);
  let drawn = 0;
  let isHeld = false;
  const replace = (staying: readonly string[], panel: readonly string[]) => {
    const up = drawn > 0 ? `\r\u001b[${drawn}A` : "";
    writer.write(`${up}${[...staying, ...panel].map((line) => `\u001b[2K${line}\n`).join("")}\u001b[0J`);
    drawn = panel.length;
  };
  const erase = () => {
    if (drawn > 0) replace([], []);
  };
  const writer = panelWriter(screen, erase);
  const panel = () => {
    const { running, found = [], counts } = status();
    const cut = (line: string) => fit(printable(line), screen.columns() - 1);
    const rows = running.slice(0, MOST_RUNNING).map((text) => paint("cyan", cut(`  running  ${text}`)));
    const findings = found.slice(-MOST_FOUND).map((text) => paint("red", cut(`  found    ${text}`)));
    return isHeld ? [] : [...findings, ...rows, paint("dim", cut(`  ${counts}`))];
  };
  const stop = every(clock, REDRAW_MS, () => isHeld || replace([], panel()));
  return {
    print(lines) {
      // Erase the panel first, or a printed line that wraps would show leftovers of the panel in its second row.
      erase();
      replace(lines, panel());
    },
    hold() {
      isHeld = true;
      replace([], []);
      return () => {
        isHeld = false;
      };
    },
    close() {
      stop();
      isHeld = true;
      erase();
      writer.release();
    },
  };
}

const FIRST_SILENCE_MS = 30_000;
/** CI services end a job that is silent for ten minutes. */
const LONGEST_SILENCE_MS = 300_000;

/**
 * Prints a status line after a long time without output. The interval doubles each time, so that these lines don't bury
 * the results.
 */
export function loggedPanel(screen: Screen, clock: Clock, status: () => ListStatus): ListPanel {
  let silenceMs = FIRST_SILENCE_MS;
  let lastAt = clock.now();
  let isHeld = false;
  const print = (lines: readonly string[]) => {
    lastAt = clock.now();
    screen.write(lines.map((line) => `${line}\n`).join(""));
  };
  const close = every(clock, 1_000, () => {
    if (isHeld || clock.now() - lastAt < silenceMs) return;
    silenceMs = Math.min(2 * silenceMs, LONGEST_SILENCE_MS);
    const { running, counts } = status();
    print([printable(`  running  ${[...running.slice(0, MOST_RUNNING), counts].join("; ")}`)]);
  });
  const hold = () => {
    isHeld = true;
    return () => {
      isHeld = false;
    };
  };
  return { print, hold, close };
}

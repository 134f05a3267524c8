import { stripVTControlCharacters } from "node:util";
import type { Clock } from "../core/clock.ts";
import { formatDuration } from "../core/duration.ts";
import type { TaskEvent } from "../model/task.ts";
import { printable, printableJson, printableOutput } from "./printable.ts";
import { every, fit, paintFor, type Screen } from "./screen.ts";

export interface TaskProgress {
  event(event: TaskEvent): void;
  /** Stops, and clears the progress line. */
  close(): void;
}

const REDRAW_MS = 250;
/** Interval between status lines when the output isn't a terminal. */
const STATUS_EVERY_MS = 10_000;
const ERASE_LINE = "\r\u001b[2K";
const MIB = 2 ** 20;

/** Shows progress on a terminal: a status line that is redrawn while a task runs, below the permanent lines. */
export function taskProgressOnTerminal(screen: Screen, clock: Clock, verbose: boolean): TaskProgress {
  const status = statusLine(clock);
  const paint = paintFor(screen);
  const draw = () => {
    const text = status.text();
    screen.write(text === null ? "" : `${ERASE_LINE}${fit(text, screen.columns() - 1)}`);
  };
  const stop = every(clock, REDRAW_MS, draw);
  return {
    event(event) {
      status.event(event);
      const line = lineOf(event, verbose);
      if (line === null) return;
      const style = event.type !== "ended" ? "reset" : event.outcome === "failed" ? "red" : "green";
      screen.write(`${ERASE_LINE}${paint(style, line)}\n`);
      draw();
    },
    close() {
      stop();
      screen.write(ERASE_LINE);
    },
  };
}

/** Shows progress in pipes and logs: one line for each event, and a status line every 10 s. */
export function taskProgressInLines(screen: Pick<Screen, "write">, clock: Clock, verbose: boolean): TaskProgress {
  const status = statusLine(clock);
  const stop = every(clock, STATUS_EVERY_MS, () => {
    const text = status.text();
    if (text !== null) screen.write(`${text}\n`);
  });
  return {
    event(event) {
      status.event(event);
      const line = lineOf(event, verbose);
      if (line !== null) screen.write(`${line}\n`);
    },
    close: stop,
  };
}

/** Writes each event as one line of JSON, for programs. Progress events appear at most once a second. */
export function taskProgressAsJson(screen: Pick<Screen, "write">, clock: Clock): TaskProgress {
  let nextAt = 0;
  return {
    event(event) {
      if (event.type === "progress") {
        if (clock.now() < nextAt) return;
        nextAt = clock.now() + 1_000;
      }
      screen.write(`${printableJson(event)}\n`);
    },
    close: () => undefined,
  };
}

/** Tracks the running task for the status line, whose text is null between tasks. */
function statusLine(clock: Clock) {
  let running: { readonly task: string; readonly startedAt: number } | null = null;
  let doing = "";
  return {
    event(event: TaskEvent): void {
      if (event.type === "started") {
        running = { task: event.task, startedAt: clock.now() };
        doing = "";
      }
      if (event.type === "progress") doing = `${event.text}${share(event.done, event.total)}`;
      if (event.type === "output") doing = event.text;
      if (event.type === "ended") running = null;
    },
    text(): string | null {
      if (!running) return null;
      const seconds = Math.floor((clock.now() - running.startedAt) / 1_000);
      // Only the line that is shown is escaped, because a command may print millions.
      const shown = printable(stripVTControlCharacters(doing));
      return `${running.task} (${seconds}s)${shown === "" ? "" : `: ${shown}`}`;
    },
  };
}

/** Describes how many bytes or entries are done. */
function share(done: number | null, total: number | null): string {
  if (done === null || done === 0) return "";
  if (total === null) return done > MIB ? ` ${(done / MIB).toFixed(1)} MiB` : ` ${done}`;
  const percent = total === 0 ? 100 : Math.floor((100 * done) / total);
  return total > MIB ? ` ${(done / MIB).toFixed(1)} of ${(total / MIB).toFixed(1)} MiB, ${percent} %` : ` ${percent} %`;
}

function lineOf(event: TaskEvent, verbose: boolean): string | null {
  switch (event.type) {
    case "note":
      return printable(`${event.task}: ${event.text}`);
    case "output":
      return verbose ? `${event.task}: ${printableOutput(event.text)}` : null;
    case "ended": {
      const took = event.outcome === "skipped" ? "" : ` after ${formatDuration(Math.ceil(event.ms / 100) * 100)}`;
      // Omit the reason of a failed task, because the error that is printed next gives it.
      const why = event.outcome === "failed" ? "" : `: ${printable(event.why)}`;
      const outputs = event.outcome === "done" || event.outcome === "skipped" ? Object.values(event.outputs) : [];
      const headline = `${event.task} ${event.outcome}${took}${why}`;
      return [headline, ...outputs.map((path) => `  ${printable(path)}`)].join("\n");
    }
    default:
      return null;
  }
}

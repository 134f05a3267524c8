import { type ConsolaInstance, createConsola } from "consola/core";
import { optionError } from "../core/refusals.ts";
import type { PresentRuns } from "../deployers/present-runs.ts";
import type { Arguments } from "./arguments.ts";
import { forOutput } from "./own-secrets.ts";

/** consola's levels: warnings, also notices, and also details. */
const LEVELS = { quiet: 1, usual: 3, verbose: 4 };
let level = LEVELS.usual;

/** Returns a logger for details (`debug`), notices (`info`) and warnings (`warn`), which writes each as one line. */
export function notesTo(output: { write(text: string): unknown }): ConsolaInstance {
  return createConsola({
    level,
    // Don't suppress repeated lines, because equal lines may be about different runs.
    throttle: 0,
    reporters: [{ log: ({ type, args }) => output.write(`${type === "warn" ? "warning: " : ""}${args.join(" ")}\n`) }],
  });
}

/** Prints on standard error and without secrets, because standard output may be piped to another program. */
export const notes = notesTo({ write: (text) => process.stderr.write(forOutput(text)) });

/** Sets the level of all loggers for `--quiet` or `--verbose`, until the result is disposed of. */
export function useLevel(args: Arguments): Disposable {
  if (args.has("quiet") && args.has("verbose"))
    throw optionError("--quiet and --verbose can't be used together", "Leave out one of the two.");
  const set = (to: number) => {
    level = to;
    notes.level = to;
  };
  set(args.has("quiet") ? LEVELS.quiet : LEVELS.verbose);
  return { [Symbol.dispose]: () => set(LEVELS.usual) };
}

export function isVerbose(): boolean {
  return level === LEVELS.verbose;
}

export function isQuiet(): boolean {
  return level === LEVELS.quiet;
}

/** Prints a warning if Docker or Kubernetes couldn't be queried for runs. */
export function warnOfUnreachable({ unreachable, noCluster }: Pick<PresentRuns, "unreachable" | "noCluster">): void {
  if (unreachable) notes.warn(`can't list containers: ${unreachable.message}`);
  if (noCluster) notes.warn(`can't list pods: ${noCluster.message}`);
}

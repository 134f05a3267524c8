import { type ConsolaInstance, createConsola } from "consola/core";
import type { PresentRuns } from "../deployers/present-runs.ts";
import { forOutput } from "./own-secrets.ts";

/** Returns a logger for notices (`info`) and warnings (`warn`), which writes each as one line. */
export function notesTo(output: { write(text: string): unknown }): ConsolaInstance {
  return createConsola({
    level: 3,
    // Equal lines may be about different runs, so none is held back as a repeat.
    throttle: 0,
    reporters: [{ log: ({ type, args }) => output.write(`${type === "warn" ? "warning: " : ""}${args.join(" ")}\n`) }],
  });
}

/** Prints on standard error and without secrets, because standard output may be piped to another program. */
export const notes = notesTo({ write: (text) => process.stderr.write(forOutput(text)) });

/** Prints a warning if Docker or Kubernetes couldn't be queried for runs. */
export function warnOfUnreachable({ unreachable, noCluster }: Pick<PresentRuns, "unreachable" | "noCluster">): void {
  if (unreachable) notes.warn(`can't list containers: ${unreachable.message}`);
  if (noCluster) notes.warn(`can't list pods: ${noCluster.message}`);
}

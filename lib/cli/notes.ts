import { createConsola } from "consola/basic";
import type { PresentRuns } from "../host/processes/present-runs.ts";
import { forOutput } from "./own-secrets.ts";

/** Standard error, without secrets. */
const stderr = {
  write: (text: string) => process.stderr.write(forOutput(text)),
} as unknown as NodeJS.WriteStream;

/** Prints warnings and notices on standard error, because standard output may be piped to another program. */
export const notes = createConsola({
  level: 3,
  stdout: stderr,
  stderr,
  formatOptions: { date: false, compact: true },
});

/** Prints a warning if Docker or Kubernetes couldn't be queried for runs. */
export function warnOfUnreachable({ unreachable, noCluster }: Pick<PresentRuns, "unreachable" | "noCluster">): void {
  if (unreachable) notes.warn(`can't list containers: ${unreachable.message}`);
  if (noCluster) notes.warn(`can't list pods: ${noCluster.message}`);
}

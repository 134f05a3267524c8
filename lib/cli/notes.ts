import { createConsola } from "consola/basic";
import { withoutUrlPasswords } from "../core/redaction.ts";
import type { PresentRuns } from "../host/processes/present-runs.ts";
import { JOB_RUN_ID } from "../host/run-folder/run-id.ts";
import type { Plan } from "../model/plan.ts";
import { idleVariables } from "../plan/idle-variables.ts";
import type { World } from "./world.ts";

/** Standard error, with passwords removed from URLs. */
const stderr = {
  write: (text: string) => process.stderr.write(withoutUrlPasswords(text)),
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

/** Marks the child processes of `--jobs`. */
export const IS_CHILD = "NOMOS_RUN_CHILD";

/** Prints a warning for each variable that has no effect on these plans. */
export function warnOfIdleVariables(env: World["env"], plans: readonly Plan[]): void {
  // With --jobs and --in-cluster, the process that started this one has printed them.
  if (env[IS_CHILD] !== undefined || env[JOB_RUN_ID] !== undefined) return;
  for (const text of idleVariables(env, plans)) notes.warn(text);
}

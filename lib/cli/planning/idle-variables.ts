import type { Plan } from "../../model/plan.ts";
import { idleVariables } from "../../plan/idle-variables.ts";
import type { CliContext } from "../context.ts";

/** Marks the child processes of `--jobs`. */
export const IS_CHILD = "NOMOS_RUN_CHILD";

/** Prints a warning for each variable that has no effect on these plans. */
export async function warnOfIdleVariables(env: CliContext["env"], plans: readonly Plan[]): Promise<void> {
  const texts = idleVariables(env, plans);
  if (texts.length === 0) return;
  // Imported on demand: most commands print no warning, and these imports are slow to load.
  const [{ notes }, { JOB_RUN_ID }] = await Promise.all([
    import("../notes.ts"),
    import("../../host/run-folder/run-id.ts"),
  ]);
  // With --jobs and --in-cluster, the process that started this one has already printed the warnings.
  if (env[IS_CHILD] !== undefined || env[JOB_RUN_ID] !== undefined) return;
  for (const text of texts) notes.warn(text);
}

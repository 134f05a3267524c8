import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { CodedError } from "../core/errors.ts";
import type { Task } from "../model/task.ts";
import { loadTasks, TASKS_FILE, tasksFileBeside } from "../scenario/loader/loader.ts";
import { BUILT_IN_TASKS } from "./built-in.ts";

export interface KnownTask {
  readonly task: Task;
  /** Absolute path of the file; null for a built-in task. */
  readonly file: string | null;
}

/**
 * Returns every available task: the built-in ones, and those of the given file and of `nomos.tasks.ts` beside it.
 * Without a file, reads `nomos.tasks.ts` in `folder`.
 * @throws CodedError NR-HOST-SCENARIO-*, NR-PLAN-DUPLICATE
 */
export async function knownTasks(
  written: string | undefined,
  folder: string,
  loading: Omit<Parameters<typeof loadTasks>[0], "path">,
): Promise<ReadonlyMap<string, KnownTask>> {
  const known = new Map<string, KnownTask>([...BUILT_IN_TASKS].map(([name, task]) => [name, { task, file: null }]));
  for (const path of taskFiles(written, folder)) {
    const tasks = await loadTasks({ ...loading, path });
    for (const [name, task] of tasks) {
      const other = known.get(name);
      if (other) {
        const where = other.file === null ? "a built-in task has that name" : `${other.file} defines it too`;
        throw new CodedError("NR-PLAN-DUPLICATE", `task ${name} of ${path}: ${where}`, { hint: "Rename it." });
      }
      known.set(name, { task, file: path });
    }
  }
  return known;
}

function taskFiles(written: string | undefined, folder: string): readonly string[] {
  if (written === undefined) {
    const here = join(folder, TASKS_FILE);
    return existsSync(here) ? [here] : [];
  }
  const path = resolve(folder, written);
  if (!existsSync(path)) {
    throw new CodedError("NR-HOST-SCENARIO-FILE", `there is no file ${written}`, {
      hint: "--file names a scenario file, or a file that exports tasks.",
    });
  }
  const beside = tasksFileBeside(path);
  return beside === null ? [path] : [path, beside];
}

import { BUILT_IN_TASKS } from "../../lib/tasks/built-in.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/tasks.md` with its table of the built-in tasks. */
export function tasksPage() {
  const rows = [...BUILT_IN_TASKS].map(([name, { description }]) => [`\`${name}\``, description]);
  return pageWithTables("docs/tasks.md", { "built-in": () => table(["Task", "What it does"], rows) });
}

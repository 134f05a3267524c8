import type { TaskOption } from "../../lib/model/task.ts";
import { BUILT_IN_TASKS } from "../../lib/tasks/built-in.ts";
import { pageWithTables } from "./marked-tables.ts";

const SHOWN = [
  "setup-node",
  "test-copy",
  "setup-circuits",
  "build-bundle",
  "build-image",
  "load-image",
  "push-image",
  "k8s-rbac",
  "setup-observability",
  "write-dashboards",
];

/** Returns `docs/reference/tasks.md` with the options of the built-in tasks. */
export function tasksPage() {
  return pageWithTables(
    "docs/reference/tasks.md",
    Object.fromEntries(SHOWN.map((name) => [name, () => optionList(name)])),
  );
}

function optionList(name: string): string {
  return Object.entries(BUILT_IN_TASKS.get(name)?.options ?? {})
    .map(itemOf)
    .join("\n");
}

function itemOf([name, { summary, variable, default: value }]: readonly [string, TaskOption]): string {
  // This default depends on the machine, but the generated page must be the same everywhere.
  const usual = name === "platform" ? "this machine's platform" : value && code(value);
  return `- ${code(name)}${variable ? ` or ${code(variable)}` : ""}: ${summary}${usual ? ` (default: ${usual})` : ""}`;
}

function code(text: string): string {
  return `\`${text}\``;
}

import type { TaskOption } from "../../lib/model/task.ts";
import { BUILT_IN_TASKS } from "../../lib/tasks/built-in.ts";
import { pageWithTables, table } from "./marked-tables.ts";

const SHOWN = [
  "setup-node",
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
    Object.fromEntries(SHOWN.map((name) => [name, () => optionTable(name)])),
  );
}

function optionTable(name: string): string {
  const options = Object.entries(BUILT_IN_TASKS.get(name)?.options ?? {});
  const heads = ["Option", "Meaning", "Default", "Variable"];
  const columns = options.some(([, { variable }]) => variable !== undefined) ? 4 : 3;
  return table(
    heads.slice(0, columns),
    options.map((option) => row(option).slice(0, columns)),
  );
}

function row([name, option]: readonly [string, TaskOption]): readonly string[] {
  // Some summaries end with a default that isn't a value: "(its default)".
  const [, summary = "", described = ""] = /^(.*?)(?: \(([^)]*)\))?$/.exec(option.summary) ?? [];
  // This default depends on the machine, but the generated page must be the same everywhere.
  const usual =
    name === "platform" ? "this machine's" : option.default === undefined ? described : code(option.default);
  return [code(name), summary, usual, option.variable === undefined ? "" : code(option.variable)];
}

function code(text: string): string {
  return `\`${text}\``;
}

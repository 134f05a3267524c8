/** Prints the output of `task --list` and `task --dry-run`. */

import { type KnownTask } from "../tasks/known-tasks.ts";
import { stepsOf } from "../tasks/prepare.ts";
import { type TaskOutlook } from "../tasks/run-tasks.ts";
import { printable } from "./printable.ts";
import { type Screen, tableText } from "./screen.ts";

export function taskListJson(known: ReadonlyMap<string, KnownTask>) {
  return [...known.values()].map(({ task: { name, description, options, needs }, file }) => ({
    name,
    description,
    file,
    needs,
    options: Object.entries(options).map(([option, { summary, default: value, variable }]) => ({
      name: option,
      summary,
      default: value ?? null,
      variable: variable ?? null,
    })),
  }));
}

/**
 * Prints all tasks.
 * @param folder files in this folder are shown by their relative paths
 */
export function writeTaskList(known: ReadonlyMap<string, KnownTask>, folder: string, output: Screen): void {
  for (const { task, file } of known.values()) {
    const where = file === null ? "" : `  (${file.startsWith(`${folder}/`) ? file.slice(folder.length + 1) : file})`;
    output.write(`${printable(`${task.name}${task.description && `: ${task.description}`}${where}`)}\n`);
    if (task.needs.length > 0) output.write(`  needs ${printable(task.needs.join(", "))}\n`);
    const rows = Object.entries(task.options).map(([name, { summary, default: value, variable }]) => [
      `  ${name}`,
      `${summary}${value === undefined ? "" : ` (${value})`}${variable === undefined ? "" : `, or ${variable}`}`,
    ]);
    if (rows.length > 0) output.write(tableText(rows));
    output.write("\n");
  }
}

export function outlookJson({ prepared: { task, given, inputs, outputs, tools, hide }, runs, why }: TaskOutlook) {
  return hide({
    task: task.name,
    runs,
    why,
    options: given.options,
    inputs: inputs().files,
    outputs,
    tools,
    steps: stepsOf(task, given, hide),
  });
}

export function outlookText({ prepared: { task, given, inputs, outputs, hide }, runs, why }: TaskOutlook): string {
  const lines = [
    `${task.name} would ${runs ? "run" : "be skipped"}: ${why}`,
    ...(runs ? stepsOf(task, given, hide).map((step) => `  ${step}`) : []),
    ...inputs().files.map((path) => `  reads ${path}`),
    ...Object.values(outputs).map((path) => `  ${runs ? "makes" : "has made"} ${path}`),
  ];
  return `${printable(hide(lines)).join("\n")}\n`;
}

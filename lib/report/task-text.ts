/** Prints the output of `task`, `task NAME --help` and `task --dry-run`. */

import type { TaskOption } from "../model/task.ts";
import { isSecret } from "../plan/task.ts";
import { type KnownTask } from "../tasks/known-tasks.ts";
import { stepsOf } from "../tasks/prepare.ts";
import { type TaskOutlook } from "../tasks/run-tasks.ts";
import { printable } from "./printable.ts";
import { fit, type Screen, tableText } from "./screen.ts";

export function taskListJson(known: ReadonlyMap<string, KnownTask>) {
  return [...known.values()].map(({ task: { name, description, options, needs }, file }) => ({
    name,
    description,
    file,
    needs,
    options: Object.entries(options).map(([key, option]) => ({
      name: key,
      summary: option.summary,
      default: shownDefault(key, option) ?? null,
      variable: option.variable ?? null,
    })),
  }));
}

function shownDefault(name: string, option: TaskOption): string | undefined {
  return option.default && isSecret(name, option) ? "[secret]" : option.default;
}

/** Lists each task in one line, the user's own first. @param columns the width at which a line is cut */
export function taskListText(known: ReadonlyMap<string, KnownTask>, columns = Number.POSITIVE_INFINITY): string {
  const tasks = [...known.values()].toSorted((a, b) => Number(a.file === null) - Number(b.file === null));
  const lines = tableText(tasks.map(({ task }) => [`  ${task.name}`, task.description])).split("\n");
  const own = tasks.filter(({ file }) => file !== null).length;
  const text = [
    ...(own > 0 ? ["Your tasks:", ...lines.slice(0, own), ""] : []),
    "Built-in tasks:",
    ...lines.slice(own),
    "nomos-run task NAME --help shows the options of a task.",
  ];
  return text.map((line) => `${fit(line, columns)}\n`).join("");
}

/**
 * Prints what a task does, and its options.
 * @param folder files in this folder are shown by their relative paths
 */
export function writeTaskHelp({ task, file }: KnownTask, folder: string, output: Screen): void {
  const where = file === null ? "" : `  (${file.startsWith(`${folder}/`) ? file.slice(folder.length + 1) : file})`;
  output.write(`${printable(`${task.name}${task.description && `: ${task.description}`}${where}`)}\n`);
  if (task.needs.length > 0) output.write(`  needs ${printable(task.needs.join(", "))}\n`);
  const rows = Object.entries(task.options).map(([name, option]) => {
    const { summary, variable } = option;
    const value = shownDefault(name, option);
    return [`  ${name}`, `${summary}${value ? ` (${value})` : ""}${variable === undefined ? "" : `, or ${variable}`}`];
  });
  output.write(`\nUsage: nomos-run task ${printable(task.name)}${rows.length > 0 ? " [option=value ...]" : ""}\n`);
  if (rows.length > 0) output.write(`\nOptions:\n${tableText(rows)}`);
  output.write("\nnomos-run task --help shows the flags of all tasks, such as --dry-run and --force.\n");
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

import { once } from "node:events";
import { CodedError } from "../../core/errors.ts";
import { argumentError } from "../../core/refusals.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { cleanRun } from "../../host/processes/runs.ts";
import { commandError } from "../../host/programs/command-log.ts";
import type { Task } from "../../model/task.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { printableJson } from "../../report/printable.ts";
import {
  type TaskProgress,
  taskProgressAsJson,
  taskProgressInLines,
  taskProgressOnTerminal,
} from "../../report/task-progress.ts";
import { outlookJson, outlookText, taskListJson, writeTaskList } from "../../report/task-text.ts";
import { uncaughtError } from "../../runner/own-error-text.ts";
import { knownTasks } from "../../tasks/known-tasks.ts";
import { findTask, taskConfiguration } from "../../tasks/prepare.ts";
import { runTasks, taskOutlooks } from "../../tasks/run-tasks.ts";
import type { TaskRunner } from "../../tasks/task-context.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, QUIET_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";
import { EXIT, SIGNAL_EXIT } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notes } from "../notes.ts";
import { passSignalsToCommands } from "../pass-signals.ts";
import { SCENARIO_API } from "../scenario-api.ts";
import { cacheFolder } from "../setup/cache-folder.ts";
import { taskVariables } from "../setup/task-variables.ts";

/** Runs a task and the tasks that it needs. */
export const taskCommand: CommandDetail = {
  options: [
    { flags: "--list", summary: "List every task with its options", isOwn: true },
    { flags: "--dry-run", summary: "Show what the task would do and why, without doing it" },
    { flags: "--force", summary: "Run the task even if its results exist" },
    {
      flags: "--file <file>",
      summary: "Also load tasks from this scenario or module; nomos.tasks.ts is always read",
    },
    { flags: "--print-config", summary: "Print the task's settings and where each one comes from, as JSON" },
    { ...QUIET_OPTION, isShared: true },
    { flags: "--verbose", summary: "Show the full output of the task's commands" },
    { flags: "--json", summary: "Print one JSON object per line, or a single document with --list or --dry-run" },
  ],
  takesOthers: true,
  examples: [
    ["task --list", "list all tasks with their options and files"],
    ["task setup-circuits", "fetch circuits and KZG parameters unless they exist"],
    ["task setup-circuits version=v0.3.1 dir=circuits", "give options as name=value"],
    ["task build-bundle path=../nomos-node --dry-run", "show what it would do"],
    ["task build-image --bundle --base=debian:12", "give options as flags; a flag without a value means yes"],
    ["task fixtures --file chaos.scenario.ts", "run a task from the scenario file or from nomos.tasks.ts beside it"],
  ],
  async run(args, context) {
    const loading = { api: SCENARIO_API, cacheFolder: cacheFolder(context.env), clock: systemClock };
    const known = await knownTasks(args.value("file"), context.folder, loading);
    const [name, ...written] = args.positionals;
    const [other] = args.others;
    if (other && (args.has("list") || name === undefined)) throw other.unknown([]);
    if (args.has("list") && args.has("json")) return context.output.write(`${printableJson(taskListJson(known), 2)}\n`);
    if (args.has("list")) return writeTaskList(known, context.folder, context.output);
    if (name === undefined) {
      throw argumentError(
        "the name of the task is missing",
        "Usage: nomos-run task NAME [option=value ...]. nomos-run task --list shows all tasks.",
      );
    }
    const tasks = new Map([...known].map(([key, { task }]) => [key, task]));
    const task = findTask(name, tasks);
    const request = { task, options: withoutSecrets(task, readAssignments(written, optionsFromFlags(task, args))) };
    const place = { folder: context.folder, env: context.env, variables: taskVariables(readEnvironment(context.env)) };
    if (args.has("print-config")) {
      return context.output.write(`${printableJson(taskConfiguration({ ...request, asked: true }, place), 2)}\n`);
    }
    const json = args.has("json");
    const progress = progressFor(task, args, context);
    const interrupts = listenForInterrupts(context, (signal) => {
      if (!json) notes.warn(`${signal}: stopping the task; a second signal exits immediately`);
    });
    const stopPassing = passSignalsToCommands();
    const uncaught = new AbortController();
    const stopCatching = context.onUncaught((error) =>
      uncaught.abort(commandError(error, "a command") ?? uncaughtError(error)),
    );
    const runner: TaskRunner = {
      ...place,
      known: tasks,
      clock: systemClock,
      signal: AbortSignal.any([interrupts.first, uncaught.signal]),
      runId: `task-${name}-${process.pid}`,
      force: args.has("force"),
      report: (event) => progress?.event(event),
    };
    try {
      if (args.has("dry-run")) {
        const outlooks = await taskOutlooks([request], runner);
        const text = json ? `${printableJson(outlooks.map(outlookJson), 2)}\n` : outlooks.map(outlookText).join("");
        return context.output.write(text);
      }
      await Promise.race([runTasks([request], runner), cutShort(runner.runId, interrupts.second)]);
      return EXIT.passed;
    } catch (thrown) {
      if (interrupts.signal) return SIGNAL_EXIT[interrupts.signal];
      throw thrown;
    } finally {
      stopCatching();
      stopPassing();
      progress?.close();
      interrupts.release();
    }
  },
};

function progressFor({ prints }: Task, args: Arguments, { output, errors }: CliContext): TaskProgress | null {
  const verbose = args.has("verbose");
  if (args.has("dry-run")) return null;
  if (args.has("json")) return taskProgressAsJson(output, systemClock);
  if (prints)
    return { event: (event) => event.type === "note" && output.write(`${event.text}\n`), close: () => undefined };
  if (args.has("quiet")) return null;
  return errors.isTerminal
    ? taskProgressOnTerminal(errors, systemClock, verbose)
    : taskProgressInLines(output, systemClock, verbose);
}

/** On a second signal, kills the task's commands and throws. */
async function cutShort(runId: string, second: AbortSignal): Promise<never> {
  await once(second, "abort");
  await cleanRun({ runId, clock: systemClock, graceMs: 0 });
  throw second.reason;
}

/** Returns the task's options that were written as flags. */
function optionsFromFlags({ options }: Task, { others, has }: Arguments): readonly string[] {
  const shared = has("quiet") && Object.hasOwn(options, "quiet") ? ["quiet=yes"] : [];
  const own = others.map(({ name, value, unknown }) => {
    if (!Object.hasOwn(options, name)) throw unknown(Object.keys(options));
    return `${name}=${value}`;
  });
  return [...shared, ...own];
}

function readAssignments(written: readonly string[], flags: readonly string[]): Record<string, string> {
  const options: Record<string, string> = {};
  for (const each of [...written, ...flags]) {
    const equals = each.indexOf("=");
    if (equals < 1) {
      throw argumentError(
        `${JSON.stringify(each)} is not an option of a task`,
        flags.length === 0 ? "Write name=value, such as version=v0.3.1." : "Write a flag's value as --name=value.",
      );
    }
    const name = each.slice(0, equals);
    if (Object.hasOwn(options, name)) throw argumentError(`${name} is given twice`, "Give it once.");
    options[name] = each.slice(equals + 1);
  }
  return options;
}

/** @throws CodedError NR-TASK-OPTION for a secret: every user of the machine can read command lines */
function withoutSecrets(task: Task, options: Record<string, string>): Record<string, string> {
  const secret = Object.keys(options).find((name) => task.options[name]?.secret === true);
  if (secret === undefined) return options;
  const { variable } = task.options[secret] ?? {};
  const message = `the option ${secret} of task ${task.name} is secret, but other users can read command lines`;
  const hint = variable === undefined ? "Declare a variable for the option and set it." : `Set ${variable} instead.`;
  throw new CodedError("NR-TASK-OPTION", message, { hint });
}

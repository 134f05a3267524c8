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
import { outlookJson, outlookText, taskListJson, taskListText, writeTaskHelp } from "../../report/task-text.ts";
import { uncaughtError } from "../../runner/own-error-text.ts";
import { TASKS_FILE } from "../../scenario/loader/loader.ts";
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
import { variablesOf } from "../planning/file-variables.ts";
import { guarded } from "../planning/load-plans.ts";
import { taskVariables } from "../setup/task-variables.ts";

/** Runs a task and the tasks that it needs. */
export const taskCommand: CommandDetail = {
  options: [
    { flags: "--list", summary: "List the tasks, as the command does without a name", isOwn: true },
    { flags: "--dry-run", summary: "Show what the task would do and why, without doing it" },
    { flags: "--force", summary: "Run the task even if its results exist" },
    {
      flags: "--file <file>",
      summary: "Also load tasks from this scenario or module; nomos.tasks.ts is always read",
    },
    { flags: "--print-config", summary: "Print the task's settings and where each one comes from, as JSON" },
    { ...QUIET_OPTION, isShared: true },
    { flags: "--verbose", summary: "Show the full output of the task's commands" },
    { flags: "--json", summary: "Print one JSON object per line, or a single document for the list or --dry-run" },
  ],
  takesOthers: true,
  explainsArgument: true,
  fromProject: () => [],
  examples: [
    ["task", "list all tasks, your own first"],
    ["task setup-node --help", "show the options of a task"],
    ["task setup-circuits", "fetch circuits and KZG parameters unless they exist"],
    ["task setup-circuits version=v0.3.1 dir=circuits", "give options as name=value"],
    ["task build-bundle path=../nomos-node --dry-run", "show what it would do"],
    ["task build-image --bundle --base=debian:12", "give options as flags; a flag without a value means yes"],
    ["task fixtures --file chaos.scenario.ts", "run a task from the scenario file or from nomos.tasks.ts beside it"],
  ],
  async run(args, context) {
    const known = await tasksOf(args.value("file"), context);
    const [name, ...written] = args.positionals;
    const [other] = args.others;
    if (args.has("list") || name === undefined) {
      if (other) throw other.unknown([]);
      // Refuse these flags without a task's name, so that a script which passes an empty variable doesn't seem to
      // succeed.
      const flag = args.has("list") ? undefined : ["dry-run", "force", "print-config"].find(args.has);
      if (flag) throw argumentError(`--${flag} needs the name of a task`, "nomos-run task lists all tasks.");
      const { output } = context;
      if (args.has("json")) return output.write(`${printableJson(taskListJson(known), 2)}\n`);
      return output.write(taskListText(known, output.isTerminal ? output.columns() : undefined));
    }
    const tasks = new Map([...known].map(([key, { task }]) => [key, task]));
    const task = findTask(name, tasks);
    if (args.has("help"))
      return writeTaskHelp({ task, file: known.get(name)?.file ?? null }, context.folder, context.output);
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

/**
 * Loads the tasks. Task files may change settings in the environment, because this command reads the settings only
 * after loading.
 */
async function tasksOf(file: string | undefined, context: CliContext) {
  const load = () => guarded(file ?? TASKS_FILE, context, (loading) => knownTasks(file, context.folder, loading));
  return (await variablesOf(context).load(load, undefined)).loaded;
}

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

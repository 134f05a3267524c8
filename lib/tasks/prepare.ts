import { realpathSync } from "node:fs";
import { isAbsolute, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { CodedError, errorText, systemCode } from "../core/errors.ts";
import { textRedactor } from "../core/redaction.ts";
import { attempt } from "../host/files/attempt.ts";
import { findTool } from "../host/programs/find-tool.ts";
import type { Task, TaskGiven, TaskInputs } from "../model/task.ts";
import { ENVIRONMENT } from "../plan/environment.ts";
import { didYouMean } from "../plan/nearest.ts";
import { isSecret, meaningOf, validationError } from "../plan/task.ts";
import { codeDigest } from "./task-code.ts";

/** The folder and environment of tasks. */
export interface TaskPlace {
  /** Absolute folder to which relative paths refer. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Values of environment variables that options refer to, by the option's variable. `from` is the name of the variable
   * that was actually set.
   */
  readonly variables: Readonly<Record<string, { readonly value: string; readonly from: string }>>;
}

/** A task with everything that is known before it runs. */
export interface PreparedTask {
  readonly task: Task;
  readonly asked: boolean;
  readonly given: TaskGiven;
  /**
   * Lists the inputs with absolute paths. A pattern may match different files on each call, for example once an earlier
   * task has run.
   */
  inputs(): TaskInputs;
  /** A digest that changes whenever the task's code does. */
  readonly code: string;
  /** Absolute paths by name. */
  readonly outputs: Readonly<Record<string, string>>;
  readonly tools: readonly string[];
  /** The name of a dependency that has neither inputs nor outputs, so that its result can't be tracked. */
  readonly untrackedNeed?: string | undefined;
  /** Removes the task's secrets, and passwords in URLs, from anything that is shown or recorded. */
  hide<T>(value: T): T;
}

/**
 * Prepares a task and reads its options: from the command line, else from the variable, else the default.
 * @throws CodedError NR-TASK-OPTION, and any error of the task's own checks
 */
export function prepareTask({ task, options, asked }: TaskRequest, place: TaskPlace): PreparedTask {
  const given: TaskGiven = { folder: place.folder, options: readOptions(task, options, place) };
  const hide = textRedactor(secretsOf(task, given));
  const { outputs, tools } = callDefinition(task, hide, () => ({
    outputs: task.outputs(given),
    tools: task.tools(given),
  }));
  const absolute = (path: string) => resolve(place.folder, fromHome(path, place.env));
  return {
    task,
    asked,
    given,
    inputs() {
      const { files, values } = callDefinition(task, hide, () => task.inputs(given));
      return { files: files.map((file) => absolute(behindLinks(file, place.folder))), values };
    },
    code: codeDigest(task, place.env),
    outputs: Object.fromEntries(Object.entries(outputs).map(([name, path]) => [name, absolute(path)])),
    tools,
    hide,
  };
}

/** Returns the values of a task's secret options. */
export function secretsOf({ options }: Task, given: TaskGiven): readonly string[] {
  return Object.entries(options).flatMap(([name, option]) => {
    const value = given.options[name];
    return value === undefined || value === "" || !isSecret(name, option) ? [] : [value];
  });
}

/**
 * Returns a task's configuration for `--print-config`: its options and their sources, inputs, outputs, tools and steps.
 * @throws CodedError as {@link prepareTask}
 */
export function taskConfiguration(request: TaskRequest, place: TaskPlace) {
  const { task, given, inputs, outputs, tools, hide } = prepareTask(request, place);
  const options = Object.fromEntries(
    Object.keys(task.options).map((name) => [name, optionValue(task, name, request.options, place)]),
  );
  return hide({ task: task.name, options, inputs: inputs().files, outputs, tools, steps: stepsOf(task, given, hide) });
}

/** Returns a task's steps, one line each. @throws CodedError as {@link prepareTask} */
export function stepsOf(task: Task, given: TaskGiven, hide: PreparedTask["hide"]): readonly string[] {
  return callDefinition(task, hide, () => hide(task.steps(given)));
}

/**
 * Calls a user-supplied function from the task's definition, and turns its exceptions into coded errors.
 * @throws CodedError NR-TASK-FAILED, or the task's own error
 */
function callDefinition<T>(task: Task, hide: PreparedTask["hide"], call: () => T): T {
  try {
    return call();
  } catch (thrown) {
    if (thrown instanceof CodedError) throw hiddenError(thrown, hide);
    const message = `the inputs, outputs or steps of task ${task.name} can't be determined: ${errorText(thrown)}`;
    const hint = "The task's definition has a bug; --debug shows where.";
    throw hiddenError(new CodedError("NR-TASK-FAILED", message, { hint, cause: thrown }), hide);
  }
}

/** Resolves a path up to its last `..` as the system does, which first follows links. */
function behindLinks(path: string, folder: string): string {
  const [, start, rest = ""] = /^(.*[^./]\/(?:.*\/)?\.\.)(\/.*|$)/s.exec(path) ?? [];
  const real = start && attempt(() => realpathSync.native(isAbsolute(start) ? start : `${folder}/${start}`));
  return real ? real + rest : path;
}

/** Expands `~/` like a shell. */
function fromHome(path: string, env: TaskPlace["env"]): string {
  const { HOME: home = "" } = env;
  return path.startsWith("~/") && home !== "" ? join(home, path.slice(2)) : path;
}

/** Checks that the task's tools are installed. @throws CodedError NR-TASK-TOOL for a program that isn't on the PATH */
export function checkTools({ task, tools }: PreparedTask, { env }: TaskPlace): void {
  const missing = tools.filter((tool) => findTool(tool, env) === null);
  if (missing.length === 0) return;
  throw new CodedError("NR-TASK-TOOL", `task ${task.name} needs ${missing.join(" and ")}, not found on the PATH`, {
    hint: "Install it, or add its folder to the PATH. nomos-run doctor shows how to install what built-in tasks need.",
  });
}

function readOptions(
  task: Task,
  given: Readonly<Record<string, string>>,
  place: TaskPlace,
): Record<string, string | undefined> {
  const { options: known } = task;
  const names = Object.keys(known);
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  if (unknown !== undefined) {
    const hint =
      names.length === 0 ? "It takes no options." : `${didYouMean(unknown, names)}Options: ${names.join(", ")}.`;
    throw new CodedError("NR-TASK-OPTION", `task ${task.name} has no option ${unknown}`, { hint });
  }
  const read = Object.entries(known).map(([name, option]) => {
    const { value, from } = optionValue(task, name, given, place);
    const secret = isSecret(name, option);
    const wrong = value === null ? undefined : validationError(option, value);
    if (wrong !== undefined) {
      const shown = secret ? "with this secret value" : JSON.stringify(value);
      throw new CodedError("NR-TASK-OPTION", `task ${task.name} can't use ${name} ${shown}: it ${wrong}`, {
        at: !secret && (from === "command line" || from === "default") ? `${name}=${value}` : (from ?? name),
        hint: `${name} is: ${option.summary}.`,
      });
    }
    return [name, value ?? undefined] as const;
  });
  return Object.fromEntries(read);
}

/** Returns an option's value and its source: `command line`, a variable's name or `default`. Both are null if unset. */
function optionValue(
  task: Task,
  name: string,
  given: Readonly<Record<string, string>>,
  { variables, env }: TaskPlace,
): { readonly value: string | null; readonly from: string | null } {
  const { variable, default: defaultValue, secret = false } = task.options[name] ?? {};
  const written = given[name];
  // Treat an empty secret as missing: the scenario probably passed a variable that isn't set.
  const isGiven = written !== undefined && !(secret && written === "");
  const meant = !isGiven ? null : meaningOf(task, name, written);
  if (meant !== null) return { value: meant, from: "command line" };
  if (variable !== undefined) {
    const set = variables[variable] ?? ownVariable(variable, env);
    if (set !== undefined) return set;
  }
  if (defaultValue !== undefined) return { value: defaultValue, from: "default" };
  if (!secret && written === undefined) return { value: null, from: null };
  throw new CodedError("NR-TASK-OPTION", `task ${task.name} needs a value for the secret option ${name}`, {
    hint: variable === undefined ? "The scenario must pass it to setup(...)." : `Set ${variable}.`,
  });
}

/** Reads an environment variable declared by a custom task. nomos-run's own variables are read elsewhere. */
function ownVariable(name: string, env: TaskPlace["env"]): { value: string; from: string } | undefined {
  const value = env[name] ?? "";
  return value === "" || ENVIRONMENT.some((known) => known.name === name) ? undefined : { value, from: name };
}

/** A task to run, with its options. */
export interface AskedTask {
  readonly task: Task;
  readonly options: Readonly<Record<string, string>>;
}

interface TaskRequest extends AskedTask {
  /** True if the task was requested directly; false if it is only a dependency. */
  readonly asked: boolean;
}

/**
 * Returns the requested tasks and their dependencies, with each task after its dependencies. A dependency that was also
 * requested runs with the requested options. Any other gets those options of its dependent that it has too.
 * @throws CodedError NR-TASK-UNKNOWN, NR-TASK-CYCLE
 */
export function inOrder(asked: readonly AskedTask[], known: ReadonlyMap<string, Task>): readonly TaskRequest[] {
  const ordered: TaskRequest[] = [];
  const place = (request: TaskRequest, path: readonly string[]) => {
    const { name, needs } = request.task;
    if (path.includes(name)) {
      throw new CodedError("NR-TASK-CYCLE", `task ${[...path, name].join(" needs ")}`, {
        hint: "Remove one of these dependencies.",
      });
    }
    if (ordered.includes(request)) return;
    for (const need of needs) {
      const wanted = requests.filter(({ task }) => task.name === need);
      const task = findTask(need, known, `task ${name} needs ${need}`);
      for (const each of wanted) place(each, [...path, name]);
      if (wanted.length > 0) continue;
      const options = passedOn(request, task);
      const earlier = ordered.find((one) => one.task === task);
      if (!earlier) place({ task, options, asked: false }, [...path, name]);
      else if (!isDeepStrictEqual(earlier.options, options)) throw twoValues(task, name);
    }
    ordered.push(request);
  };
  const requests = asked.map((request) => ({ ...request, asked: true }));
  for (const request of requests) place(request, []);
  return ordered;
}

/** Returns the options that were given to a task and that a task which it needs has too. */
function passedOn({ task, options }: AskedTask, needed: Task): Record<string, string> {
  const shared = Object.entries(options).filter(([name]) => Object.hasOwn(needed.options, name));
  return Object.fromEntries(shared.map(([name, value]) => [name, meaningOf(task, name, value) ?? value]));
}

function twoValues({ name }: Task, dependent: string): CodedError {
  return new CodedError("NR-TASK-OPTION", `${dependent} and another task need ${name} with different options`, {
    hint: `Give both the same options, or name ${name} with its own options before them.`,
  });
}

/** Finds a task by name. @throws CodedError NR-TASK-UNKNOWN with the nearest name */
export function findTask(name: string, known: ReadonlyMap<string, Task>, why?: string): Task {
  const task = known.get(name);
  if (task) return task;
  const advice =
    didYouMean(name, [...known.keys()]) ||
    "A custom task must be exported, from nomos.tasks.ts or from the scenario file. ";
  throw new CodedError("NR-TASK-UNKNOWN", `${why === undefined ? "" : `${why}, but `}there is no task ${name}`, {
    hint: `${advice}nomos-run task --list shows all tasks.`,
  });
}

/** Removes secrets from an error's texts, stack and causes. Returns the error itself if it contains none. */
export function hiddenError(thrown: unknown, hide: <T>(value: T) => T): unknown {
  if (!(thrown instanceof Error)) return hide(thrown);
  const { name, message, stack = "" } = thrown;
  const { hint, at, excerpt, quoted } = thrown as Partial<CodedError>;
  const cause = thrown.cause === undefined ? undefined : hiddenError(thrown.cause, hide);
  const texts = { message, stack, facets: { hint, at, excerpt, quoted } };
  const shown = hide(texts);
  if (shown === texts && cause === thrown.cause) return thrown;
  const facets = Object.fromEntries(
    Object.entries({ ...shown.facets, cause }).filter(([, value]) => value !== undefined),
  );
  const error =
    thrown instanceof CodedError
      ? new CodedError(thrown.code, shown.message, facets)
      : Object.assign(new Error(shown.message, { cause }), { code: systemCode(thrown) });
  return Object.assign(error, { name, stack: shown.stack });
}

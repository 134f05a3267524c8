import * as v from "valibot";
import { DURATION_HINT, type Duration, parseDuration } from "../core/duration.ts";
import { CodedError, errorText } from "../core/errors.ts";
import { isSecretName, type Variables } from "../core/secret-variables.ts";
import type { NamedSecret } from "../core/written-secrets.ts";
import type { Task, TaskContext, TaskGiven, TaskInputs, TaskOption } from "../model/task.ts";
import { checkArguments, idleGenerator } from "./arguments.ts";
import { callSite, callStack } from "./call-site.ts";
import { didYouMean } from "./nearest.ts";
import { readName } from "./read.ts";
import { shown } from "./shown.ts";

const texts = v.array(v.pipe(v.string(), v.nonEmpty()));

/** The types of a task's parts, with descriptions for messages. Checked at run time, as authors may use JavaScript. */
const PARTS = {
  tools: [texts, "a list of programs"],
  tasks: [texts, "a list of task names"],
  inputs: [texts, "a list of paths"],
  steps: [texts, "a list of lines"],
  outputs: [v.record(v.string(), v.pipe(v.string(), v.nonEmpty())), "an object with a path for each name"],
  values: [v.record(v.string(), v.unknown()), "an object with a text for each name"],
  needs: [
    v.pipe(
      v.custom((value) => !Array.isArray(value)),
      v.strictObject({ tools: v.optional(v.unknown()), tasks: v.optional(v.unknown()) }),
    ),
    'an object with tools, tasks or both, such as { tasks: ["build"] }',
  ],
  options: [
    v.record(
      v.string(),
      v.strictObject({
        summary: v.string(),
        default: v.optional(v.string()),
        variable: v.optional(v.string()),
        secret: v.optional(v.boolean()),
        check: v.optional(v.function()),
      }),
    ),
    "an object with an option for each name. An option has a summary, and may have default, variable, secret and check",
  ],
} as const;

/**
 * Checks the type of a part of a task, as written or as returned by the author's function.
 * @throws CodedError NR-PLAN-VALUE
 */
function checkedPart<T>(task: string, part: keyof typeof PARTS, value: T, at: string | undefined): T {
  const [schema, form] = PARTS[part];
  const [issue] = v.safeParse(schema, value).issues ?? [];
  // The schema of a record also accepts a list, whose items would then be named by their positions.
  if (!issue && !(Array.isArray(value) && schema.type === "record")) return value;
  const path = issue && v.getDotPath(issue);
  const what = issue?.expected === "never" ? "unknown" : shown(path ? issue.input : value);
  const wrong = `${part}${path ? `.${path}` : ""} is ${what}`;
  throw new CodedError("NR-PLAN-VALUE", `task(${shown(task)}): ${wrong}`, { hint: `${part} must be ${form}.`, at });
}

/** Returns why a value is invalid, as text that completes "it ...". A check that throws also rejects the value. */
export function validationError(option: TaskOption, value: string): string | undefined {
  try {
    return option.check?.(value);
  } catch (thrown) {
    return `can't be checked: ${errorText(thrown)}`;
  }
}

/** A value, or a function that derives it from the task's options. */
type Given<T, Option extends string = string> = T | ((given: TaskGiven<Option>) => T);

/** The definition that is passed to `task()`. */
export interface TaskDefinition<Option extends string = string, Output extends string = string> {
  /** A one-line description, which `nomos-run task` lists. */
  readonly description?: string;
  /** Options that users set with `name=value`. */
  readonly options?: Readonly<Record<Option, TaskOption>>;
  /**
   * The programs that must be on the PATH, and the tasks that must run first. The outputs of the required tasks count
   * as inputs of this task.
   */
  readonly needs?: { readonly tools?: Given<readonly string[], Option>; readonly tasks?: readonly string[] };
  /** Files and folders whose content affects the result, relative to the working directory. */
  readonly inputs?: Given<readonly string[], Option>;
  /** Other values that affect the result, such as versions. Options are included automatically. */
  readonly values?: Given<Readonly<Record<string, string>>, Option>;
  /**
   * The paths of the files and folders that the task creates, by name and relative to the working directory. A task
   * without outputs runs every time.
   */
  readonly outputs?: Given<Readonly<Record<Output, string>>, Option>;
  /** The steps that `--dry-run` shows, one line each. */
  readonly steps?: Given<readonly string[], Option>;
  /** Time limit; `"30m"` by default. */
  readonly timeout?: Duration;
  /**
   * Creates each output at its path in `ctx.out`. The task runs again when the file that defines it changes, or one
   * that this file imports.
   * @example run: async ({ $, out }) => void (await $`openssl rand -out ${out.key} 32`)
   */
  run(context: TaskContext<Option, Output>): Promise<void>;
  /**
   * A version tag that is used instead of the task's code to detect changes. Change it when the same inputs should
   * give a new result.
   */
  readonly recipe?: string;
}

/** A global symbol, so that tasks from another copy of this module are recognised. */
const TASK = Symbol.for("nomos-run.task");
const KEYS = "description options needs inputs values outputs steps timeout run recipe".split(" ");

/**
 * Defines a task for `nomos-run task NAME` and for `.setup(...)` in a scenario.
 * @param name 1 to 63 letters, digits, dashes and underscores
 * @throws CodedError NR-PLAN-NAME, NR-PLAN-VALUE, NR-PLAN-OPTION with the line of the call
 * @example export const greet = task("greet", { run: async ({ note }) => note("hello") });
 */
export function task<const Option extends string = never, const Output extends string = never>(
  name: string,
  definition: TaskDefinition<Option, Output>,
): Task {
  checkArguments("task", task, arguments);
  const at = callSite(task);
  const call = `task(${shown(name)})`;
  const read = readName(call, name);
  if ("refusal" in read) throw new CodedError(read.refusal.code, read.refusal.message, { hint: read.refusal.hint, at });
  if (typeof definition?.run !== "function" || typeof (definition.description ?? "") !== "string") {
    const hint = "A task needs run(ctx), and its description must be a text.";
    throw new CodedError("NR-PLAN-VALUE", `${call}: ${shown(definition)} doesn't define a task`, { hint, at });
  }
  const generator = idleGenerator("run", definition.run);
  if (generator) throw new CodedError("NR-PLAN-VALUE", `${call}: ${generator.message}`, { hint: generator.hint, at });
  const unknown = Object.keys(definition).find((key) => !KEYS.includes(key));
  if (unknown !== undefined) {
    const hint = `${didYouMean(unknown, KEYS)}Options: ${KEYS.join(", ")}.`;
    throw new CodedError("NR-PLAN-OPTION", `${call} has no option ${JSON.stringify(unknown)}`, { hint, at });
  }
  // Drop the generic types here, because only the author's own functions use the names of options and outputs.
  const written = definition as unknown as TaskDefinition;
  const { needs = {}, inputs = [], values = {}, outputs = {}, steps = [], timeout = "30m" } = written;
  const timeoutMs = parseDuration(timeout);
  if (timeoutMs === undefined) {
    const message = `${call} timeout: ${shown(timeout)} is not a duration`;
    throw new CodedError("NR-CORE-DURATION", message, { hint: DURATION_HINT, at });
  }
  const part = <T extends object>(of: Parameters<typeof checkedPart>[1], value: Given<T>) => {
    if (typeof value !== "function") checkedPart(name, of, value, at);
    return (given: TaskGiven): T =>
      typeof value === "function" ? checkedPart(name, of, (value as (given: TaskGiven) => T)(given), at) : value;
  };
  checkedPart(name, "needs", needs, at);
  const readInputs = part("inputs", inputs);
  const readValues = part("values", values);
  return Object.freeze({
    [TASK]: 1 as const,
    name,
    description: definition.description ?? "",
    options: checkedPart(name, "options", written.options ?? {}, at),
    handed: new Map<string, string>(),
    needs: checkedPart(name, "tasks", needs.tasks ?? [], at),
    recipe: definition.recipe ?? definition.run.toString(),
    definedIn: definition.recipe === undefined ? callStack(task).map(({ file }) => file) : [],
    timeoutMs,
    tools: part("tools", needs.tools ?? []),
    inputs: (given: TaskGiven): TaskInputs => ({ files: readInputs(given), values: readValues(given) }),
    outputs: part("outputs", outputs),
    steps: part("steps", steps),
    run: (context: TaskContext) => written.run(context),
  });
}

/** Returns true if `value` was made by {@link task}. */
export function isTask(value: unknown): value is Task {
  return typeof value === "object" && value !== null && (value as { [TASK]?: unknown })[TASK] === 1;
}

/** The placeholder in a plan for the value of a secret option. */
const SECRET_PLACEHOLDER = /^\[secret( \d+)?\]$/;

/** Returns true if an option is marked as secret or, without a mark, if its name or variable suggests a secret. */
export function isSecret(name: string, { secret, variable = "" }: TaskOption): boolean {
  if (secret !== undefined) return secret;
  return [name, variable].some(isSecretName);
}

/** Returns the values that the secret options of these tasks can have, so that all other outputs hide them too. */
export function taskSecrets(tasks: Iterable<Task>, env: Variables): readonly NamedSecret[] {
  return [...tasks].flatMap(({ options, handed }) =>
    Object.entries(options).flatMap(([name, option]) => {
      if (!isSecret(name, option)) return [];
      const given = [...handed].flatMap(([key, value]) => (key.startsWith(`${name} `) ? [value] : []));
      const values = [option.variable && env[option.variable], option.default, ...given];
      return values.flatMap((value) => (value ? [[option.variable ?? "TASK_SECRET", value] as const] : []));
    }),
  );
}

/** Returns a task's options for the plan. Secret values go only to the task; the plan gets placeholders. */
export function withoutSecrets(task: Task, options: Readonly<Record<string, string>>): Record<string, string> {
  const plain = Object.entries(options).map(([name, value]) => {
    const option = Object.hasOwn(task.options, name) ? task.options[name] : undefined;
    const open = !option || value === "" || SECRET_PLACEHOLDER.test(value) || !isSecret(name, option);
    return [name, open ? value : handOver(task, name, value)] as const;
  });
  return Object.fromEntries(plain);
}

function handOver({ handed }: Task, name: string, value: string): string {
  for (let n = 1; ; n++) {
    const word = n === 1 ? "[secret]" : `[secret ${n}]`;
    const before = handed.get(`${name} ${word}`);
    if (before !== undefined && before !== value) continue;
    handed.set(`${name} ${word}`, value);
    return word;
  }
}

/**
 * Returns the value of a planned option, with a placeholder replaced by its secret. Null if the scenario file didn't pass
 * the secret this time.
 */
export function meaningOf({ handed }: Task, name: string, value: string): string | null {
  return SECRET_PLACEHOLDER.test(value) ? (handed.get(`${name} ${value}`) ?? null) : value;
}

import { once } from "node:events";
import { accessSync, constants, existsSync, readdirSync, readFileSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError, must, systemCode } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { attempt } from "../../host/files/attempt.ts";
import { spelledPath } from "../../host/files/paths.ts";
import { LINE_BREAK } from "../../host/files/text-file.ts";
import { permissionError } from "../../host/runtime/permission.ts";
import type { Task } from "../../model/task.ts";
import { meant, nearestOrAll } from "../../plan/nearest.ts";
import { isTask } from "../../plan/task.ts";
import type { RefusedPlan } from "../../plan/written.ts";
import { isWrittenPlan, refusalOf, type WrittenPlan } from "../../plan/written.ts";
import { type FileKind, scenarioError } from "./errors.ts";
import { type ExportedPlans, type Exports, exportedPlans, isBuilder } from "./exported-plans.ts";
import { formatOf, refuseCapitals } from "./formats.ts";
import { type ScenarioModules, scenarioModules } from "./modules.ts";
import type { Opening } from "./opening.ts";
import { waitingPlace } from "./progress.ts";
import { PROJECT_FILE } from "./project/config.ts";
import { pointersFor } from "./project/pointer.ts";

/** Time limit for a scenario file's top-level code, including what it awaits. */
const LOAD_TIMEOUT_MS = 60_000;

const ENDING = ".scenario.ts";

export interface LoadOptions {
  /** `FILE`, or `FILE#NAME` to select a named export. */
  readonly written: string;
  /** The folder that a relative FILE is relative to. */
  readonly folder: string;
  /**
   * The project file that the user has named. Its Gherkin step definitions replace those of the nearest project file.
   */
  readonly namedProject?: string | undefined;
  /** The exports that the file gets when it imports `nomos-run`. */
  readonly api: Readonly<Record<string, unknown>>;
  /** Folder for compiled files; null for no cache. */
  readonly cacheFolder: string | null;
  /**
   * The clock for the loading timeout. If its timers don't keep the process alive, a file that awaits a promise which
   * can never settle is rejected at once.
   */
  readonly clock: Clock;
}

export interface LoadedScenario {
  /** Absolute path of the file. */
  readonly path: string;
  /** Name of the chosen export. */
  readonly name: string;
  readonly plan: WrittenPlan;
  /** `sha256:<hex>` of the file and everything that it imports. */
  readonly digest: string;
  /** Paths of all files that were read: the scenario, its imports, and their tsconfig.json files. */
  readonly files: readonly string[];
  /** The text of the file and of each import as it was loaded, by path. */
  readonly texts: ReadonlyMap<string, string>;
  /** The extra files that tell a copied feature file where its project file is: their texts by path. */
  readonly pointers: ReadonlyMap<string, string>;
  /** Other plans in the file that failed validation in `build()`. */
  readonly refused: readonly RefusedPlan[];
}

/**
 * Loads a scenario file and selects a plan from its exports.
 * @throws CodedError NR-HOST-SCENARIO-* with file and line, or the errors of the plan
 */
export async function loadScenario(options: LoadOptions): Promise<LoadedScenario> {
  const file = await openScenarioFile(options);
  const loaded = await file.select(file.name ?? "default");
  const refusal = refusalOf(loaded.plan);
  if (refusal) throw refusal;
  return loaded;
}

/**
 * Loads the plans of a scenario file, the default one first, and names the exports that it leaves out. A plan that
 * `build()` refused is among them, because the command may not need it.
 * @param takesAll false to load only the default export if the file has one. `FILE#name` always gives one plan
 * @throws as `loadScenario`
 */
export async function loadScenarios(
  options: LoadOptions,
  takesAll: boolean,
): Promise<{ readonly loaded: readonly LoadedScenario[] } & Pick<ExportedPlans, "leftOut">> {
  const { name: named, exports, leftOut, select } = await openScenarioFile(options);
  const others = Object.keys(exports).filter((name) => name !== "default" && isWrittenPlan(exports[name]));
  const listed = Object.values(exportedPlans({ list: exports["default"] }).exports).slice(1);
  const hasDefault = "default" in exports && !listed.some(isWrittenPlan);
  if (named !== undefined || (hasDefault && !takesAll))
    return { loaded: [await select(named ?? "default")], leftOut: [] };
  // If the file has no plans, select its default export anyway, because the resulting error explains the problem.
  const names = others.length > 0 && !hasDefault ? others : ["default", ...others];
  const loaded: LoadedScenario[] = [];
  for (const [i, name] of names.entries()) {
    if (!names.slice(0, i).some((earlier) => exports[earlier] === exports[name])) loaded.push(await select(name));
  }
  return { loaded, leftOut };
}

async function openScenarioFile(options: LoadOptions) {
  const { written, folder } = options;
  const target = readTarget(written, folder);
  const { file, name } = target;
  if (name === "") {
    const hint = `Write ${file}#NAME, or ${file} for the default plan.`;
    throw exportError(`${written} has no plan name after the #`, hint);
  }
  const path = scenarioPath(target);
  const opening = openingOf(path, file, options);
  const { modules } = opening;
  const { exports, leftOut } = exportedPlans(await must(formatOf(path), "the file's format").open(opening));
  const select = (chosen: string) => selected({ path, file, modules, exports }, chosen, options);
  return { name, exports, leftOut, select };
}

function openingOf(path: string, file: string, options: LoadOptions): Opening {
  const importFeature = async (feature: string) => {
    const plans = await must(formatOf(feature), "the file's format").open({ ...opening, path: feature });
    return plans["default"] ?? plans;
  };
  const opening: Opening = {
    path,
    namedProject: options.namedProject,
    modules: scenarioModules({ ...options, importFeature, owner: path }),
    importScript: (script, modules) => exportsOf(script, script === path ? file : script, modules, options),
    otherModules: () => scenarioModules({ ...options, owner: path }),
  };
  return opening;
}

/** Returns the Gherkin step definitions that a feature file or a folder can use, by subject. */
export async function loadPhrases(options: LoadOptions): Promise<Readonly<Record<string, readonly string[]>>> {
  const { path, file } = readTarget(options.written, options.folder);
  const feature = attempt(() => statSync(path))?.isDirectory()
    ? join(path, "any.feature")
    : scenarioPath({ file, path });
  return await (await import("./feature.ts")).phrasesFor(openingOf(feature, file, options));
}

/** Says why a file that was found in a folder belongs to another tool; null if it is a scenario file. */
export async function whyForeign(options: LoadOptions): Promise<string | null> {
  const { path, file } = readTarget(options.written, options.folder);
  return (await formatOf(path)?.whyForeign?.(openingOf(path, file, options))) ?? null;
}

async function selected(
  { path, file, modules, exports }: { path: string; file: string; modules: ScenarioModules; exports: Exports },
  name: string,
  options: LoadOptions,
): Promise<LoadedScenario> {
  const plan = chosenPlan(exports, file, name);
  const tasks = await tasksFor(plan, exports, path, (file) => exportsOf(file, file, modules, options));
  return {
    path,
    name,
    plan: { ...plan, customs: { ...plan.customs, tasks } },
    // Computed lazily, because most commands don't need it.
    get digest() {
      return modules.digest(dirname(path));
    },
    files: [...modules.sources.keys(), ...modules.settings.files],
    texts: modules.sources,
    pointers: pointersFor([...modules.sources.keys()], options.namedProject),
    refused: [
      ...new Set(Object.values(exports).flatMap((value) => (isWrittenPlan(value) ? (refusalOf(value) ?? []) : []))),
    ],
  };
}

/**
 * Collects the custom tasks available to a plan's setup. Loads `nomos.tasks.ts` only if the setup uses a task that the
 * scenario doesn't define.
 */
async function tasksFor(
  { document, customs }: WrittenPlan,
  exports: Exports,
  path: string,
  load: (file: string) => Promise<Exports>,
): Promise<ReadonlyMap<string, Task>> {
  const own = new Map([...tasksAmong(exports, path), ...customs.tasks]);
  const beside = tasksFileBeside(path);
  if (beside === null || document.setup.every(({ task }) => own.has(task))) return own;
  return new Map([...tasksAmong(await load(beside), beside), ...own]);
}

/** @throws CodedError NR-HOST-SCENARIO-FILE */
function scenarioPath({ file, path }: ScenarioTarget): string {
  let found: Stats;
  try {
    found = statSync(path);
    accessSync(path, constants.R_OK);
  } catch (error) {
    const refused = permissionError(error);
    if (refused) throw refused;
    const reason = systemCode(error);
    if (reason === "ENOENT" || reason === "ENOTDIR") throw fileError(`there is no file ${file}`, nearestScenario(path));
    throw fileError(`${file} can't be read (${reason ?? ""})`, "Check its owner and permissions.", error);
  }
  if (found.isFile()) {
    if (formatOf(path)) return path;
    refuseCapitals(file);
    throw fileError(
      `${file} doesn't have a TypeScript or JavaScript extension`,
      `Name a scenario NAME${ENDING}, or a feature NAME.feature.`,
    );
  }
  if (!found.isDirectory()) {
    const hint = "Save the scenario to a file first, because imports and stack traces need a path.";
    throw fileError(`${file} is a pipe or a device, but a scenario must be a file`, hint);
  }
  const scenarios = scenariosIn(path).join(", ");
  const hint = scenarios === "" ? `It contains no *${ENDING} file.` : `Name one of its files: ${scenarios}.`;
  throw fileError(`${file} is a folder`, hint);
}

function fileError(message: string, hint: string, cause?: unknown): CodedError {
  return new CodedError("NR-HOST-SCENARIO-FILE", message, { hint, cause });
}

function scenariosIn(folder: string): string[] {
  const names = attempt(() => readdirSync(folder)) ?? [];
  return names.filter((name) => name.endsWith(ENDING) || name.endsWith(".feature")).sort();
}

function nearestScenario(path: string): string {
  const folder = dirname(path);
  const scenarios = scenariosIn(folder);
  if (scenarios.length === 0) return `There is no *${ENDING} file in ${folder}.`;
  return nearestOrAll(basename(path), scenarios, ` in ${folder}`);
}

/** @throws CodedError NR-HOST-SCENARIO-EXPORT */
function chosenPlan(exports: Exports, file: string, name: string): WrittenPlan {
  const plans = Object.keys(exports).filter((key) => isWrittenPlan(exports[key]));
  const named = plans.filter((key) => key !== "default").map((key) => `${file}#${key}`);
  const value = exports[name];
  if (isWrittenPlan(value)) return value;
  if (name in exports) {
    const what = name === "default" ? "default export" : `export ${name}`;
    const hint = isBuilder(value) ? "End it with .build()." : "A plan is what scenario(...)...build() returns.";
    throw exportError(`the ${what} of ${file} is ${described(value)}, not a plan`, hint);
  }
  if (name === "default") {
    const write = `${exportsText(exports)} Write: export default scenario("name")...build();`;
    const hint = named.length > 0 ? `Choose one of its plans: ${named.join(", ")}.` : write;
    throw exportError(`${file} has ${file.endsWith(".feature") ? "several scenarios" : "no default export"}`, hint);
  }
  const message = `${file} has no export named ${name}`;
  if (named.length > 0) throw exportError(message, nearestPlan(file, name, plans));
  throw exportError(message, plans.length > 0 ? "It exports only its default plan." : exportsText(exports));
}

function exportError(message: string, hint: string): CodedError {
  return new CodedError("NR-HOST-SCENARIO-EXPORT", message, { hint });
}

function nearestPlan(file: string, name: string, plans: readonly string[]): string {
  const written = (plan: string) => (plan === "default" ? file : `${file}#${plan}`);
  const found = meant(name, plans);
  return found === undefined ? `Its plans are ${plans.map(written).join(", ")}.` : `Did you mean ${written(found)}?`;
}

/** Lists the exports of a file that has no plan. */
function exportsText(exports: Exports): string {
  const what = Object.entries(exports).map(([name, value]) => `${name}, ${described(value)}`);
  return what.length === 0 ? "It exports nothing." : `It exports no plan, only ${what.join("; ")}.`;
}

function described(value: unknown): string {
  if (isBuilder(value)) return "a scenario that isn't built";
  if (value instanceof Promise) return "a promise";
  if (Array.isArray(value)) return "an array";
  if (value === null || value === undefined) return String(value);
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

/** Name of the file that defines tasks for the scenarios beside it. */
export const TASKS_FILE = "nomos.tasks.ts";

/** Returns the tasks among a module's exports by name. @throws CodedError NR-PLAN-DUPLICATE */
function tasksAmong(exports: Exports, file: string): ReadonlyMap<string, Task> {
  const tasks = new Map<string, Task>();
  for (const task of new Set(Object.values(exports).filter(isTask))) {
    if (tasks.has(task.name)) {
      throw new CodedError("NR-PLAN-DUPLICATE", `${file} exports two tasks named ${task.name}`, {
        hint: "Rename one of them.",
      });
    }
    tasks.set(task.name, task);
  }
  return tasks;
}

/** Returns the path of `nomos.tasks.ts` in the same folder, or null. */
export function tasksFileBeside(path: string): string | null {
  const beside = join(dirname(path), TASKS_FILE);
  return beside !== path && existsSync(beside) ? beside : null;
}

/**
 * Loads the tasks that a file exports. The path must be absolute.
 * @throws CodedError NR-HOST-SCENARIO-* with file and line
 */
export async function loadTasks(
  options: Omit<LoadOptions, "written" | "folder"> & { readonly path: string },
): Promise<ReadonlyMap<string, Task>> {
  const { path } = options;
  return tasksAmong(await exportsOf(path, path, scenarioModules(options), options), path);
}

/** Returns the exports of the project file. @throws as `loadTasks` */
export async function loadModule(options: LoadOptions): Promise<Exports> {
  return await exportsOf(options.written, options.written, scenarioModules(options), options, "project");
}

/** Imports a file, with a timeout. @param shown the file's name in messages */
async function exportsOf(
  path: string,
  shown: string,
  modules: ScenarioModules,
  { api, clock }: Pick<LoadOptions, "api" | "clock">,
  kind: FileKind = basename(path) === PROJECT_FILE ? "project" : "scenario",
): Promise<Exports> {
  refuseCapitals(shown);
  const over = new AbortController();
  const idle = async () => {
    await once(process, "beforeExit", { signal: over.signal });
    throw new CodedError("NR-HOST-SCENARIO-STUCK", `loading ${shown} waits for something that can no longer happen`);
  };
  try {
    return await withDeadline(
      { clock, what: `loading ${shown}`, timeoutMs: LOAD_TIMEOUT_MS, code: "NR-HOST-SCENARIO-STUCK" },
      () => Promise.race([modules.import(path), idle()]),
    );
  } catch (error) {
    if (!(error instanceof CodedError) || error.code !== "NR-HOST-SCENARIO-STUCK" || error.at !== undefined)
      throw scenarioError(error, modules, Object.keys(api), kind);
    const hint = "Look at what the file awaits at its top level. Slow work belongs in a task or a workload.";
    throw new CodedError(error.code, error.message, { at: waitingPlace(modules.urlOf(path)), hint });
  } finally {
    over.abort();
  }
}

/** The file and export that `FILE` or `FILE#NAME` names. */
interface ScenarioTarget {
  /** The file name as the user wrote it. */
  readonly file: string;
  /** The file's absolute path. */
  readonly path: string;
  /** The name of the export; absent for the default one, empty if nothing follows the `#`. */
  readonly name?: string;
}

/** Parses `FILE` or `FILE#NAME`. File names may contain `#` too, so an existing path is never split. */
export function readTarget(written: string, folder: string): ScenarioTarget {
  const at = (file: string) => ({ file, path: spelledPath(resolve(folder, file)) });
  const whole = at(written);
  const hash = written.lastIndexOf("#");
  if (hash < 0 || existsSync(whole.path)) return whole;
  const split = { ...at(written.slice(0, hash)), name: written.slice(hash + 1) };
  // If the part after `#` looks like a path, such as `b/c.scenario.ts`, it can't be an export name.
  return existsSync(split.path) || !/[./]/.test(split.name) ? split : whole;
}

/** Splits `FILE:LINE`. Editors and stack traces add a column, and Cucumber's users add more lines of a feature. */
export function withoutLine(given: string, folder: string): { readonly written: string; readonly lines: string[] } {
  const form = /^(.+?\.feature)((?::\d+)+)$|^(.+?):(\d+)(?::\d+)?$/s;
  const [, feature, numbers, written, line] = existsSync(resolve(folder, given)) ? [] : (form.exec(given) ?? []);
  if (feature === undefined || numbers === undefined) return { written: written ?? given, lines: line ? [line] : [] };
  const lines = numbers.slice(1).split(":");
  // Treat the second number as a column if it points at the start of the step, as in error messages. Otherwise it is
  // another line.
  const text =
    attempt(() => readFileSync(resolve(folder, feature), "utf8"))?.split(LINE_BREAK)[Number(lines[0]) - 1] ?? "";
  const hasColumn = lines.length === 2 && Number(lines[1]) === text.search(/\S/) + 1;
  return { written: feature, lines: hasColumn ? lines.slice(0, 1) : lines };
}

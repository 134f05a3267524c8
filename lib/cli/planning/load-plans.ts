import { statSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { attempt } from "../../host/files/attempt.ts";
import { backgroundClock, systemClock } from "../../host/machine/system-clock.ts";
import { noticeAfter } from "../../host/runtime/slow-notice.ts";
import type { Registry } from "../../model/registry.ts";
import { placesIn } from "../../plan/call-site.ts";
import type { Settings } from "../../plan/inputs.ts";
import { refusedForAll } from "../../plan/resolve.ts";
import { taskSecrets } from "../../plan/task.ts";
import { RefusedPlan, writtenPlan } from "../../plan/written.ts";
import type { LeftOut } from "../../report/command-result.ts";
import { printable } from "../../report/printable.ts";
import { folderContent } from "../../scenario/loader/folder.ts";
import { formatOf } from "../../scenario/loader/formats.ts";
import { importedBy, LOADED, ROOTS } from "../../scenario/loader/loaded-files.ts";
import {
  type LoadedScenario,
  type LoadOptions,
  loadModule,
  loadPhrases,
  loadScenario,
  loadScenarios,
  readTarget,
  whyForeign,
} from "../../scenario/loader/loader.ts";
import type { FileVariables } from "../../suites/prepared-run.ts";
import type { CliContext } from "../context.ts";
import { followCode, keepSecrets, ownSecrets } from "../own-secrets.ts";
import { SCENARIO_API } from "../scenario-api.ts";
import { cacheFolder } from "../setup/cache-folder.ts";
import { acceptMarkedEnvFiles } from "./env-files.ts";
import { variablesOf } from "./file-variables.ts";

/** The command warns about a file that takes longer than this to load. */
const SLOW_LOAD_SECONDS = 5;
/** A loading file may wait this long for timers that don't keep the process alive, as with `AbortSignal.timeout`. */
const IDLE_GRACE_MS = 3_000;

export interface LoadedPlan extends LoadedScenario {
  /** `/absolute/path.scenario.ts#name`, or without `#name` for the default export. */
  readonly scenario: string;
  readonly variables: FileVariables;
}

/** Loads the plan that `FILE` or `FILE#name` names. @throws CodedError NR-HOST-SCENARIO-*, or the plan's own errors */
export async function loadPlan(written: string, context: CliContext): Promise<LoadedPlan> {
  const { loaded, file } = await asScenario(written, context, loadScenario);
  return adopted(loaded, file, context);
}

/** Like `loadPlan`, but the file may change settings, because earlier versions recorded runs of such files. */
export async function loadRecordedPlan(written: string, context: CliContext): Promise<LoadedPlan> {
  const { loaded, file } = await variablesOf(context).load(() => guarded(written, context, loadScenario), undefined);
  return adopted(loaded, file, context);
}

/** Returns the exports of the project file at an absolute path. @throws as `loadPlan` */
export async function loadProjectExports(
  path: string,
  context: CliContext,
): Promise<Readonly<Record<string, unknown>>> {
  return await variablesOf(context).loadProject(() => guarded(path, context, loadModule));
}

function adopted(loaded: LoadedScenario, variables: FileVariables, context: CliContext): LoadedPlan {
  const { path, name, plan } = loaded;
  // The file of a finding has placeholders for the secrets that it can't read from a variable as they are.
  const document = ownSecrets(context.env).reveal(plan.document, "this scenario");
  const { setup: _setup, ...data } = document;
  keepSecrets((known) =>
    known.with(taskSecrets(plan.customs.tasks.values(), context.env)).withNamedBy(plan.document).withData(data),
  );
  return Object.assign(loaded, {
    plan: document === plan.document ? plan : writtenPlan({ ...plan, document }),
    variables,
    scenario: name === "default" ? path : `${path}#${name}`,
  });
}

function asScenario<T>(written: string, context: CliContext, loadWith: (options: LoadOptions) => Promise<T>) {
  return variablesOf(context).load(() => guarded(written, context, loadWith), written);
}

/**
 * Loads a user's file. Reports the file by name if its code exits the process, throws an uncaught error or is slow to
 * load.
 */
export async function guarded<T>(
  written: string,
  context: CliContext,
  loadWith: (options: LoadOptions) => Promise<T>,
): Promise<T> {
  acceptMarkedEnvFiles();
  followCode(LOADED);
  // Turn a call of `process.exit` during loading into an error. Otherwise a file that exits with 0 would count as
  // passed.
  const removeExitHandler = context.onExit(() => endedBy(written));
  const uncaught = Promise.withResolvers<never>();
  const earlier = ROOTS.length;
  const removeUncaughtHandler = context.onUncaught((error) => uncaught.reject(uncaughtIn(written, error, earlier)));
  const slow = `warning: ${printable(written)} is still loading after ${SLOW_LOAD_SECONDS}s: its top-level code, or that of an import, hasn't ended\n`;
  const over = new AbortController();
  // Only another thread can notice code that blocks this one.
  using _notice = context.startsNoThread ? null : noticeAfter(SLOW_LOAD_SECONDS, slow);
  if (context.startsNoThread) {
    void pause(backgroundClock, 1_000 * SLOW_LOAD_SECONDS, over.signal).then(() => {
      if (!over.signal.aborted) context.errors.write(slow);
    });
  }
  void pause(systemClock, IDLE_GRACE_MS, over.signal);
  try {
    const options = {
      written: await unpacked(written, context),
      folder: context.folder,
      namedProject: context.namedProject,
      api: SCENARIO_API,
      cacheFolder: cacheFolder(context.env),
      clock: backgroundClock,
    };
    // Wait one turn of the event loop after loading, because Node reports uncaught errors only then.
    const load = async () => {
      const loaded = await loadWith(options);
      await setImmediate();
      return loaded;
    };
    return await Promise.race([load(), uncaught.promise]);
  } finally {
    over.abort("the file has loaded");
    removeExitHandler();
    removeUncaughtHandler();
  }
}

/** Matches archive names, including duplicate downloads: `chaos.scenario (1).tgz`, `chaos.scenario.tgz.1`. */
export const ARCHIVE = /\.(tgz|tar|tar\.gz)(\.\d+)?$/i;

/** Unpacks a `FILE.scenario.tgz` and returns the path of its scenario; returns anything else unchanged. */
async function unpacked(written: string, context: CliContext): Promise<string> {
  const { path, name } = readTarget(written, context.folder);
  if (!ARCHIVE.test(path) || !statSync(path, { throwIfNoEntry: false })?.isFile()) return written;
  // Imported only when needed: few scenarios are packed.
  const { openBundle } = await import("../../scenario/loader/bundle.ts");
  return `${await openBundle(path, cacheFolder(context.env))}${name === undefined ? "" : `#${name}`}`;
}

function endedBy(written: string): CodedError {
  return new CodedError("NR-HOST-SCENARIO-THREW", `${written} ended the program while it was loading`, {
    hint: "Remove process.exit from the file. nomos-run runs the exported plan after loading it.",
  });
}

/**
 * Creates the error for an uncaught exception or an unhandled rejection in a scenario file.
 * @param earlier the number of files that were imported before this one
 */
function uncaughtIn(written: string, thrown: unknown, earlier: number): CodedError {
  const [before, own] = [importedBy(ROOTS.slice(0, earlier)), importedBy(ROOTS.slice(earlier))];
  const places = thrown instanceof Error ? [...placesIn(String(thrown.stack))] : [];
  const other = places.find(({ file }) => before.includes(file));
  if (other && !places.some(({ file }) => own.includes(file))) {
    const message = `uncaught error in a file that was loaded earlier: ${errorText(thrown)}`;
    const hint = "The file has started a timer or a promise. Await it, or move it to a task or a workload.";
    return new CodedError("NR-HOST-SCENARIO-THREW", message, {
      at: `${other.file}:${other.line}`,
      hint,
      cause: thrown,
    });
  }
  return new CodedError("NR-HOST-SCENARIO-THREW", `uncaught error while loading ${written}: ${errorText(thrown)}`, {
    hint: "The error comes from the file's own code, which runs when it is loaded.",
    cause: thrown,
  });
}

/**
 * Like `loadPlan`. If the scenario's `build()` refuses the plan, the error also lists what is wrong with these
 * settings.
 * @throws as `loadPlan`
 */
export async function loadPlanFor(
  written: string,
  settings: Settings,
  registry: Registry,
  context: CliContext,
): Promise<LoadedPlan> {
  try {
    return await loadPlan(written, context);
  } catch (thrown) {
    throw thrown instanceof RefusedPlan ? refusedForAll(thrown, settings, registry) : thrown;
  }
}

/** A file to run. */
interface Target {
  readonly written: string;
  /** True if the user named its folder. All its plans run then, and not only the default one. */
  readonly isInFolder: boolean;
}

/**
 * Returns the scenario files of a folder. Any other argument is returned unchanged; if it is invalid, loading it
 * reports the error.
 */
export type Leave = (one: LeftOut) => void;

/** Returns the scenario files of a folder. Anything else stays as it is, and loading it says what is wrong with it. */
export function targetsOf(written: string, context: CliContext, leave: Leave): readonly Target[] {
  const { path, name } = readTarget(written, context.folder);
  const isFolder = name === undefined && attempt(() => statSync(path))?.isDirectory();
  const { files, leftOut } = isFolder ? folderContent(path) : { files: [], leftOut: [] };
  for (const one of leftOut) leave({ path: join(written, one.path), why: one.why });
  if (files.length === 0) return [{ written, isInFolder: false }];
  // Prefix a name that begins with a dash, because it would be read as a flag in the command that repeats the run.
  return files.map((file) => ({ written: join(written, file).replace(/^-/, "./-"), isInFolder: true }));
}

/** Returns the phrases that the features of a file or a folder can use, by subject. */
export async function phrasesAt(
  written: string,
  context: CliContext,
): Promise<Readonly<Record<string, readonly string[]>>> {
  return (await asScenario(written, context, loadPhrases)).loaded;
}

/** Returns true if a file of a folder belongs to another tool, and tells `leave` why. */
export async function isLeftOut({ written, isInFolder }: Target, context: CliContext, leave: Leave): Promise<boolean> {
  const why =
    isInFolder && formatOf(written)?.whyForeign ? (await asScenario(written, context, whyForeign)).loaded : null;
  if (why !== null) leave({ path: written, why });
  return why !== null;
}

/** Loads the plans of `FILE` or `FILE#name`. @param takesAll as for `loadScenarios` @throws as `loadPlan` */
export async function loadTarget(
  written: string,
  takesAll: boolean,
  context: CliContext,
  leave: Leave,
): Promise<readonly LoadedPlan[]> {
  const { loaded: all, file } = await asScenario(written, context, (options) => loadScenarios(options, takesAll));
  const { loaded, leftOut } = all;
  for (const { name, why } of leftOut) leave({ path: `${written}#${name}`, why });
  return loaded.map((one) => adopted(one, file, context));
}

import { statSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { CodedError, errorText } from "../core/errors.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import { type LoadedScenario, loadScenario, readTarget } from "../host/scenario-files/loader.ts";
import type { Registry } from "../model/registry.ts";
import type { Settings } from "../plan/choose.ts";
import { RefusedPlan } from "../plan/problem.ts";
import { refusedForAll } from "../plan/resolve.ts";
import { cacheFolder } from "./cache-folder.ts";
import { forgetOwnSecrets } from "./own-secrets.ts";
import { SCENARIO_API } from "./scenario-api.ts";
import type { World } from "./world.ts";

export interface LoadedPlan extends LoadedScenario {
  /** `/absolute/path.scenario.ts#name`, or without `#name` for the default export. */
  readonly scenario: string;
}

/** Loads the plan that `FILE` or `FILE#name` names. @throws CodedError NR-HOST-SCENARIO-*, or the plan's own errors */
export async function loadPlan(written: string, world: World): Promise<LoadedPlan> {
  // Otherwise a file that calls process.exit(0) while it loads would count as passed.
  const removeExitHandler = world.onExit(() => endedBy(written));
  const uncaught = Promise.withResolvers<never>();
  const removeUncaughtHandler = world.onUncaught((error) => uncaught.reject(uncaughtIn(written, error)));
  try {
    const options = {
      written: await unpacked(written, world),
      folder: world.folder,
      api: SCENARIO_API,
      cacheFolder: cacheFolder(world.env),
      clock: systemClock,
    };
    // Node reports uncaught errors one turn later.
    const load = async () => {
      const loaded = await loadScenario(options);
      await setImmediate();
      const { path, name } = loaded;
      return Object.assign(loaded, { scenario: name === "default" ? path : `${path}#${name}` });
    };
    return await Promise.race([load(), uncaught.promise]);
  } finally {
    forgetOwnSecrets();
    removeExitHandler();
    removeUncaughtHandler();
  }
}

/** Matches archive names, including duplicate downloads: `chaos.scenario (1).tgz`, `chaos.scenario.tgz.1`. */
export const ARCHIVE = /\.(tgz|tar|tar\.gz)(\.\d+)?$/i;

/** Unpacks a `FILE.scenario.tgz` and returns the path of its scenario; returns anything else unchanged. */
async function unpacked(written: string, world: World): Promise<string> {
  const { path, name } = readTarget(written, world.folder);
  if (!ARCHIVE.test(path) || !statSync(path, { throwIfNoEntry: false })?.isFile()) return written;
  // Imported only when needed: few scenarios are packed.
  const { openBundle } = await import("../host/scenario-files/bundle.ts");
  return `${await openBundle(path, cacheFolder(world.env))}${name === undefined ? "" : `#${name}`}`;
}

function endedBy(written: string): CodedError {
  return new CodedError("NR-HOST-SCENARIO-THREW", `${written} ended the program while it was loading`, {
    hint: "Remove process.exit from the file. nomos-run runs the exported plan after loading it.",
  });
}

/** Creates the error for an uncaught exception or an unhandled rejection in a scenario file. */
function uncaughtIn(written: string, thrown: unknown): CodedError {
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
  world: World,
): Promise<LoadedPlan> {
  try {
    return await loadPlan(written, world);
  } catch (thrown) {
    throw thrown instanceof RefusedPlan ? refusedForAll(thrown, settings, registry) : thrown;
  }
}

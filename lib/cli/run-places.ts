import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { systemCode } from "../core/errors.ts";
import { listRuns } from "../host/processes/runs.ts";
import { ENVIRONMENT, valueInForce } from "../plan/environment.ts";
import { nearestOrAll } from "../plan/nearest.ts";
import { RefusedPlan } from "../plan/problem.ts";
import type { Arguments } from "./arguments.ts";
import type { OptionSpec } from "./command.ts";
import { unknownRunError } from "./refusals.ts";
import type { World } from "./world.ts";

/** Default folder for runs, relative to the working directory. */
const DEFAULT_OUT = ".nomos-run";

/** The flag shared by every command that creates or reads run folders. */
export const OUT_OPTION: OptionSpec = {
  flags: "--out <folder>",
  summary: `Folder that stores runs; by default NOMOS_RUN_OUT, else ${DEFAULT_OUT}`,
};

/** Returns the absolute path of the folder for runs. @throws RefusedPlan if NOMOS_RUN_OUT and its alias conflict */
export function outFolder(args: Arguments, { env, folder }: World): string {
  const given = args.value("out");
  if (given !== undefined) return resolve(folder, given);
  const variable = ENVIRONMENT.find(({ key }) => key === "out");
  const found = variable ? valueInForce(variable, env) : null;
  if (found && "problem" in found) throw new RefusedPlan("the environment", [found.problem]);
  return resolve(folder, typeof found?.value === "string" ? found.value : DEFAULT_OUT);
}

/** The files that a run creates first; a damaged run may lack one of them. */
const MADE_FIRST = ["plan.lock.json", "events.ndjson"];

/**
 * Finds a run folder by `latest`, an id, an id prefix or a path.
 * @throws CodedError NR-CLI-RUN-UNKNOWN when none or several match
 */
export function findRunFolder(written: string, args: Arguments, world: World): string {
  return findIn(outFolder(args, world), written, world.folder);
}

function findIn(root: string, written: string, folder: string): string {
  const runs = join(root, "runs");
  // Probably an unset shell variable; as a prefix it would match every run.
  if (written === "") throw unknownRunError("the run's name is empty", "nomos-run list shows all runs.");
  if (written === "latest") {
    const latest = join(root, "latest");
    if (isFolder(latest)) return realpathSync(latest);
    throw unknownRunError(
      "there is no latest run",
      `Nothing has run in ${root} yet; use --out to look in a different folder.`,
    );
  }
  const asPath = resolve(folder, written);
  if (!written.includes("/") && written !== ".." && written !== "." && isFolder(join(runs, written))) {
    return join(runs, written);
  }
  if (written.includes("/") && isFolder(asPath)) {
    if (MADE_FIRST.some((name) => existsSync(join(asPath, name)))) return asPath;
    throw unknownRunError(`${written} is not the folder of a run`, `It has no ${MADE_FIRST.join(" and no ")}.`);
  }
  const ids = isFolder(runs) ? readdirSync(runs) : [];
  const matches = ids.filter((id) => id.startsWith(written));
  if (matches.length === 1) return join(runs, matches[0] as string);
  if (matches.length > 1) {
    throw unknownRunError(
      `${matches.length} runs begin with ${JSON.stringify(written)}`,
      `Choose one of ${matches.join(", ")}.`,
    );
  }
  const hint = ids.length === 0 ? "That folder has no runs." : nearestOrAll(written, ids.toReversed());
  throw unknownRunError(
    `there is no run ${JSON.stringify(written)} in ${root}`,
    `${hint} Use --out to look in a different folder.`,
  );
}

/**
 * Like {@link findRunFolder}, but `latest` is the newest run whose network is still up. Runs that attached to that
 * network are newer, but have no network themselves.
 */
export function findNetworkFolder(root: string, written: string, folder: string): string {
  const folderOf = (runId: string) => join(root, "runs", runId);
  const kept = written === "latest" ? listRuns().filter(({ state }) => state === "kept") : [];
  const newest = kept.findLast(({ runId }) => isFolder(folderOf(runId)));
  return newest ? realpathSync(folderOf(newest.runId)) : findIn(root, written, folder);
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (error) {
    if (["ENOENT", "ENOTDIR"].includes(systemCode(error) ?? "")) return false;
    throw error;
  }
}

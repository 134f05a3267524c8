import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { unknownRunError } from "../../core/refusals.ts";
import { archiveFormat } from "../../host/files/archive.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { listRuns } from "../../host/processes/runs.ts";
import { isRunFolder, MADE_FIRST, runsBelow, unpackedArchive } from "../../host/run-folder/copied-runs.ts";
import { latestSearchPage } from "../../host/run-folder/latest.ts";
import { ENVIRONMENT, valueInForce } from "../../plan/environment.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { projectFolder } from "../project/place.ts";

/** Default folder for runs, relative to the project's folder. */
const DEFAULT_OUT = ".nomos-run";

/** The flag shared by every command that creates or reads run folders. */
export const OUT_OPTION: OptionSpec = {
  flags: "--out <folder>",
  summary: `Folder that stores runs; by default NOMOS_RUN_OUT, else ${DEFAULT_OUT}`,
};

/** Returns the absolute path of the folder for runs. @throws RefusedPlan if NOMOS_RUN_OUT and its alias conflict */
export function outFolder(args: Arguments, { env, folder }: CliContext): string {
  const given = args.value("out");
  if (given !== undefined) return resolve(folder, given);
  const variable = ENVIRONMENT.find(({ key }) => key === "out");
  const found = variable ? valueInForce(variable, env) : null;
  if (found && "problem" in found) throw new RefusedPlan("the environment", [found.problem]);
  return typeof found?.value === "string"
    ? resolve(folder, found.value)
    : join(projectFolder(args, folder), DEFAULT_OUT);
}

/** Returns the folder of runs that an earlier version, or `--no-config`, has made in a subfolder of the project. */
function strayOut(out: string, folder: string): string | undefined {
  const own = join(folder, DEFAULT_OUT);
  const isAbove = foldersAbove(folder).some((above) => join(above, DEFAULT_OUT) === out);
  return isAbove && own !== out && isFolder(join(own, "runs")) ? own : undefined;
}

/** Returns the folder to delete runs from. If the current folder has its own runs, the project's runs are spared. */
export function folderToPrune(args: Arguments, context: CliContext): string {
  const out = outFolder(args, context);
  const stray = strayOut(out, context.folder);
  if (stray === undefined || args.has("out") || context.env["NOMOS_RUN_OUT"]) {
    warnOfStrayRuns(out, context);
    return out;
  }
  notesTo(context.errors).warn("only this folder's own runs are pruned; for the project's, run prune in its folder");
  return stray;
}

export function warnOfStrayRuns(out: string, { folder, errors }: CliContext): void {
  if (strayOut(out, folder) === undefined) return;
  notesTo(errors).warn(`this folder has its own runs, apart from the project's; to use them, add --out ${DEFAULT_OUT}`);
}

/** Returns true if an argument that may name a run names a scenario file instead. */
export function namesScenario(written: string): boolean {
  return /\.([cm]?[jt]s|tgz)(#.*)?$/.test(written);
}

/**
 * Finds a run folder by `latest`, an id, an id prefix or a path. The path may be that of the folder, of one of its
 * files, or of a folder or archive that has one run somewhere in it.
 * @throws CodedError NR-CLI-RUN-UNKNOWN when none or several match; NR-HOST-ARCHIVE
 */
export async function findRunFolder(written: string, args: Arguments, context: CliContext): Promise<string> {
  return await findIn(outFolder(args, context), written, context.folder);
}

async function findIn(root: string, written: string, folder: string): Promise<string> {
  const runs = join(root, "runs");
  const stray = strayOut(root, folder);
  // Probably an unset shell variable; as a prefix it would match every run.
  if (written === "") throw unknownRunError("the run's name is empty", "nomos-run list shows all runs.");
  if (written === "latest") {
    const latest = join(root, "latest");
    if (isFolder(latest)) return realpathSync(latest);
    if (isRunFolder(resolve(folder, written))) return resolve(folder, written);
    if (stray) return await findIn(stray, written, folder);
    throw unknownRunError(
      "there is no latest run",
      latestSearchPage(root)
        ? `The search in ${root} has no failed run there; nomos-run report latest --open shows its page.`
        : `Nothing has run in ${root} yet; use --out to look in a different folder.`,
    );
  }
  const asPath = resolve(folder, written);
  if (!written.includes("/") && written !== ".." && written !== "." && isFolder(join(runs, written))) {
    return join(runs, written);
  }
  const ids = isFolder(runs) ? readdirSync(runs) : [];
  const matches = ids.filter((id) => id.startsWith(written));
  // A project's own folder, such as `sim`, must not hide the runs whose ids begin with its name.
  if (existsSync(asPath) && (matches.length === 0 || isRunFolder(asPath))) return await runAt(root, written, folder);
  if (matches.length === 1) return join(runs, matches[0] as string);
  if (matches.length > 1) {
    throw unknownRunError(
      `${matches.length} runs begin with ${JSON.stringify(written)}`,
      `Choose one of ${matches.join(", ")}.`,
    );
  }
  if (stray && readdirSync(join(stray, "runs")).some((id) => id.startsWith(written)))
    return await findIn(stray, written, folder);
  const hint = ids.length === 0 ? "That folder has no runs." : nearestOrAll(written, ids.toReversed());
  throw unknownRunError(
    `there is no run ${JSON.stringify(written)} in ${root}`,
    `${hint} Use --out to look in a different folder.`,
  );
}

/** An error lists at most this many runs. */
const MOST_LISTED = 10;

/** Returns the run at a path that exists. */
async function runAt(root: string, written: string, folder: string): Promise<string> {
  const path = resolve(folder, written);
  const isArchive = archiveFormat(path) !== null;
  if (!isArchive && !isFolder(path)) {
    if (isRunFolder(dirname(path))) return dirname(path);
    const hint =
      basename(path) === "run.json"
        ? `Its folder has no ${MADE_FIRST.join(" and no ")}. Copy the whole folder of the run.`
        : "Give the folder of a run, its run.json, or a zip or tar.gz archive of it.";
    throw unknownRunError(`${written} is neither an archive nor a file in the folder of a run`, hint);
  }
  if (isRunFolder(path)) return path;
  const top = isArchive ? await unpackedArchive(path, join(root, "unpacked")) : path;
  // Don't search an ancestor of the current folder. It isn't a copy of a run, even if it contains one.
  const found = /^\.\.(\/\.\.)*$/.test(relative(folder, path)) ? [] : runsBelow(top);
  const [only] = found;
  if (only === undefined) {
    const what = isArchive ? "has no run in it" : "is not the folder of a run";
    throw unknownRunError(`${written} ${what}`, `It has no ${MADE_FIRST.join(" and no ")}.`);
  }
  if (found.length === 1) return only;
  const listed = found.slice(0, MOST_LISTED).map((run) => relative(folder, run));
  const more = found.length > MOST_LISTED ? ", ..." : ".";
  throw unknownRunError(`${written} has ${found.length} runs in it`, `Choose one of ${listed.join(", ")}${more}`);
}

/**
 * Like {@link findRunFolder}, but `latest` is the newest run whose network is still up. Runs that attached to that
 * network are newer, but have no network themselves.
 */
export async function findNetworkFolder(root: string, written: string, folder: string): Promise<string> {
  const folderOf = (runId: string) => join(root, "runs", runId);
  const kept = written === "latest" ? listRuns().filter(({ state }) => state === "kept") : [];
  const newest = kept.findLast(({ runId }) => isFolder(folderOf(runId)));
  return newest ? realpathSync(folderOf(newest.runId)) : await findIn(root, written, folder);
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (error) {
    if (["ENOENT", "ENOTDIR"].includes(systemCode(error) ?? "")) return false;
    throw error;
  }
}

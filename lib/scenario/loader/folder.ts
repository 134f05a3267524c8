import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { CodedError, systemCode } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { isScenarioFile } from "./formats.ts";

/** Names that look like those of scenarios: `a.scenarios.ts`, `A.Scenario.ts`, `a.scenario.tsx`, `a.scenario.tgz`. */
const NEARLY = /\.scenarios?\.([cm]?[jt]sx?|tgz)$|\.feature$/i;
/** The folders that belong to tools, and are never searched for scenarios. */
const OF_TOOLS = ["node_modules", ".git", ".nomos", ".nomos-run"];

/** The scenario files of a folder. All paths are relative to it. */
interface FolderContent {
  /** The scenario files, in an order that is the same on every machine, because sharding relies on it. */
  readonly files: readonly string[];
  /** Skipped paths that may contain scenarios. */
  readonly leftOut: readonly LeftOut[];
}

interface LeftOut {
  readonly path: string;
  readonly why: string;
}

/**
 * Finds the scenario files in a folder and below it. It follows links, and lists each file once. It enters neither
 * packages nor run folders, which hold copies of scenarios.
 * @throws CodedError NR-HOST-SCENARIO-FILE if a folder can't be read
 */
export function folderContent(top: string): FolderContent {
  const files: string[] = [];
  const leftOut: LeftOut[] = [];
  // Files with nearly a scenario's name. Keyed by real path, because a link may still give one a valid name.
  const nearly = new Map<string, LeftOut>();
  const seen = new Set<string>();
  // Links and hidden entries come last, so that a file with several paths is known by its plain one.
  const links: string[] = [];
  const hidden: string[] = [];
  const visit = (path: string): void => {
    const real = attempt(() => realpathSync(join(top, path)));
    const isHidden = /(^|\/)\./.test(path);
    if (real === null) {
      // List a missing scenario, so that loading it fails. Skip hidden broken links, which editors use as locks.
      if (isHidden) return;
      if (isScenarioFile(path)) files.push(path);
      else leftOut.push({ path, why: "it is a link that leads nowhere" });
    } else if (seen.has(real)) return;
    else if (statSync(real).isDirectory()) {
      seen.add(real);
      enter(path, isHidden);
    } else if (isScenarioFile(path) && !isHidden) {
      seen.add(real);
      files.push(path);
    } else if (NEARLY.test(path) || NEARLY.test(real))
      nearly.set(real, { path, why: isHidden ? "it is hidden" : `its name doesn't end in ${endingFor(real)}` });
  };
  const enter = (folder: string, isHidden: boolean): void => {
    const full = join(top, folder);
    if (folder !== "" && isRun(full)) return;
    const entries = isHidden ? (attempt(() => readdirSync(full, { withFileTypes: true })) ?? []) : entriesOf(full);
    for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = join(folder, entry.name);
      if (OF_TOOLS.includes(entry.name)) continue;
      // Skip links in hidden folders, such as a tool's environment, because they may lead to the whole disk.
      if (entry.isSymbolicLink()) {
        if (!isHidden) (entry.name.startsWith(".") ? hidden : links).push(path);
      } else if (entry.isDirectory() || NEARLY.test(entry.name)) {
        if (entry.name.startsWith(".")) hidden.push(path);
        else visit(path);
      }
    }
  };
  visit("");
  for (const path of links) visit(path);
  for (const path of hidden) visit(path);
  for (const [real, one] of nearly) if (!seen.has(real)) leftOut.push(one);
  return { files: files.sort(), leftOut };
}

function endingFor(path: string): string {
  return /\.feature$/i.test(path) ? ".feature" : ".scenario.ts";
}

/**
 * Returns true for a run folder. A `plan.lock.json` alone isn't proof, because a folder of scenarios may have a copy.
 */
function isRun(folder: string): boolean {
  const has = (name: string) => existsSync(join(folder, name));
  return has("plan.lock.json") && ["events.ndjson", "run.json", "logs"].some(has);
}

function entriesOf(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (cause) {
    const reason = systemCode(cause);
    if (reason === undefined) throw cause;
    const hint = "Check its owner and permissions.";
    throw new CodedError("NR-HOST-SCENARIO-FILE", `${folder} can't be read (${reason})`, { hint, cause });
  }
}

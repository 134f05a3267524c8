import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { CodedError, systemCode } from "../core/errors.ts";

const SCENARIO_FILE = /\.scenario\.[cm]?[jt]s$/;

/**
 * Lists the scenario files in a folder and below it, relative to it. The order is the same on every machine, because
 * shards rely on it. Leaves out hidden files, packages, and run folders, which hold copies of scenarios.
 * @throws CodedError NR-HOST-SCENARIO-FILE if a folder can't be read
 */
export function scenarioFilesIn(folder: string): string[] {
  return entriesOf(folder)
    .filter(({ name }) => !name.startsWith(".") && name !== "node_modules")
    .flatMap((entry) => {
      const { name } = entry;
      if (!entry.isDirectory()) return SCENARIO_FILE.test(name) ? [name] : [];
      const inner = join(folder, name);
      return existsSync(join(inner, "plan.lock.json")) ? [] : scenarioFilesIn(inner).map((file) => join(name, file));
    })
    .sort();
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

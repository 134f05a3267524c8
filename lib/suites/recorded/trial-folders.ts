/** Finds the temporary folders in which searches run their trials. A killed search leaves its folder behind. */

import { readdirSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { basename, join } from "node:path";
import * as v from "valibot";
import { attempt } from "../../host/files/attempt.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { documentIn } from "../../host/run-folder/regular-file.ts";
import { markLives, ownMark } from "../../tasks/lock.ts";
import { TRIALS_PREFIX } from "./stored-runs.ts";

const OWNER_FILE = ".owner.json";
const Owner = v.object({ search: v.pipe(v.string(), v.regex(/^\d+-\d+$/)), host: v.string(), name: v.string() });

export function makeTrialFolder(out: string): ReturnType<typeof temporaryFolder> {
  const folder = temporaryFolder(TRIALS_PREFIX, out);
  writeFileSync(
    join(folder.path, OWNER_FILE),
    JSON.stringify({ search: ownMark(), host: hostname(), name: basename(folder.path) }),
  );
  return folder;
}

/** Lists the trial folders. `search` is "unknown" for copies, and for those of other machines or earlier versions. */
export function trialFoldersIn(out: string): readonly { name: string; search: "running" | "ended" | "unknown" }[] {
  return (attempt(() => readdirSync(out, { withFileTypes: true })) ?? [])
    .filter((entry) => entry.isDirectory() && entry.name.startsWith(TRIALS_PREFIX))
    .map(({ name }) => {
      const owner = documentIn(join(out, name, OWNER_FILE), Owner);
      if (owner?.host !== hostname() || owner.name !== name) return { name, search: "unknown" };
      return { name, search: markLives(owner.search) ? "running" : "ended" };
    });
}

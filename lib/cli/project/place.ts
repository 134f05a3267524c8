import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { PROJECT_FILE } from "../../scenario/loader/project/config.ts";
import type { Arguments } from "../arguments.ts";

/** Returns the project file in this folder or above. */
export function nearestProject(folder: string): string | undefined {
  return [folder, ...foldersAbove(folder)]
    .map((place) => join(place, PROJECT_FILE))
    .find((path, i) => {
      const file = attempt(() => statSync(path));
      // The file is executed, so a file in a parent folder such as /tmp must belong to this user or to root.
      return file?.isFile() && (i === 0 || [0, process.getuid?.()].includes(file.uid));
    });
}

/**
 * Returns the folder that has the project's results, or `folder` outside of a project. `--config` doesn't change it,
 * because the commands that read results don't have that flag.
 */
export function projectFolder(args: Arguments, folder: string): string {
  const file = args.has("no-config") ? undefined : nearestProject(folder);
  return file === undefined ? folder : dirname(file);
}

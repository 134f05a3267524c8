import { existsSync } from "node:fs";
import { join, sep } from "node:path";
import { foldersAbove } from "../../host/files/paths.ts";

/** Configuration files that apply to their folder and its subfolders. */
const SETTINGS = ["package.json", "tsconfig.json"];

/** Returns the deepest folder that contains all these files. The paths must be absolute. */
export function commonFolder(paths: readonly string[]): string {
  const containsAll = (folder: string) => paths.every((path) => path.startsWith(`${folder}${sep}`));
  return foldersAbove(paths[0] ?? sep).find(containsAll) ?? sep;
}

/** Returns the configuration files that apply to a file, searching upwards as far as `root`. */
export function settingsAbove(path: string, root: string): string[] {
  const folders = foldersAbove(path).filter((folder) => folder.startsWith(root));
  return folders.flatMap((folder) => SETTINGS.map((name) => join(folder, name))).filter((each) => existsSync(each));
}

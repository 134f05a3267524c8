import { existsSync } from "node:fs";
import { dirname, join, sep } from "node:path";

/** Configuration files that apply to their folder and its subfolders. */
const SETTINGS = ["package.json", "tsconfig.json"];

/** Returns the deepest folder that contains all these files. */
export function commonFolder(paths: readonly string[]): string {
  const folders = paths.map((path) => dirname(path).split(sep));
  const [first = []] = folders;
  let length = first.length;
  for (const parts of folders)
    while (parts.slice(0, length).join(sep) !== first.slice(0, length).join(sep)) length -= 1;
  return first.slice(0, length).join(sep) || sep;
}

/** Returns the configuration files that apply to a file, searching upwards as far as `root`. */
export function settingsAbove(path: string, root: string): string[] {
  const found: string[] = [];
  for (let folder = dirname(path); ; folder = dirname(folder)) {
    found.push(...SETTINGS.map((name) => join(folder, name)).filter((each) => existsSync(each)));
    if (folder === root) return found;
  }
}

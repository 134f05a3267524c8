import { readdirSync } from "node:fs";
import { join } from "node:path";

/**
 * Returns the sorted paths of all files below a folder whose names match. An npm install of this repository may build
 * the package with Node 20.0, which has neither globSync nor a recursive readdirSync.
 * @param {string} folder
 * @param {RegExp} name
 * @param {RegExp} [skipped] the names of folders to leave out
 * @returns {string[]}
 */
export function filesBelow(folder, name, skipped) {
  return readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) => {
      if (entry.isDirectory() && !skipped?.test(entry.name))
        return filesBelow(join(folder, entry.name), name, skipped).map((path) => join(entry.name, path));
      return entry.isFile() && name.test(entry.name) ? [entry.name] : [];
    })
    .toSorted();
}

/**
 * Returns the text of a build with a single output.
 * @param {{outputFiles: import("esbuild").OutputFile[]}} result
 */
export function textOf({ outputFiles: [only] }) {
  if (!only) throw new Error("esbuild wrote no file");
  return only.text;
}

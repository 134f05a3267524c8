import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { packedTexts } from "./declarations.mjs";
import { filesBelow } from "./files.mjs";

/** The pages for users that lie outside `docs/`. */
export const TOP_PAGES = ["README.md", "CHANGELOG.md", "SECURITY.md"];

/**
 * Returns the texts that `nomos-run docs` has, by path.
 * @param {string} root the checkout
 */
export function manual(root) {
  const below = (/** @type {string} */ folder) =>
    filesBelow(join(root, folder), /\.(md|ts|mjs|sh)$/).map((path) => `${folder}/${path}`);
  // Hidden folders have the runs and declarations of someone who tried a scenario in place.
  const paths = [...TOP_PAGES, ...below("docs"), ...below("scenarios")].filter((path) => !path.includes("/."));
  return new Map(
    paths.toSorted((a, b) => (a < b ? -1 : 1)).map((path) => [path, readFileSync(join(root, path), "utf8")]),
  );
}

/**
 * Packs those texts into a file in `folder`, and returns its path.
 * @param {string} root the checkout
 * @param {string} folder
 */
export function packManual(root, folder) {
  const path = join(folder, "manual.br");
  writeFileSync(path, packedTexts(manual(root)));
  return path;
}

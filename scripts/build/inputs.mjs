import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { filesBelow } from "./files.mjs";

/** Everything that determines the executable, as git patterns: sources, assets, package versions and build scripts. */
export const INPUTS = [
  "cli.ts",
  "lib/**/*.ts",
  "assets/**",
  "package.json",
  "package-lock.json",
  "build.mjs",
  "scripts/build/*",
];

/**
 * Lists the files in `assets/`, relative to the checkout. Hidden files belong to editors and file managers.
 * @param {string} root
 */
export function assetFiles(root) {
  return filesBelow(join(root, "assets"), /^[^.]/).map((path) => `assets/${path}`);
}

/**
 * Lists the files that match {@link INPUTS}.
 * @param {string} root
 */
function inputFiles(root) {
  const sources = filesBelow(join(root, "lib"), /\.ts$/).map((path) => `lib/${path}`);
  const builders = readdirSync(join(root, "scripts/build")).map((name) => `scripts/build/${name}`);
  return [...INPUTS.filter((path) => !path.includes("*")), ...sources, ...assetFiles(root), ...builders].toSorted(
    (a, b) => (a < b ? -1 : 1),
  );
}

/**
 * Returns the SHA-256 of all inputs and of the Node that goes into the executable.
 * @param {string} root the checkout
 */
export function inputDigest(root) {
  const hash = createHash("sha256").update(`${process.version} ${process.platform} ${process.arch}\0`);
  for (const path of inputFiles(root)) {
    const content = readFileSync(join(root, path));
    hash.update(`${path}\0${content.length}\0`).update(content);
  }
  return hash.digest("hex");
}

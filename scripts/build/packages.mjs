import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

/**
 * Returns the folder of a package in package-lock.json. If it is for another system and thus not installed, fetches it
 * with npm, checks it against the lock file and keeps it in `cache`.
 * @param {{root: string, cache: string, name: string}} options
 */
export function packageFolder({ root, cache, name }) {
  const { version, integrity } = lockOf(root, name);
  const installed = join(root, "node_modules", name);
  if (existsSync(installed)) return installed;
  const folder = join(cache, `${name.replace("/", "-")}-${version}`);
  if (existsSync(folder)) return folder;
  mkdirSync(cache, { recursive: true });
  const lab = mkdtempSync(join(cache, ".fetch-"));
  try {
    const npm = ["pack", `${name}@${version}`, "--json", "--pack-destination", lab];
    const [{ filename }] = JSON.parse(execFileSync("npm", npm, { cwd: lab, encoding: "utf8", stdio: "pipe" }));
    const packed = join(lab, filename);
    const digest = `sha512-${createHash("sha512").update(readFileSync(packed)).digest("base64")}`;
    if (digest !== integrity)
      throw new Error(`${name}@${version} has the digest ${digest}, but package-lock.json says ${integrity}`);
    execFileSync("tar", ["-xzf", packed, "-C", lab, "--no-same-owner"]);
    renameSync(join(lab, "package"), folder);
  } finally {
    rmSync(lab, { recursive: true, force: true });
  }
  return folder;
}

/**
 * Returns a package's entry in package-lock.json.
 * @param {string} root
 * @param {string} name
 * @returns {{version: string, integrity: string}}
 */
export function lockOf(root, name) {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  const found = packages[`node_modules/${name}`];
  if (!found) throw new Error(`package-lock.json has no ${name}`);
  return found;
}

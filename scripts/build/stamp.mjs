import { spawnSync } from "node:child_process";
import { INPUTS } from "./inputs.mjs";

/** @typedef {{commit: string | null, inputs: string}} Stamp */

/**
 * Returns what an executable says about its build. `commit` is the last one that changed an input, followed by `+` if
 * an input has changed since; null outside a git checkout. `inputs` is the start of the inputs' digest.
 * @param {string} root the checkout
 * @param {string} inputs digest of the inputs
 * @returns {Stamp}
 */
export function buildStamp(root, inputs) {
  return { commit: commitOf(root), inputs: inputs.slice(0, 12) };
}

/** @param {string} root */
function commitOf(root) {
  const paths = INPUTS.map((glob) => `:(glob)${glob}`);
  const git = (/** @type {string[]} */ ...args) =>
    spawnSync("git", [...args, "--", ...paths], { cwd: root, encoding: "utf8" });
  const commit = git("log", "-1", "--format=%h", "--abbrev=12");
  if (commit.status !== 0 || commit.stdout.trim() === "") return null;
  const changes = git("status", "--porcelain", "--untracked-files=all");
  return `${commit.stdout.trim()}${changes.stdout.trim() === "" ? "" : "+"}`;
}

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Longest wait for another build, in ms. A build takes seconds, so one that takes longer is stuck. */
const PATIENCE_MS = 300_000;

/**
 * Runs `work` while no other process does so under the same lock. Takes over a lock whose owner has died. Two processes
 * that take it over in the same instant both work. That only costs time, since results are moved into place as a whole.
 * @template T
 * @param {string} path
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function withLock(path, work) {
  const deadline = performance.now() + PATIENCE_MS;
  while (!take(path)) {
    if (performance.now() > deadline)
      throw new Error(`another build holds ${path}; if no build is running, delete the file`);
    await sleep(50);
  }
  try {
    return await work();
  } finally {
    rmSync(path, { force: true });
  }
}

/** @param {string} path */
function take(path) {
  try {
    writeFileSync(path, `${process.pid}`, { flag: "wx" });
    return true;
  } catch (error) {
    if (codeOf(error) !== "EEXIST") throw error;
    if (!ownerLives(path)) rmSync(path, { force: true });
    return false;
  }
}

/** @param {string} path */
function ownerLives(path) {
  try {
    const owner = Number(readFileSync(path, "utf8"));
    // An empty lock file counts as held, because its owner has only just created it.
    return owner === 0 || process.kill(owner, 0);
  } catch (error) {
    if (codeOf(error) === "ENOENT" || codeOf(error) === "ESRCH") return false;
    if (codeOf(error) === "EPERM") return true;
    throw error;
  }
}

/** @param {unknown} error */
function codeOf(error) {
  return /** @type {NodeJS.ErrnoException} */ (error).code;
}

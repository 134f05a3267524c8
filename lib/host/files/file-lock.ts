import { lstatSync, mkdirSync, rmdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { attempt } from "./attempt.ts";
import { writeError } from "./disk-errors.ts";

const RETRY_MS = 5;
const DEADLINE_MS = 60_000;

/**
 * Locks a file that other processes change too, for one short change. The lock is an empty folder beside the file.
 * @param staleMs a lock that stays for this long belongs to a process that was killed
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export function withFileLock<T>(path: string, change: () => T, staleMs = 10_000): T {
  const lock = join(dirname(path), `.${basename(path)}.lock`);
  // Measure the lock's age by our own waiting time, because the disk may belong to a machine with another clock.
  let seen = { madeAt: 0, afterMs: 0 };
  for (let waitedMs = 0; !take(lock, path); waitedMs += RETRY_MS) {
    if (waitedMs > DEADLINE_MS) throw writeError(path, new Error(`${lock} keeps it locked`));
    const madeAt = attempt(() => lstatSync(lock).ctimeMs) ?? 0;
    if (madeAt !== seen.madeAt) seen = { madeAt, afterMs: waitedMs };
    else if (waitedMs - seen.afterMs >= staleMs) attempt(() => rmdirSync(lock));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
  }
  try {
    return change();
  } finally {
    attempt(() => rmdirSync(lock));
  }
}

function take(lock: string, path: string): boolean {
  try {
    mkdirSync(lock);
    return true;
  } catch (thrown) {
    if (systemCode(thrown) === "EEXIST") return false;
    throw writeError(path, thrown);
  }
}

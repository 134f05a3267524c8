import { readlink, rename, rm, symlink } from "node:fs/promises";
import { hostname } from "node:os";
import { dirname } from "node:path";
import type { Clock } from "../core/clock.ts";
import { must, systemCode } from "../core/errors.ts";
import { waitFor } from "../core/wait.ts";
import { orWriteError, writeError } from "../host/files/disk-errors.ts";
import { ifExists, makeFolder } from "../host/files/paths.ts";
import { identify, lookAt } from "../host/processes/processes.ts";

const POLL_MS = 200;
/**
 * The locks that this process holds. Its runs share one pid, so the lock files alone wouldn't make them wait for each
 * other.
 */
const held = new Set<string>();

/** Returns `pid-start`, which identifies this process in locks and in the names of unfinished outputs. */
export function ownMark(): string {
  const { pid, startTicks } = must(identify(process.pid), "this process");
  return `${pid}-${startTicks}`;
}

/** Returns true if the process with this `pid-start` identifier is running on this machine. */
export function markLives(mark: string): boolean {
  const [pid = 0, startTicks = 0] = mark.split("-").map(Number);
  return lookAt({ pid, startTicks }) !== null;
}

/** Returns true if a process of this machine died while it held a lock. It may have left unfinished outputs. */
export async function isAbandoned(path: string): Promise<boolean> {
  const owner = await ifExists(readlink(path));
  return owner !== null && isDead(owner);
}

/** Returns true if the owner of a lock, `pid-start@host`, was a process of this machine and has ended. */
function isDead(owner: string): boolean {
  return owner.endsWith(`@${hostname()}`) && !markLives(owner.split("@")[0] ?? "");
}

/**
 * Runs `work` under a lock, after waiting for any other process that holds it. The lock is a symbolic link whose target
 * names its owner, so it is created atomically. Creates the lock's folder. Takes over the lock of a dead
 * owner.
 * @param onWait called once with the current owner
 * @throws CodedError NR-TASK-BUSY if the other process doesn't finish in time
 */
export async function withLock<T>(
  options: {
    path: string;
    clock: Clock;
    timeoutMs: number;
    signal: AbortSignal;
    onWait: (owner: string) => void;
  },
  work: () => Promise<T>,
): Promise<T> {
  const { path, clock, timeoutMs, signal, onWait } = options;
  const own = `${ownMark()}@${hostname()}`;
  let hasNotified = false;
  await orWriteError(makeFolder(dirname(path)), path, "task");
  await waitFor({
    clock,
    what: `another process to release the task's lock ${path}`,
    timeoutMs,
    intervalMs: POLL_MS,
    signal,
    code: "NR-TASK-BUSY",
    facets: { hint: `If that process no longer exists, remove the lock: rm ${path}` },
    look: async () => {
      const other = held.has(path) ? String(process.pid) : await take(path, own);
      if (other === null && !held.has(path)) {
        held.add(path);
        return { done: true, value: null };
      }
      const owner = other ?? String(process.pid);
      if (!hasNotified) onWait(owner);
      hasNotified = true;
      return { done: false, seen: `held by pid ${owner}` };
    },
  });
  try {
    return await work();
  } finally {
    await release(path, own).finally(() => held.delete(path));
  }
}

async function release(path: string, own: string): Promise<void> {
  if ((await ifExists(readlink(path))) === own) await rm(path, { force: true });
}

/** Tries to acquire the lock. Returns null on success, or else the current owner. */
async function take(path: string, own: string): Promise<string | null> {
  for (;;) {
    try {
      await symlink(own, path);
      return null;
    } catch (error) {
      if (systemCode(error) !== "EEXIST") throw writeError(path, error, "task");
    }
    const owner = await ifExists(readlink(path));
    if (owner === null) continue;
    if (owner === own) return null;
    if (!isDead(owner)) return owner.replace("@", " on ");
    await removeDead(path, owner, own);
  }
}

/**
 * Removes a dead owner's lock. It renames the lock first, to see whether another process has acquired it in the
 * meantime. If so, it puts the lock back.
 */
async function removeDead(path: string, owner: string, own: string): Promise<void> {
  const aside = `${path}.${own}`;
  try {
    await rename(path, aside);
    const moved = await readlink(aside);
    if (moved !== owner) await symlink(moved, path);
  } catch (error) {
    if (systemCode(error) !== "ENOENT" && systemCode(error) !== "EEXIST") throw error;
  } finally {
    await rm(aside, { force: true });
  }
}

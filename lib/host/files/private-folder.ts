import { lstatSync, mkdirSync, realpathSync, type Stats, statSync } from "node:fs";
import { dirname } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { attempt } from "./attempt.ts";
import { foldersAbove } from "./paths.ts";

const WRITABLE_BY_OTHERS = 0o022;
const STICKY = 0o1000;

/**
 * Creates a folder if it doesn't exist, and checks whether code stored there can be trusted: only this user and root
 * can write to it, and nobody else can replace it or any folder above it.
 */
export function isPrivateFolder(path: string): boolean {
  const isPrivate = attempt(() => {
    makeFolder(path);
    // Reject a symbolic link: anyone who can write to the parent folder could have planted it.
    if (!lstatSync(path).isDirectory()) return false;
    const real = realpathSync(path);
    // A link in a parent path is safe only if its own folder is, so check both the given path and the real one.
    return isWriteProtected(lstatSync(real)) && [...foldersAbove(path), ...foldersAbove(real)].every(protectsEntries);
  });
  return isPrivate ?? false;
}

/** Creates a folder and its missing parents. Node's own recursive `mkdir` never returns below /proc. */
function makeFolder(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (systemCode(error) === "EEXIST") return;
    if (systemCode(error) !== "ENOENT" || path === dirname(path)) throw error;
    makeFolder(dirname(path));
    mkdirSync(path, { mode: 0o700 });
  }
}

function isWriteProtected(folder: Stats): boolean {
  return isTrusted(folder.uid) && (folder.mode & WRITABLE_BY_OTHERS) === 0;
}

/** Returns true if other users can't replace what is in this folder: they can't write to it, or it is sticky. */
function protectsEntries(path: string): boolean {
  const folder = statSync(path);
  return isWriteProtected(folder) || (isTrusted(folder.uid) && (folder.mode & STICKY) !== 0);
}

function isTrusted(owner: number): boolean {
  return owner === 0 || owner === process.getuid?.();
}

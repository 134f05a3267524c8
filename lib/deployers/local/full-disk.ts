/**
 * A full disk without privileges: the limit on the size of a process's files is set to 0, so that every write to a file
 * fails. The error is EFBIG instead of ENOSPC.
 */

import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { CodedError, errorText } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { SpawnSpec } from "../../model/backend/spawner.ts";

/** Returns the path of util-linux's `prlimit`; null if this machine has none. */
export function findPrlimit(): string | null {
  return findTool("prlimit", { PATH: "/usr/bin:/bin:/usr/local/bin:/run/current-system/sw/bin" });
}

/** Wraps a command so that it survives the file size limit. Otherwise SIGXFSZ would kill it, and its log would stop. */
export function readyForFullDisk(spec: SpawnSpec, isFull: boolean): SpawnSpec {
  const script = `trap "" XFSZ; ${isFull ? "ulimit -S -f 0; " : ""}exec "$@"`;
  return { ...spec, command: "/bin/sh", args: ["-c", script, "sh", spec.command, ...spec.args], pipesLog: true };
}

/** Sets a process's file size limit to 0 or to the hard limit, unless the process has ended. @throws CodedError */
export async function setFull(pid: number, isFull: boolean): Promise<void> {
  const hard = limitsOf(pid)?.hard;
  if (hard === undefined) return;
  try {
    const args = ["--pid", String(pid), `--fsize=${isFull ? 0 : hard}:`];
    await promisify(execFile)(findPrlimit() ?? "prlimit", args, { timeout: 10_000 });
  } catch (thrown) {
    if (limitsOf(pid) === undefined) return;
    throw new CodedError("NR-NODE-STATE", `can't limit the writes of pid ${pid}: ${errorText(thrown)}`);
  }
}

/** Returns true if the kernel reports a file size limit of 0 for a process. */
export function isFull(pid: number): boolean {
  return limitsOf(pid)?.soft === "0";
}

function limitsOf(pid: number): { readonly soft: string; readonly hard: string } | undefined {
  const text = attempt(() => readFileSync(`/proc/${pid}/limits`, "latin1"), ["ENOENT", "ESRCH"]);
  const [, soft, hard] = /^Max file size +(\S+) +(\S+)/m.exec(text ?? "") ?? [];
  return soft === undefined || hard === undefined ? undefined : { soft, hard };
}

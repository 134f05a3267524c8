import { composeRunId, readRunId, SUFFIX_COUNT } from "../run-folder/run-id.ts";

/**
 * Marks a process and its descendants as part of a run, by encoding the run's id in the soft and hard limits on file
 * locks (RLIMIT_LOCKS). Linux keeps these limits but has not enforced them since 2.4.25, so no program has a reason to
 * change them. They survive a cleared environment, a new title, session or parent, and closed files, and every user may
 * read them.
 */
export interface BirthMark {
  /** Encodes the random suffix of the run id. */
  readonly soft: bigint;
  /** Encodes the run id's timestamp. Later runs get lower values, because a nested run can't raise a hard limit. */
  readonly hard: bigint;
}

const HARD_TOP = 1n << 62n;
const SOFT_BOTTOM = 1n << 61n;
/** The end of the year 9999, the latest time that an id can hold. */
const LAST_MS = 253_402_300_799_999;

/** Returns the resource limits that encode a run's id; null if this program didn't create that id. */
export function birthMark(runId: string): BirthMark | null {
  const parts = readRunId(runId);
  return parts && { soft: SOFT_BOTTOM + BigInt(parts.suffix), hard: HARD_TOP - BigInt(parts.wallMs) };
}

/** Decodes the run id from the text of `/proc/PID/limits`; null if the process isn't marked. */
export function readBirthMark(limits: string): string | null {
  const [, soft, hard] = /^Max file locks +(\d+) +(\d+)/m.exec(limits) ?? [];
  if (soft === undefined || hard === undefined) return null;
  const wallMs = Number(HARD_TOP - BigInt(hard));
  const suffix = Number(BigInt(soft) - SOFT_BOTTOM);
  if (wallMs <= 0 || wallMs > LAST_MS || suffix < 0 || suffix >= SUFFIX_COUNT) return null;
  return composeRunId({ wallMs, suffix });
}

/**
 * Wraps a command so that it starts with this mark. Shells call the limit `-w` or `-x`; if neither works, the command
 * runs without the mark.
 */
export function bornWith({ soft, hard }: BirthMark, command: string, args: readonly string[]): readonly string[] {
  const set = ["-w", "-x"].map((option) => `{ ulimit ${option} ${hard} && ulimit -S ${option} ${soft}; }`);
  return ["/bin/sh", "-c", `{ ${set.join(" || ")}; } 2>/dev/null; exec "$0" "$@"`, command, ...args];
}

import { mkdirSync } from "node:fs";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { OWNER_ONLY } from "./paths.ts";

/** Advice on writing to another location, for each part of the program that writes files. */
const ELSEWHERE = {
  run: "choose another folder with --out DIR",
  task: "choose another path if the task has an option for it (see nomos-run task NAME --help)",
  findings: "choose another folder with --to DIR",
  file: "choose another path",
} as const;
/** The part of the program that writes a file. */
export type Writer = keyof typeof ELSEWHERE;

/**
 * Returns the error for a failed write: NR-HOST-DISK-FULL if the disk or the quota is full, else NR-HOST-WRITE.
 * @param path the file or folder being written
 * @param writer `run`, `task`, `findings`, or `file` for a path that the user chose
 */
export function writeError(path: string, thrown: unknown, writer: Writer = "run"): CodedError {
  const reason = systemCode(thrown) ?? "";
  const elsewhere = ELSEWHERE[writer];
  if (reason === "ENOSPC" || reason === "EDQUOT") {
    return new CodedError("NR-HOST-DISK-FULL", `the disk is full: ${path} can't be written (${reason})`, {
      hint: `Free some space, or ${elsewhere}.`,
      cause: thrown,
    });
  }
  return new CodedError("NR-HOST-WRITE", `${path} can't be written: ${errorText(thrown)}`, {
    hint: `Check that the folder exists and is writable, or ${elsewhere}.`,
    cause: thrown,
  });
}

/** Awaits a file system call that writes to `path`. If it fails, throws the error of {@link writeError}. */
export function orWriteError<T>(call: Promise<T>, path: string, writer?: Writer): Promise<T> {
  return call.catch((thrown: unknown) => {
    throw writeError(path, thrown, writer);
  });
}

/**
 * Creates a folder, and those above it, for the owner only.
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export function makePrivateFolder(path: string, writer: Writer): void {
  try {
    mkdirSync(path, { recursive: true, mode: OWNER_ONLY });
  } catch (thrown) {
    throw writeError(path, thrown, writer);
  }
}

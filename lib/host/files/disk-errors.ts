import { CodedError, errorText, systemCode } from "../../core/errors.ts";

/** For each writer, how the user can make it write to another disk. */
const ELSEWHERE = {
  run: "choose another folder with --out DIR",
  task: "choose another path if the task has an option for it (see nomos-run task --list)",
  file: "choose another path",
} as const;
/** The part of the program that writes a file. */
export type Writer = keyof typeof ELSEWHERE;

/**
 * Returns the error for a failed write: NR-HOST-DISK-FULL if the disk or the quota is full, else NR-HOST-WRITE.
 * @param path the file or folder being written
 * @param writer a run, a task, or a command whose user named the file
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

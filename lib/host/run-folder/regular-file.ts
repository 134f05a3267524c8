import { closeSync, constants, fstatSync, openSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { RESTORE } from "../../evidence/stream/event-reader.ts";

/**
 * Opens a file of a run folder for reading. Refuses pipes and devices, which an untrusted folder may contain:
 * reading them might never end.
 * @throws the system's error if the file doesn't exist; CodedError NR-EVIDENCE-ALTERED if it isn't a regular file
 */
export function openRegular(path: string): number {
  let file: number;
  try {
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (cause) {
    const code = systemCode(cause);
    if (code === undefined || code === "ENOENT") throw cause;
    throw new CodedError("NR-EVIDENCE-ALTERED", `${basename(path)} can't be read: ${errorText(cause)}`, {
      at: path,
      hint: RESTORE,
      cause,
    });
  }
  if (fstatSync(file).isFile()) return file;
  closeSync(file);
  throw new CodedError("NR-EVIDENCE-ALTERED", `${basename(path)} is not a regular file`, { at: path, hint: RESTORE });
}

/** Opens a file of a run folder for the duration of `use`. @throws the errors of {@link openRegular} */
export function withRegular<T>(path: string, use: (file: number) => T): T {
  const file = openRegular(path);
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}

/** Returns the text of a file in a run folder. @throws the errors of {@link openRegular} */
export function readRegular(path: string): string {
  return withRegular(path, (file) => readFileSync(file, "utf8"));
}

import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";

/** File descriptors that this process needs per node, for the connections that query and control it. */
const FILES_PER_NODE = 3;
/** File descriptors that this process needs regardless of the number of nodes. */
const OTHER_FILES = 8;

/**
 * Checks that this process may open enough files for this number of nodes. With too few, healthy nodes would seem
 * unresponsive.
 * @throws CodedError NR-HOST-OPEN-FILES
 */
export function checkOpenFiles(nodes: number): void {
  const needed = FILES_PER_NODE * nodes + OTHER_FILES;
  const files: number[] = [];
  try {
    while (files.length < needed) files.push(openSync(devNull, "r"));
  } catch (error) {
    // File descriptors are allocated lowest first, so the last one is just below the limit.
    const limit = Math.max(0, ...files) + 1;
    const metrics = `${limit}, but a run with ${nodes} nodes needs ${limit - files.length + needed}`;
    throw openFilesError(error, `the limit of open files of this process is ${metrics}`) ?? error;
  } finally {
    for (const file of files) closeSync(file);
  }
}

/** Returns the coded error if `thrown` means that too many files are open; null for any other error. */
export function openFilesError(
  thrown: unknown,
  message = "this process has reached its limit of open files",
): CodedError | null {
  // Errors from module loaders and child processes have the code only in their message.
  const code = /\b(EMFILE|ENFILE)\b/.exec(errorText(thrown))?.[1] ?? systemCode(thrown);
  if (code === "EMFILE") {
    return new CodedError("NR-HOST-OPEN-FILES", message, {
      hint: "Raise the limit, for example with ulimit -n 4096, or run fewer nodes.",
      cause: thrown,
    });
  }
  if (code !== "ENFILE") return null;
  return new CodedError("NR-HOST-OPEN-FILES", "this machine has reached its limit of open files", {
    hint: "Close programs that have many files open, or raise fs.file-max.",
    cause: thrown,
  });
}

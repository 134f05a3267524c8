import { appendFileSync, closeSync, ftruncateSync, openSync, readFileSync, statSync, writeSync } from "node:fs";
import { writeError } from "../host/files/disk-errors.ts";
import type { JobSummary } from "./github.ts";

/** Opens the job summary of GitHub Actions; null without a path. Other programs of the step write to the same file. */
export function openJobSummary(path: string | undefined, warn: (text: string) => void): JobSummary | null {
  if (path === undefined || path === "") return null;
  let hasFailed = false;
  const attempt = <T>(act: () => T): T | undefined => {
    try {
      return hasFailed ? undefined : act();
    } catch (error) {
      hasFailed = true;
      warn(`the job summary wasn't written: ${writeError(path, error, "file").message}`);
      return undefined;
    }
  };
  const stats = () => attempt(() => statSync(path, { throwIfNoEntry: false }));
  // Only a regular file can be rewritten. A pipe or a device gets only the final notice.
  const isRewritable = stats()?.isFile() ?? true;
  let notice = "";
  return {
    size: () => stats()?.size ?? 0,
    append: (markdown) => attempt(() => appendFileSync(path, markdown)),
    setNotice(markdown, isLast) {
      if (!isRewritable && !isLast) return;
      // Append the new notice before removing the old one, so that the file has a notice even if this process is
      // killed.
      attempt(() => appendFileSync(path, markdown));
      if (notice !== "") attempt(() => cutOut(path, notice));
      notice = markdown;
    },
  };
}

/** Removes the first occurrence of a text from a file. */
function cutOut(path: string, text: string): void {
  const file = openSync(path, "r+");
  try {
    const content = readFileSync(file);
    const at = content.indexOf(text);
    if (at < 0) return;
    const rest = content.subarray(at + Buffer.byteLength(text));
    writeSync(file, rest, 0, rest.length, at);
    ftruncateSync(file, at + rest.length);
  } finally {
    closeSync(file);
  }
}

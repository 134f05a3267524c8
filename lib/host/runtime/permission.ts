import { CodedError } from "../../core/errors.ts";
import { openFilesError } from "../machine/open-files.ts";

/** Name of the error that Deno throws for a missing permission. */
const NOT_CAPABLE = "NotCapable";

/** Returns a coded error for a missing Deno permission or too many open files; undefined for any other error. */
export function permissionError(thrown: unknown): CodedError | undefined {
  const files = openFilesError(thrown);
  if (files) return files;
  for (let error = thrown; error instanceof Error; error = error.cause) {
    if (error.name !== NOT_CAPABLE) continue;
    const [flag = "-A"] = /--allow-[a-z-]+/.exec(error.message) ?? [];
    const [wanted = ""] = error.message.split(", run again with");
    return new CodedError("NR-HOST-PERMISSION", `Deno denied a permission: ${wanted}`, {
      hint: `Run it with ${flag}, or with -A: a run needs all permissions.`,
      cause: thrown,
    });
  }
  return undefined;
}

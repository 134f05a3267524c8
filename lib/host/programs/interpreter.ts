import { accessSync, constants, existsSync, readSync, statSync } from "node:fs";
import { basename } from "node:path";
import { attempt } from "../files/attempt.ts";
import { ifRegular } from "../run-folder/regular-file.ts";
import { findTool } from "./find-tool.ts";

/** The kernel reads at most this many bytes of a script's `#!` line. */
const LINE_BYTES = 256;
/** The folders that the `env` program searches if PATH isn't set. */
const DEFAULT_PATH = "/bin:/usr/bin";

/** Returns what follows `#!` in a file's first line; undefined if the file is no script. */
export function interpreterLine(path: string): string | undefined {
  const bytes = Buffer.alloc(LINE_BYTES);
  const start = ifRegular(path, (file) => bytes.toString("utf8", 0, readSync(file, bytes))) ?? "";
  return /^#!([^\n]*)/.exec(start)?.[1];
}

/**
 * Explains why a script's `#!` line prevents its start; null if the line is fine. The system's own error blames the
 * script instead of the interpreter.
 */
export function interpreterProblem(script: string): { readonly why: string; readonly hint: string } | null {
  const line = interpreterLine(script);
  if (line === undefined) return null;
  const [program = "", argument = ""] = line.trim().split(/\s+/);
  const problem = (what: string, hint: string) => ({
    why: `the interpreter in its first line, ${line.trim()}, ${what}`,
    hint,
  });
  if (line.endsWith("\r"))
    return problem("wasn't found, because the script has Windows line ends", "Save it with LF line ends.");
  const hint = "Install the interpreter, or write its full path after #!.";
  if (!existsSync(program)) return problem("wasn't found", hint);
  if (!statSync(program).isFile() || attempt(() => accessSync(program, constants.X_OK)) === null)
    return problem("can't be run", hint);
  const isLookedUp = basename(program) === "env" && /^\w[\w.-]*$/.test(argument);
  return isLookedUp && !findTool(argument, { PATH: DEFAULT_PATH })
    ? problem(`wasn't found in ${DEFAULT_PATH}`, hint)
    : null;
}

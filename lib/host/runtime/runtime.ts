import { CodedError } from "../../core/errors.ts";

const deno = process.versions["deno"];
const isDeno = deno !== undefined;

/** The JavaScript runtime of this process. */
export const RUNTIME = {
  name: isDeno ? "Deno" : "Node",
  version: deno ?? process.versions.node,
  /**
   * Arguments for the runtime itself, before the path of the program. Deno gets all permissions: it doesn't reveal which
   * ones it was started with, and can't prompt for any without a terminal.
   */
  startArguments: isDeno ? ["run", "--allow-all", "--quiet"] : ["--disable-warning=ExperimentalWarning"],
  /**
   * True if the runtime remaps the stack positions of a file that has no source map, as if it had compiled that file
   * itself.
   */
  mapsByPath: isDeno,
} as const;

/** The oldest Node version that all our dependencies support. */
const OLDEST_NODE = [22, 19] as const;

/** Returns true if this version of Node, such as `22.19.0`, has everything that the program uses. */
export function isNewEnough(version: string): boolean {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const [oldest, oldestMinor] = OLDEST_NODE;
  return major > oldest || (major === oldest && minor >= oldestMinor);
}

/** Checks the version of Node early, for a clear error. @throws CodedError NR-HOST-NODE if it is too old */
export function requireNode(): void {
  const version = process.versions.node;
  if (isNewEnough(version)) return;
  const message = `this is Node ${version}, but nomos-run needs ${OLDEST_NODE.join(".")} or newer`;
  throw new CodedError("NR-HOST-NODE", message, { hint: "Use a newer Node, or the executable, which includes Node." });
}

import { isAbsolute, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { CodedError, errorText } from "../core/errors.ts";
import { insideExecutable } from "../host/runtime/self.ts";
import { type Place, placesIn } from "../plan/call-site.ts";

/** Folder of this program's modules; null in the executable, which has none on disk. */
const OWN = insideExecutable() ? null : fileURLToPath(new URL("..", import.meta.url));

/**
 * Describes an error from a custom workload or expectation, with the file and line that threw it if the stack shows
 * them.
 */
export function ownErrorText(thrown: unknown): string {
  return errorText(thrown) + sourceSuffix(ownErrorPlace(thrown).source);
}

/** Returns the end of an error's text that names its place. */
export function sourceSuffix(source: Place | undefined): string {
  return source ? ` (${source.file}:${source.line})` : "";
}

/** Returns the place in the user's code that threw an error, as a field for its event. */
export function ownErrorPlace(thrown: unknown): { readonly source?: Place } {
  if (!(thrown instanceof Error) || thrown instanceof CodedError) return {};
  const source = userPlace(String(thrown.stack));
  return source ? { source } : {};
}

/** Returns the innermost frame of a stack that is in the user's own files. */
export function userPlace(stack: string): Place | undefined {
  return [...placesIn(stack)].find(
    ({ file }) => isAbsolute(file) && !file.includes(`${sep}node_modules${sep}`) && !(OWN && file.startsWith(OWN)),
  );
}

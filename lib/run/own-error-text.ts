import { isAbsolute, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { CodedError, errorText } from "../core/errors.ts";
import { insideExecutable } from "../host/runtime/self.ts";
import { placesIn } from "../plan/call-site.ts";

/** Folder of this program's modules; null in the executable, which has none on disk. */
const OWN = insideExecutable() ? null : fileURLToPath(new URL("..", import.meta.url));

/** A place in a file. Lines and columns count from 1. */
export interface Source {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/**
 * Describes an error from a custom workload or expectation, with the file and line that threw it if the stack shows
 * them.
 */
export function ownErrorText(thrown: unknown): string {
  return errorText(thrown) + sourceSuffix(ownErrorPlace(thrown).source);
}

/** Returns the end of an error's text that names its place. */
export function sourceSuffix(source: Source | undefined): string {
  return source ? ` (${source.file}:${source.line})` : "";
}

/** Returns the place in the user's code that threw an error, as a field for its event. */
export function ownErrorPlace(thrown: unknown): { readonly source?: Source } {
  if (!(thrown instanceof Error) || thrown instanceof CodedError) return {};
  const place = [...placesIn(String(thrown.stack))].find(
    ({ path }) => isAbsolute(path) && !path.includes(`${sep}node_modules${sep}`) && !(OWN && path.startsWith(OWN)),
  );
  return place ? { source: { file: place.path, line: Number(place.line), column: Number(place.column) } } : {};
}

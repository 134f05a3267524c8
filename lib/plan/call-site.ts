import { fileURLToPath } from "node:url";

/** Matches a stack frame: `at name (file:line:column)` or `at file:line:column`. */
const FRAME = /^\s*at (?:.*? \()?(?:async )?(.+?):(\d+):(\d+)\)?$/gm;

/**
 * Returns `file:line` of the code that called `call`, a public function that is running now; undefined if the stack trace
 * doesn't show it. Types in scenario files are replaced by blanks, so line numbers match the author's file.
 */
export function callSite(call: (...args: never[]) => unknown): string | undefined {
  const trace: { stack?: string } = {};
  Error.captureStackTrace(trace, call);
  const [place] = placesIn(trace.stack ?? "");
  return place && `${place.path}:${place.line}`;
}

/** Yields the file, line and column of each frame in a stack trace, innermost first. */
export function* placesIn(stack: string): Generator<Readonly<Record<"path" | "line" | "column", string>>> {
  for (const [, place = "", line = "", column = ""] of stack.matchAll(FRAME)) {
    yield { path: pathOf(place), line, column };
  }
}

/** Converts a module URL to a path. Drops the query string, which loaders add to tell versions apart. */
function pathOf(place: string): string {
  if (!place.startsWith("file:")) return place;
  const url = new URL(place);
  url.search = "";
  return fileURLToPath(url);
}

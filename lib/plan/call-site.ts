import { fileURLToPath } from "node:url";

/** Matches a stack frame: `at name (file:line:column)` or `at file:line:column`. */
const FRAME = /^\s*at (?:.*? \()?(?:async )?(.+?):(\d+):\d+\)?$/gm;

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

/**
 * Yields the locations in a stack trace, innermost first. Node's modules and the bundled program appear under their own
 * names.
 */
export function* placesIn(stack: string): Generator<{ readonly path: string; readonly line: string }> {
  for (const [, place = "", line = ""] of stack.matchAll(FRAME)) yield { path: pathOf(place), line };
}

/** Returns a module's path. Loaders name modules by URL, and may add a query to distinguish versions. */
function pathOf(place: string): string {
  if (!place.startsWith("file:")) return place;
  const url = new URL(place);
  url.search = "";
  return fileURLToPath(url);
}

import { fileURLToPath } from "node:url";

/** Matches a stack frame: `at name (file:line:column)` or `at file:line:column`. */
const FRAME = /^\s*at (?:.*? \()?(?:async )?(.+?):(\d+):(\d+)\)?$/gm;

let given: { readonly site: string | undefined } | undefined;

/**
 * Runs `work` so that the builder calls in it are attributed to a line that isn't on the stack, such as a line of a
 * feature file.
 */
export function atSite<T>(site: string | undefined, calls: () => T): T {
  const outer = given;
  given = { site };
  try {
    return calls();
  } finally {
    given = outer;
  }
}

/**
 * Returns `file:line` of the code that called `call`, a public function that is running now; undefined if the stack trace
 * doesn't show it. Types in scenario files are replaced by blanks, so line numbers match the author's file.
 */
export function callSite(call: (...args: never[]) => unknown): string | undefined {
  if (given) return given.site;
  const trace: { stack?: string } = {};
  Error.captureStackTrace(trace, call);
  const [place] = placesIn(trace.stack ?? "");
  return place && `${place.file}:${place.line}`;
}

/** Returns the places of the calls that led to `call`, which is running now, innermost first. */
export function callStack(call: (...args: never[]) => unknown): Place[] {
  if (given) {
    const [, file, line] = /^(.*):(\d+)$/s.exec(given.site ?? "") ?? [];
    return file === undefined ? [] : [{ file, line: Number(line), column: 1 }];
  }
  const trace: { stack?: string } = {};
  Error.captureStackTrace(trace, call);
  return [...placesIn(trace.stack ?? "")];
}

/** The position of a call. Lines and columns count from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** Yields the place of each frame in a stack trace, innermost first. */
export function* placesIn(stack: string): Generator<Place> {
  for (const [, place = "", line, column] of stack.matchAll(FRAME)) {
    yield { file: pathOf(place), line: Number(line), column: Number(column) };
  }
}

/** Converts a module URL to a path. Drops the query string, which loaders add to tell versions apart. */
function pathOf(place: string): string {
  if (!place.startsWith("file:")) return place;
  const url = new URL(place);
  url.search = "";
  return fileURLToPath(url);
}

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
export function ownError(thrown: unknown, intro = ""): { text: string; source?: Place; unplaced?: string } {
  // For a rejected `import()`, take the source line from the error itself, because the stack doesn't show it.
  if (thrown instanceof CodedError && thrown.code === "NR-HOST-SCENARIO-IMPORT" && thrown.at !== undefined)
    return { text: `${intro}${thrown.message} (${thrown.at}). ${thrown.hint ?? ""}`.trimEnd() };
  const unplaced = intro + errorText(thrown);
  const source = thrown instanceof Error && !(thrown instanceof CodedError) && userPlace(String(thrown.stack));
  return source ? { text: unplaced + sourceSuffix(source), source, unplaced } : { text: unplaced };
}

function sourceSuffix(source: Place | undefined): string {
  return source ? ` (${source.file}:${source.line})` : "";
}

/** Returns the innermost frame of a stack that is in the user's own files. */
export function userPlace(stack: string): Place | undefined {
  return userPlaces(stack)[0];
}

/** Returns all calls in the user's own files, innermost first. */
export function userPlaces(stack: string): Place[] {
  return [...placesIn(stack)].filter(isUsers);
}

function isUsers(place: Place): boolean {
  return isAbsolute(place.file) && !place.file.includes(`${sep}node_modules${sep}`) && !isOurs(place);
}

function isOurs({ file }: Place): boolean {
  return file.startsWith(OWN ?? "nomos-run:");
}

function framesOf(thrown: unknown): readonly Place[] {
  return thrown instanceof Error ? [...placesIn(String(thrown.stack))] : [];
}

/** Returns a coded error if the user's code, or a package that it called, threw this. */
export function scenarioError(thrown: unknown): CodedError | undefined {
  if (thrown instanceof CodedError) return undefined;
  // nomos-run throws only Error objects, so any other value comes from the user's code.
  if (!(thrown instanceof Error)) return blamed("the scenario's code threw", thrown, undefined);
  const first = framesOf(thrown).find((place) => isUsers(place) || isOurs(place));
  return first && isUsers(first) ? blamed("the scenario's code threw", thrown, first) : undefined;
}

/** Returns the error that ends a command after an uncaught exception, or a rejected promise that nobody awaits. */
export function uncaughtError(thrown: unknown): CodedError {
  const frames = framesOf(thrown);
  const place = frames.find(isUsers);
  // Blame the user for a coded error even if its stack shows no user code. That happens when a call isn't awaited.
  const isBug = thrown instanceof CodedError ? thrown.code === "NR-CORE-INTERNAL" : frames.some(isOurs);
  if (place || !isBug) return blamed("uncaught error", thrown, place);
  return new CodedError("NR-CORE-INTERNAL", `uncaught error: ${errorText(thrown)}`, {
    hint: "This is a bug in nomos-run. --debug shows where it comes from.",
    cause: thrown,
  });
}

function blamed(what: string, thrown: unknown, place: Place | undefined): CodedError {
  const hint = place
    ? "Correct that line. Await each promise, and catch errors in timers and listeners."
    : "Its stack names no line. Look for a promise that the scenario doesn't await, or a timer or listener that throws.";
  return new CodedError("NR-RUN-OWN-CODE", `${what}: ${errorText(thrown)}${sourceSuffix(place)}`, {
    hint,
    cause: thrown,
  });
}

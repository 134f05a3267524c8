/**
 * Tracks which of the user's modules is running its top-level code. Loader hooks see only how modules are found and
 * read.
 */

import { fileURLToPath } from "node:url";
import { isInPackage } from "./imports.ts";
import { IMPORTS, LOADED, withImports } from "./loaded-files.ts";

/**
 * A listener that is notified when a user's module is imported or has run, so that side effects can be attributed to
 * that module.
 */
export interface ModuleListener {
  /** Code of this module has run since the last call. */
  ran(url: string): void;
  /** This module is about to be imported. Its code won't run again if an earlier file has imported it. */
  reached(url: string): void;
}

const listeners = new Set<ModuleListener>();
/** The URLs of the instrumented modules whose top-level code hasn't finished. */
const unfinished = new Set<string>();
const FINISHED = "nomos-run.finished";

export function listenToModules(listener: ModuleListener): Disposable {
  listeners.add(listener);
  return { [Symbol.dispose]: () => void listeners.delete(listener) };
}

/** Tells the listeners of an import. */
export function noteImport(url: string, importer?: string): void {
  for (const listener of listeners) {
    if (importer !== undefined) listener.ran(importer);
    listener.reached(url);
  }
}

/** Appends a statement that reports the end of a module's top-level code. Lines and columns stay as they are. */
export function withEndMark(url: string, code: string): string {
  unfinished.add(url);
  Reflect.set(globalThis, Symbol.for(FINISHED), finished);
  // Use `globalThis.Symbol`, because the module may declare its own `Symbol`.
  const mark = `\n;globalThis[globalThis.Symbol.for("${FINISHED}")](${JSON.stringify(url)});\n`;
  // Insert the statement before the source map, because Deno reads a source map only from the last line.
  const map = /\n\/\/# sourceMappingURL=\S+\s*$/.exec(code)?.index ?? code.length;
  return code.slice(0, map) + mark + code.slice(map);
}

function finished(url: string): void {
  unfinished.delete(url);
  for (const listener of listeners) listener.ran(url);
}

/**
 * Returns the user's file that keeps a module from loading. Adds the line number if that file has only one top-level
 * `await`.
 */
export function waitingPlace(root: string): string {
  const isWaiting = (url: string) => unfinished.has(url) && !isInPackage(url);
  const waitsForImport = (url: string) => [...(IMPORTS.get(url) ?? [])].some(isWaiting);
  const url = [...withImports(root)].find((one) => isWaiting(one) && !waitsForImport(one)) ?? root;
  const lines = LOADED.get(url)?.text.split("\n") ?? [];
  const awaits = lines.flatMap((line, i) => (/^(?![\s/]).*\bawait\b/.test(line) ? [i + 1] : []));
  return awaits.length === 1 ? `${fileURLToPath(url)}:${awaits[0]}` : fileURLToPath(url);
}

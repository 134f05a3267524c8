/** Tracks the user's files that this process has loaded. */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { attempt } from "../../host/files/attempt.ts";
import { isInPackage, moduleUrl } from "./imports.ts";

/** The content of a file of a scenario. */
export interface Source {
  /** The text, with line endings normalised to LF. */
  readonly text: string;
  /** The text that goes into the scenario's digest: for UTF-8 the whole file, including a byte-order mark. */
  readonly digested: string;
  /** True if the file is UTF-8, so that Node can load it without conversion. */
  readonly isPlain: boolean;
}

/**
 * The files that any scenario has loaded, and what each imports, by URL. Node loads a file only once, so the hooks of a
 * later scenario don't see the files that it shares with an earlier one.
 */
export const LOADED = new Map<string, Source>();
export const IMPORTS = new Map<string, Set<string>>();
/** For each module's URL, the paths at which a new file would fix its last failed import. */
export const MISSING = new Map<string, readonly string[]>();

/** Returns the URL of a module and those of all that it imports, directly or not. */
export function withImports(url: string): ReadonlySet<string> {
  const reached = new Set([url]);
  for (const one of reached) for (const imported of IMPORTS.get(one) ?? []) reached.add(imported);
  return reached;
}

/** The URLs of the files that were imported directly, in the order of their import. */
export const ROOTS: string[] = [];

/** Lists the user's files that these modules have imported so far, including failed imports. */
export function importedBy(roots: readonly string[]): readonly string[] {
  const urls = new Set(roots.flatMap((root) => [...withImports(root)]));
  const missing = [...urls].flatMap((url) => MISSING.get(url) ?? []);
  return [...[...urls].map((url) => fileURLToPath(url)), ...missing].filter((path) => !isInPackage(path));
}

/** Returns a file's text as it was loaded, even if it has been edited since. Null if it can't be read. */
export function loadedText(path: string): string | null {
  return attempt(() => LOADED.get(moduleUrl(path))?.text ?? readFileSync(path, "utf8"));
}

/** Returns the texts of these files and of all that they import, by path. Leaves out files that no scenario has loaded. */
export function loadedWithImports(paths: readonly string[]): ReadonlyMap<string, string> {
  const urls = paths.flatMap((path) => attempt(() => [...withImports(moduleUrl(path))]) ?? []);
  return new Map(
    urls.flatMap((url) => {
      const source = LOADED.get(url);
      return source ? [[fileURLToPath(url), source.text] as const] : [];
    }),
  );
}

/** Returns `sha256:<hex>` of these texts and their paths relative to `folder`. */
export function digestOfSources(texts: ReadonlyMap<string, string>, folder: string): string {
  const hash = createHash("sha256");
  const files = [...texts].map(([path, source]) => `${relative(folder, path)}\0${source.length}\0${source}`);
  for (const file of files.sort()) hash.update(file);
  return `sha256:${hash.digest("hex")}`;
}

/** Returns the location of an import in a file. Comments and other strings may name the same module. */
export function placeOfImport(specifier: string, path: string): string {
  const lines = loadedText(path)?.split("\n") ?? [];
  const quoted = ['"', "'", "`"].map((quote) => quote + specifier + quote);
  const naming = lines.flatMap((text, i) => (quoted.some((one) => text.includes(one)) ? [{ text, line: i + 1 }] : []));
  const literal = naming.find(({ text }) => /^(?!\s*(\/[/*]|\*|import type\b)).*\b(from|import|require)\b/.test(text));
  // If no line names the module, its specifier is computed, so use the line of the first dynamic import.
  const line =
    (literal ?? naming[0])?.line ?? lines.findIndex((text) => /\bimport\((?!\s*["'][^"']*["']\s*[,)])/.test(text)) + 1;
  return line === 0 ? path : `${path}:${line}`;
}

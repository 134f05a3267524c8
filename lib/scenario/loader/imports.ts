import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { CodedError } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { spelledPath } from "../../host/files/paths.ts";
import { readText } from "../../host/files/text-file.ts";
import type { SettingsReader } from "./typescript-settings.ts";

const IS_PATH = /^(\.\.?(\/|$)|\/)/;

/** Returns true if a file is part of an installed package, which is built and needs no tsconfig.json. */
export function isInPackage(path: string): boolean {
  return path.includes("/node_modules/");
}

/**
 * Resolves an import as TypeScript does: by its path, or by `paths` or `baseUrl` of tsconfig.json. Returns the URL of
 * the file; undefined when Node has to resolve the import.
 */
export function importedFile(specifier: string, parent: string, settings: SettingsReader): string | undefined {
  if (IS_PATH.test(specifier)) return fileByPath(specifier, parent);
  if (isInPackage(parent) || isBuiltin(specifier) || URL.canParse(specifier)) return undefined;
  // Skip declaration files, which contain no code to run.
  const file = aliasesOf(specifier, parent, settings)
    .map(fileLike)
    .find((each) => each !== undefined && !/\.d\.[cm]?ts$/.test(each));
  return file === undefined ? undefined : moduleUrl(file);
}

const ANY_IMPORT = /\b(?:from|import|require)\s*\(?\s*["'`](\.\.?\/[^"'`\n]*)["'`]/g;
const LATE_IMPORT = /\b(?:import|require)\s*\(\s*["'`](\.\.?\/[^"'`\n]*)["'`]/g;

function filesNamedIn(path: string, text: string, pattern: RegExp): string[] {
  const urls = [...text.matchAll(pattern)].flatMap(([, specifier = ""]) => fileByPath(specifier, path) ?? []);
  return urls.map((url) => fileURLToPath(url));
}

/** Returns the texts of these files and of all that they import by relative paths. It runs none of them. */
export function readWithImports(paths: readonly string[]): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  const reached = new Set(paths);
  for (const path of reached) {
    const text = isFile(path) ? attempt(() => readFileSync(path, "utf8")) : null;
    if (text === null) continue;
    texts.set(path, text);
    for (const imported of filesNamedIn(path, text, ANY_IMPORT)) reached.add(imported);
  }
  return texts;
}

/** Returns the further files that `import()` or `require()` may load during a run. @param loaded texts by their paths */
export function lateImports(loaded: ReadonlyMap<string, string>): readonly string[] {
  const named = [...loaded].flatMap(([path, text]) => (isInPackage(path) ? [] : filesNamedIn(path, text, LATE_IMPORT)));
  return [...readWithImports(named).keys()].filter((path) => !loaded.has(path));
}

function fileByPath(specifier: string, parent: string): string | undefined {
  const literal = fileLike(resolve(dirname(parent), specifier));
  if (literal !== undefined) return moduleUrl(literal);
  // Node reads the specifier as a URL: `%20` is a space, and a different query after `?` makes a separate module of the
  // same file.
  const url = new URL(specifier, pathToFileURL(parent));
  const path = pathOf(url);
  const file = path === undefined ? undefined : fileLike(path);
  return file === undefined ? undefined : `${moduleUrl(file)}${url.search}${url.hash}`;
}

function aliasesOf(specifier: string, parent: string, settings: SettingsReader): readonly string[] {
  try {
    return settings.settingsFor(parent).aliases(specifier);
  } catch (error) {
    // Node may still resolve the import. If it can't, this tsconfig.json error is reported as the cause.
    if (error instanceof CodedError) return [];
    throw error;
  }
}

/** Finds the file for an import path, which may lack its extension, end in `.js`, or name a folder with a main file. */
function fileLike(path: string): string | undefined {
  const main = mainOf(path);
  return withEnding(path) ?? (main && withEnding(main)) ?? withEnding(join(path, "index"));
}

function withEnding(path: string): string | undefined {
  return [path, `${path}.ts`, path.replace(/\.(m?)js$/, ".$1ts"), `${path}.js`].map(spelledPath).find(isFile);
}

function mainOf(folder: string): string | undefined {
  const manifest = join(folder, "package.json");
  if (!isFile(manifest)) return undefined;
  try {
    const { main } = JSON.parse(readText(manifest)) as { main?: unknown };
    return typeof main === "string" ? join(folder, main) : undefined;
  } catch (error) {
    // Ignore an invalid package.json here; Node reports it if it matters.
    if (error instanceof SyntaxError || error instanceof CodedError) return undefined;
    throw error;
  }
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/** Returns a module's URL after resolving symbolic links, as Node does, so that each file is loaded only once. */
export function moduleUrl(path: string): string {
  return pathToFileURL(realpathSync(path)).href;
}

function pathOf(url: URL): string | undefined {
  try {
    return fileURLToPath(url);
  } catch (error) {
    // The URL can't be converted to a path, because it has a lone `%` or a `%2F`.
    if (error instanceof URIError || error instanceof TypeError) return undefined;
    throw error;
  }
}

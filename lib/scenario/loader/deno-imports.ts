/** Explains the imports that only Deno can load. */

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { parseTsconfig } from "get-tsconfig";
import { CodedError } from "../../core/errors.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { RUNTIME } from "../../host/runtime/runtime.ts";
import { placeOfImport } from "./loaded-files.ts";

const OR_DENO = "Or run nomos-run under Deno.";
const BUILT_IN = ["nomos-run", "zx", "zx/core"];

/** @throws CodedError NR-HOST-SCENARIO-IMPORT for `npm:`, `jsr:` and web addresses, unless this is Deno */
export function refuseDenoScheme(specifier: string, importer: string): void {
  const advice = RUNTIME.name === "Deno" ? undefined : adviceFor(specifier);
  if (advice === undefined) return;
  const message = `only Deno can import ${JSON.stringify(withoutUrlPasswords(specifier))}`;
  const at = placeOfImport(specifier, importer);
  throw new CodedError("NR-HOST-SCENARIO-IMPORT", message, { at, hint: `${advice} ${OR_DENO}` });
}

/** Explains an import that Node couldn't resolve, if an import map has it. */
export function importMapError(specifier: string, importer: string, cause: unknown): CodedError | undefined {
  const entry = RUNTIME.name === "Deno" ? undefined : mapEntry(specifier, importer);
  if (!entry) return undefined;
  const { file, key, target } = entry;
  const star = key.endsWith("/") ? "*" : "";
  const advice =
    adviceFor(target + specifier.slice(key.length)) ??
    `Add "${key}${star}": ["${target}${star}"] to compilerOptions.paths in ${join(dirname(file), "tsconfig.json")}.`;
  const message = `${JSON.stringify(specifier)} comes from the import map in ${file}, which only Deno reads`;
  const at = placeOfImport(specifier, importer);
  return new CodedError("NR-HOST-SCENARIO-IMPORT", message, { at, hint: `${advice} ${OR_DENO}`, cause });
}

/** Says how Node gets the same module; undefined if the specifier has none of Deno's schemes. */
function adviceFor(specifier: string): string | undefined {
  if (/^https?:/i.test(specifier)) return "Save the module in your project, and import it by its path.";
  const [, registry, name = "", version = "", inner = ""] =
    /^(npm|jsr):\/?((?:@[^/]*\/)?[^@/]*)(@[^/]*)?(.*)$/is.exec(specifier) ?? [];
  if (registry === undefined) return undefined;
  if (registry.toLowerCase() === "npm" && BUILT_IN.includes(name + inner))
    return `Drop the prefix, and import "${name}${inner}": it is built in.`;
  const install = registry.toLowerCase() === "npm" ? "npm install" : "npx jsr add";
  const wanted = /^[\w@./-]*$/.test(version) ? name + version : JSON.stringify(name + version);
  return `Install the package with ${install} ${wanted}, and import "${name}${inner}".`;
}

/** Returns Deno's settings files in the folders above a file, the nearest first. */
export function denoFilesAbove(path: string): readonly string[] {
  return foldersAbove(path)
    .flatMap((folder) => [join(folder, "deno.json"), join(folder, "deno.jsonc")])
    .filter((file) => existsSync(file));
}

/** Finds the entry for a specifier in the import maps above a file. A workspace has several. */
function mapEntry(specifier: string, importer: string) {
  for (const config of denoFilesAbove(importer)) {
    const { importMap } = fieldsIn(config);
    const file = typeof importMap === "string" ? resolve(dirname(config), importMap) : config;
    const { imports, scopes } = fieldsIn(file);
    const entries = [imports, ...Object.values(scopes ?? {})].flatMap((map) => Object.entries(map ?? {}));
    for (const [key, target] of entries.toSorted(([a], [b]) => b.length - a.length)) {
      const matches = specifier === key || specifier.startsWith(key.endsWith("/") ? key : `${key}/`);
      if (matches && typeof target === "string") return { file, key, target };
    }
  }
  return undefined;
}

function fieldsIn(file: string): { importMap?: unknown; imports?: object; scopes?: Record<string, object> } {
  try {
    // Parse it as a tsconfig.json, because Deno's configuration files may have comments too.
    return parseTsconfig(file) as object;
  } catch {
    // Ignore an invalid file. The import is then reported as missing.
    return {};
  }
}

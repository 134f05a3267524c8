import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { attempt, codedErrorOf } from "../../host/files/attempt.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { notPlainUtf8, readText } from "../../host/files/text-file.ts";
import { openFilesError } from "../../host/machine/open-files.ts";
import { didYouMean, nearestOrAll } from "../../plan/nearest.ts";
import { methodHint } from "../builder/method-names.ts";
import { refuseCapitals } from "./formats.ts";
import { placeOfImport } from "./loaded-files.ts";
import { isUnresolved, type ScenarioModules } from "./modules.ts";

export type FileKind = "scenario" | "project";

/** Turns an error from loading a scenario into a coded error, with the location in the user's files if known. */
export function scenarioError(
  thrown: unknown,
  modules: ScenarioModules,
  api: readonly string[],
  kind: FileKind,
): CodedError {
  if (thrown instanceof CodedError) return thrown;
  const files = openFilesError(thrown);
  if (files) return files;
  if (isUnresolved(thrown)) return importError(thrown as Error, modules);
  const misnamed = systemCode(thrown) === "ERR_UNKNOWN_FILE_EXTENSION" && / for (.+)$/.exec(errorText(thrown))?.[1];
  const capitals = misnamed && codedErrorOf(() => refuseCapitals(misnamed));
  if (capitals) return capitals;
  if (systemCode(thrown) === "ERR_INVALID_PACKAGE_CONFIG") return manifestError(thrown);
  if (systemCode(thrown) === "ERR_IMPORT_ATTRIBUTE_MISSING")
    return jsonError(jsonFile(thrown as Error), thrown, modules);
  if (thrown instanceof SyntaxError) return linkError(thrown, modules, api) ?? refusedByEngine(thrown, modules);
  const what = thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : errorText(thrown);
  const at = thrown instanceof Error ? placeInUserFile(thrown, modules) : lastFile(modules);
  const method = /\.(\w+) is not a function$/.exec(what)?.[1];
  const meant = method === undefined ? "" : methodHint(method);
  return new CodedError("NR-HOST-SCENARIO-THREW", `the ${kind} file threw ${what}`, {
    at,
    hint: `${meant}The error comes from the file's own code, which runs when it is loaded.`,
    cause: thrown,
  });
}

function importError(error: Error, modules: ScenarioModules): CodedError {
  const failed = modules.importOf(error);
  if (!failed) return new CodedError("NR-HOST-SCENARIO-IMPORT", error.message, { cause: error });
  const { specifier, path } = failed;
  const isPath = /^[./]/.test(specifier);
  const badSettings = isPath ? undefined : codedErrorOf(() => modules.settings.settingsFor(path));
  if (badSettings) return badSettings;
  return new CodedError("NR-HOST-SCENARIO-IMPORT", `there is no module ${JSON.stringify(specifier)}`, {
    at: placeOfImport(specifier, path),
    hint: isPath ? nearestFile(specifier, path) : packageHint(specifier, path, modules),
    cause: error,
  });
}

function nearestFile(specifier: string, path: string): string {
  const wanted = join(dirname(path), specifier);
  const folder = dirname(wanted);
  const entries = attempt(() => readdirSync(folder, { withFileTypes: true }));
  if (entries === null) return `There is no folder ${folder}.`;
  const names = entries
    .filter((entry) => !entry.isDirectory() && entry.name !== basename(path))
    .map(({ name }) => name);
  if (names.length === 0) return `There is no other file in ${folder}.`;
  return nearestOrAll(basename(wanted), names, ` in ${folder}`);
}

/**
 * Explains how to get a missing package. Suggests `npm install` only if a package.json lists the package: otherwise the
 * name may be an alias or a private package, and anyone could have published a package under that name.
 */
function packageHint(specifier: string, path: string, modules: ScenarioModules): string {
  const name = specifier
    .split("/")
    .slice(0, specifier.startsWith("@") ? 2 : 1)
    .join("/");
  const manifest = foldersAbove(path)
    .map((folder) => join(folder, "package.json"))
    .find((each) => dependenciesIn(each).includes(name));
  if (manifest !== undefined) return `${manifest} lists ${name}: run npm install in that folder.`;
  const [alias] = modules.settings.settingsFor(path).aliases(specifier);
  if (alias) return `tsconfig.json maps it to ${alias}, but that file doesn't exist.`;
  return `No package.json lists ${name}, and tsconfig.json has no path alias for it. Add the alias, or install the package if you trust its author.`;
}

function dependenciesIn(manifest: string): readonly string[] {
  try {
    const read = JSON.parse(readText(manifest)) as Readonly<Record<string, object | undefined>>;
    return ["dependencies", "devDependencies", "peerDependencies", "optionalDependencies"].flatMap((kind) =>
      Object.keys(read[kind] ?? {}),
    );
  } catch {
    // Treat a missing or unreadable package.json as having no dependencies.
    return [];
  }
}

/** Returns the error for a package.json that Node can't read. */
function manifestError(cause: unknown): CodedError {
  const path = /^Invalid package config (.+?)\.?$/m.exec(errorText(cause))?.[1] ?? "";
  const hint = "Fix the file. Node reads it to determine the module type of the JavaScript files next to it.";
  try {
    const bytes = readFileSync(path);
    const encoding = notPlainUtf8(bytes, path);
    if (encoding) return encoding;
    JSON.parse(bytes.toString());
  } catch (error) {
    const why = systemCode(error) ?? errorText(error);
    return new CodedError("NR-HOST-SCENARIO-IMPORT", `package.json can't be read: ${why}`, { at: path, hint, cause });
  }
  return new CodedError("NR-HOST-SCENARIO-IMPORT", errorText(cause), { at: path, hint, cause });
}

/** Extracts the JSON file's name from Node's error message. */
function jsonFile({ message }: Error): string {
  const file = /Module "(file:[^"]+)"/.exec(message)?.[1];
  return file === undefined ? "" : basename(fileURLToPath(file));
}

function jsonError(name: string, cause: unknown, modules: ScenarioModules): CodedError {
  const importer = [...modules.sources].find(([, source]) => source.includes(name));
  const line = importer ? importer[1].split("\n").findIndex((text) => text.includes(name)) + 1 : 0;
  return new CodedError("NR-HOST-SCENARIO-IMPORT", `the import of ${name} is missing the JSON type attribute`, {
    at: importer && `${importer[0]}:${line}`,
    hint: `Write: import data from "./${name}" with { type: "json" };`,
    cause,
  });
}

/** Returns the error for a missing export. Node reports the location in the stack, Deno in the message. */
function linkError(error: SyntaxError, modules: ScenarioModules, api: readonly string[]): CodedError | undefined {
  const missing =
    /^The requested module '(.+)' does not provide an export named '(.+?)'(?: at (file:.+):(\d+):\d+)?$/.exec(
      error.message,
    );
  if (!missing) return undefined;
  const [, module = "", name = "", ownFile, ownLine] = missing;
  if (module.endsWith(".json") && name === "default") return jsonError(basename(module), error, modules);
  const [, file = ownFile, line = ownLine] = /^(file:.+):(\d+)\n/.exec(error.stack ?? "") ?? [];
  const at = file === undefined ? lastFile(modules) : `${fileURLToPath(file)}:${line}`;
  const types = 'If it is a type, use "import type".';
  return new CodedError("NR-HOST-SCENARIO-IMPORT", `${module} has no export named ${name}`, {
    at,
    hint: module === "nomos-run" && api.length > 0 ? `${didYouMean(name, api)}${types}` : types,
    cause: error,
  });
}

/** Explains a module that V8 rejected. Modules are compiled one at a time, so it is the last one loaded. */
function refusedByEngine(error: SyntaxError, modules: ScenarioModules): CodedError {
  const last = [...modules.sources].at(-1);
  const explained = last && modules.compiler.explain(...last);
  if (explained) return explained;
  return new CodedError("NR-HOST-SCENARIO-SYNTAX", errorText(error), {
    at: last?.[0],
    hint: "Fix the file; an editor with TypeScript support will highlight the error.",
    cause: error,
  });
}

function lastFile(modules: ScenarioModules): string | undefined {
  return [...modules.sources.keys()].at(-1);
}

/** Returns the location of the innermost stack frame in the scenario's files. */
function placeInUserFile(error: Error, modules: ScenarioModules): string | undefined {
  for (const line of (error.stack ?? "").split("\n")) {
    const frame = /(?:\(|at |async )((?:file:\/\/)?\/.+?):(\d+):\d+\)?$/.exec(line);
    if (!frame) continue;
    const [, place = "", number = ""] = frame;
    const path = place.startsWith("file:") ? fileURLToPath(place) : place;
    if (modules.sources.has(path)) return `${path}:${number}`;
  }
  return undefined;
}

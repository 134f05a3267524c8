import { existsSync, readFileSync } from "node:fs";
import nodeModule, { createRequire } from "node:module";
import { dirname, resolve as resolvePath } from "node:path";
import { fileURLToPath } from "node:url";
import { parseExactly } from "../../core/canonical-json.ts";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { decodeText, LINE_BREAK } from "../../host/files/text-file.ts";
import { wholeZx } from "../../host/programs/whole-zx.ts";
import { RUNTIME } from "../../host/runtime/runtime.ts";
import { insideExecutable } from "../../host/runtime/self.ts";
import { type ScenarioCompiler, scenarioCompiler } from "./compiler.ts";
import { copyFor } from "./copies.ts";
import { importMapError, refuseDenoScheme } from "./deno-imports.ts";
import { importedFile, isInPackage, moduleUrl } from "./imports.ts";
import { digestOfSources, IMPORTS, LOADED, MISSING, ROOTS, type Source, withImports } from "./loaded-files.ts";
import { noteImport, withEndMark } from "./progress.ts";
import { SettingsReader } from "./typescript-settings.ts";

/** Module name under which scenarios import this program's API. */
const API_SPECIFIER = "nomos-run";
const API_URL = "nomos-run:api";
/**
 * The imports that are redirected to this program's own zx. A task couldn't kill commands that another copy started.
 */
const ZX_SPECIFIERS = ["zx", "zx/core"];
const ZX_URL = "nomos-run:zx";
/** Global property that holds a function for each imported feature file, which returns its plans. */
const FEATURES = Symbol.for("nomos-run.features");
/** A virtual module that lets the single executable import files. */
const IMPORTER = "nomos-run:import";

/** The modules of one scenario. */
export interface ScenarioModules {
  /** Imports a file and everything that it imports. @throws any error from loading or running them */
  import(path: string): Promise<Readonly<Record<string, unknown>>>;
  /** Returns the URL under which the scenario imports a file. */
  urlOf(path: string): string;
  /** Returns the text of a file that is no module, and counts it among the sources. @throws CodedError NR-HOST-ENCODING */
  read(path: string): string;
  /** Returns the import that `error` is about, if it couldn't be resolved. */
  importOf(error: Error): FailedImport | undefined;
  readonly compiler: ScenarioCompiler;
  /** Path and text of every loaded file, in loading order. */
  readonly sources: ReadonlyMap<string, string>;
  /** The tsconfig.json settings for the scenario's files. */
  readonly settings: SettingsReader;
  /** Returns `sha256:<hex>` of all loaded files and their paths relative to `folder`. */
  digest(folder: string): string;
}

/** An import that couldn't be resolved. */
export interface FailedImport {
  readonly specifier: string;
  /** The importing file. */
  readonly path: string;
}

/** Registers loader hooks for one scenario. Call this once for each scenario. */
export function scenarioModules(options: {
  api: Readonly<Record<string, unknown>>;
  cacheFolder: string | null;
  /** The scenario file that gets its own copies of the user's modules. */
  owner?: string;
  /** Returns the default export of a feature file that a script imports. */
  importFeature?: (path: string) => Promise<unknown>;
}): ScenarioModules {
  const settings = new SettingsReader();
  const compiler = scenarioCompiler(options.cacheFolder, settings);
  const sources = new Map<string, string>();
  /** Each file's text as it is hashed for the scenario's digest. */
  const digested = new Map<string, string>();
  const errors = new HookErrors();
  /** URLs of the scenario's modules. The hooks must leave all others alone. */
  const ours = new Set<string>();

  /** URLs of the modules that the user's own files import. The inner modules of packages are too many to follow. */
  const followed = new Set<string>();
  const marked = (url: string, code: string) => (followed.has(url) ? withEndMark(url, code) : code);

  const urlOf = (path: string) => copyFor(options.owner, moduleUrl(path));
  const keep = (url: string, source: Source) => {
    const path = fileURLToPath(url);
    LOADED.set(url, source);
    sources.set(path, source.text);
    digested.set(path, source.digested);
  };

  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      if (specifier === API_SPECIFIER) return { url: API_URL, format: "module", shortCircuit: true };
      if (specifier === IMPORTER) return { url: IMPORTER, format: "commonjs", shortCircuit: true };
      if (!ours.has(specifier) && !ours.has(context.parentURL ?? "")) return next(specifier, context);
      const parent = context.parentURL?.startsWith("file:") ? fileURLToPath(context.parentURL) : undefined;
      if (ZX_SPECIFIERS.includes(specifier) && parent !== undefined && !isInPackage(parent))
        return { url: ZX_URL, format: "module", shortCircuit: true };
      const imported = parent === undefined ? undefined : { specifier, path: parent };
      const adopt = (url: string) => {
        ours.add(url);
        if (parent === undefined) return;
        getOrMake(IMPORTS, context.parentURL ?? "", () => new Set()).add(url);
        if (isInPackage(parent)) return;
        followed.add(url);
        noteImport(url, context.parentURL);
      };
      return errors.during(imported, () => {
        if (parent !== undefined) refuseDenoScheme(specifier, parent);
        const isUrl = ours.has(specifier) || parent === undefined;
        const file = isUrl ? specifier : importedFile(specifier, parent, settings);
        if (file === undefined && parent !== undefined && specifier.startsWith(".")) {
          const path = resolvePath(dirname(parent), specifier);
          MISSING.set(context.parentURL ?? "", [path, `${path.replace(/\.js$/, "")}.ts`]);
        }
        // Don't give `require` a per-scenario copy of the module, because copies are told apart by URL and it takes
        // only paths.
        const isRequired = context.conditions.includes("require");
        const own = (url: string) => (isRequired ? url : copyFor(options.owner, url));
        if (file !== undefined && (isTypeScript(file) || file.endsWith(".feature"))) {
          adopt(own(file));
          return { url: own(file), format: "module", shortCircuit: true };
        }
        const found = explaining(imported, () =>
          next(isRequired && file !== undefined ? fileURLToPath(file) : (file ?? specifier), context),
        );
        const resolved = { ...found, url: own(found.url) };
        assertExists(resolved.url);
        // Other code imports Node's built-in modules too, so only files count as part of the scenario.
        if (resolved.url.startsWith("file:")) adopt(resolved.url);
        // A .ts file is an ES module even if package.json says "commonjs", as `npm init` writes it.
        return isTypeScript(resolved.url) ? { ...resolved, format: "module" } : resolved;
      });
    },
    load(url, context, next) {
      if (url === API_URL) return builtInModule(url, options.api);
      if (url === ZX_URL) return builtInModule(url, wholeZx());
      if (url === IMPORTER)
        return { format: "commonjs", source: "module.exports = (s) => import(s)", shortCircuit: true };
      // Declare JSON explicitly. With loader hooks registered, Deno would load a package's required JSON files as
      // scripts.
      if (RUNTIME.name === "Deno" && url.startsWith("file:") && url.endsWith(".json") && !ours.has(url)) {
        return { format: "json", source: readFileSync(fileURLToPath(url), "utf8"), shortCircuit: true };
      }
      if (!ours.has(url) || !url.startsWith("file:")) return next(url, context);
      const path = fileURLToPath(url);
      if (options.importFeature && url.endsWith(".feature")) {
        const open = options.importFeature;
        return featureModule(url, async () => {
          const before = new Set(sources.keys());
          const plans = await open(path);
          // Record the file of step definitions as an import, so that it counts for later scenarios that import this
          // feature.
          IMPORTS.set(url, new Set([...sources.keys()].filter((one) => !before.has(one)).map(moduleUrl)));
          return plans;
        });
      }
      return errors.during(undefined, () => {
        if (isTypeScript(url)) {
          const source = readSource(readFileSync(path), path);
          keep(url, source);
          return { format: "module", source: marked(url, compiler.compile(path, source.text)), shortCircuit: true };
        }
        const loaded = next(url, context);
        if (!loaded.source) return loaded;
        const source = readSource(Buffer.from(loaded.source as string), path);
        keep(url, source);
        if (followed.has(url) && /\.[cm]?js$/.test(path)) return { ...loaded, source: marked(url, source.text) };
        return source.isPlain ? loaded : { ...loaded, source: source.text };
      });
    },
  });

  return {
    compiler,
    sources,
    settings,
    urlOf,
    importOf: (error) => errors.importOf(error),
    read(path) {
      const source = readSource(readFileSync(path), path);
      keep(moduleUrl(path), source);
      return source.text;
    },
    async import(path) {
      const url = urlOf(path);
      ours.add(url);
      followed.add(url);
      ROOTS.push(url);
      noteImport(url);
      try {
        const exports = await importModule(url);
        for (const reached of withImports(url)) {
          const source = LOADED.get(reached);
          if (source) keep(reached, source);
        }
        return exports;
      } catch (error) {
        throw errors.original(error);
      }
    },
    digest: (folder) => digestOfSources(digested, folder),
  };
}

/** Resolves an import. If that fails and an import map has the module, the error says so. */
function explaining<T>(imported: FailedImport | undefined, resolve: () => T): T {
  try {
    return resolve();
  } catch (error) {
    throw (
      (imported && !isInPackage(imported.path) && importMapError(imported.specifier, imported.path, error)) || error
    );
  }
}

/** Returns a module whose default export is the result of `open`. */
function featureModule(url: string, open: () => Promise<unknown>) {
  const global = globalThis as { [FEATURES]?: Record<string, typeof open> };
  global[FEATURES] = { ...global[FEATURES], [url]: open };
  const source = `export default await globalThis[Symbol.for("nomos-run.features")][${JSON.stringify(url)}]();`;
  return { format: "module", source, shortCircuit: true };
}

/** Imports a module. Code in the single executable can't import files directly, so it uses a virtual module. */
function importModule(url: string): Promise<Readonly<Record<string, unknown>>> {
  if (!insideExecutable()) return import(url) as Promise<Record<string, unknown>>;
  const importer = createRequire(import.meta.url)(IMPORTER) as (url: string) => Promise<Record<string, unknown>>;
  return importer(url);
}

/** Returns a module that exports values of this program, which it reads from a global property. */
function builtInModule(url: string, values: Readonly<Record<string, unknown>>) {
  Reflect.set(globalThis, Symbol.for(url), values);
  const source = `export const { ${Object.keys(values).join(", ")} } = globalThis[Symbol.for("${url}")];`;
  return { format: "module", source, shortCircuit: true };
}

function isTypeScript(url: string): boolean {
  return url.startsWith("file:") && /\.m?ts$/.test(new URL(url).pathname);
}

/** Throws if a file is missing. Node does so by itself, but Deno resolves imports without checking. */
function assertExists(url: string): void {
  if (!url.startsWith("file:") || existsSync(fileURLToPath(url))) return;
  throw Object.assign(new Error(`there is no file ${url}`), { code: "ERR_MODULE_NOT_FOUND" });
}

/** Returns true if Node threw this error because it couldn't resolve an import. */
export function isUnresolved(error: unknown): boolean {
  return ["ERR_MODULE_NOT_FOUND", "ERR_UNSUPPORTED_DIR_IMPORT"].includes(systemCode(error) ?? "");
}

/** Remembers errors that loader hooks throw. Deno replaces them with new errors that contain the same message. */
class HookErrors {
  readonly #thrown = new Map<Error, FailedImport | undefined>();

  /** Runs a hook. @param imported the import that the hook resolves, if any */
  during<T>(imported: FailedImport | undefined, hook: () => T): T {
    try {
      return hook();
    } catch (error) {
      if (error instanceof Error && error.message !== "") this.#thrown.set(error, imported);
      throw error;
    }
  }

  importOf(error: Error): FailedImport | undefined {
    return this.#thrown.get(error);
  }

  /** Returns the original hook error that Deno replaced with `error`, or else `error` itself. */
  original(error: unknown): unknown {
    if (!(error instanceof Error) || this.#thrown.has(error)) return error;
    return [...this.#thrown.keys()].findLast(({ message }) => error.message.includes(message)) ?? error;
  }
}

/**
 * Decodes a file of a scenario.
 * @throws CodedError NR-HOST-ENCODING; NR-HOST-SCENARIO-SYNTAX, NR-HOST-SCENARIO-IMPORT for JSON
 */
export function readSource(bytes: Buffer, path: string): Source {
  const asUtf8 = bytes.toString();
  // Packages are loaded as published, even if their comments are in another encoding.
  if (isInPackage(path)) return { text: asUtf8, digested: asUtf8, isPlain: true };
  const decoded = decodeText(bytes, path);
  if (path.endsWith(".json")) checkJson(decoded, path);
  const isUtf8 = asUtf8.endsWith(decoded);
  return {
    text: decoded.replaceAll(LINE_BREAK, "\n"),
    digested: isUtf8 ? asUtf8 : decoded,
    isPlain: isUtf8,
  };
}

function checkJson(text: string, path: string): void {
  try {
    parseExactly(text, (digits) => {
      const line = text.slice(0, text.indexOf(digits)).split(LINE_BREAK).length;
      throw new CodedError("NR-HOST-SCENARIO-IMPORT", `${digits} has too many digits and would be rounded`, {
        at: `${path}:${line}`,
        hint: `Write it as a string, "${digits}", and convert it with BigInt().`,
      });
    });
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    throw new CodedError("NR-HOST-SCENARIO-SYNTAX", `the file is not valid JSON: ${errorText(cause)}`, {
      at: path,
      hint: "Fix the file; an editor will highlight the error.",
      cause,
    });
  }
}

import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import nodeModule from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { CodedError, systemCode } from "../../core/errors.ts";
import { attempt, codedErrorOf } from "../../host/files/attempt.ts";
import { isPrivateFolder } from "../../host/files/private-folder.ts";
import { RUNTIME } from "../../host/runtime/runtime.ts";
import { writeCacheFile } from "./cache-file.ts";
import { esbuildBinaries } from "./esbuild-binary.ts";
import { SettingsReader } from "./typescript-settings.ts";

/** Compiles TypeScript to JavaScript, one file at a time. */
export interface ScenarioCompiler {
  /**
   * Returns the JavaScript of a file. Either line numbers are preserved, or the code has a source map.
   * @throws CodedError NR-HOST-SCENARIO-SYNTAX, NR-HOST-SCENARIO-COMPILE
   */
  compile(path: string, source: string): string;
  /** Asks esbuild why V8 rejected a file; undefined if esbuild finds no error. */
  explain(path: string, source: string): CodedError | undefined;
}

/** Matches anything that looks like a decorator. */
const DECORATOR = /(^|[\s{(;])@[A-Za-z_$]/m;
/** Matches comments, and also string literals, because `/*` doesn't begin a comment in them. */
const TEXT_OR_COMMENT =
  /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|'[^'\\\n]*(?:\\.[^'\\\n]*)*'|`[^`\\]*(?:\\[^][^`\\]*)*`|\/\*[^]*?\*\/|\/\/.*/g;

/** @param cacheFolder folder for compiled files; null for no cache */
export function scenarioCompiler(cacheFolder: string | null, settings = new SettingsReader()): ScenarioCompiler {
  const cache = openCompileCache(cacheFolder);
  return {
    compile(path, source) {
      const decorators = decoratorsOf(path, source, settings);
      const key = JSON.stringify(["4", RUNTIME.name, RUNTIME.version, path, decorators, source]);
      const known = cache.get(key);
      const blanked = known ?? (decorators === "none" ? strip(path, source, "strip") : null);
      const code = blanked ?? transform(path, source, decorators, cacheFolder);
      if (known === null) cache.put(key, code);
      // Enable source maps only when needed, because they slow down every stack trace.
      if (code.includes("//# sourceMappingURL=data:")) process.setSourceMapsEnabled(true);
      return code;
    },
    explain: (path, source) =>
      codedErrorOf(() => transform(path, source, decoratorsOf(path, source, settings), cacheFolder)),
  };
}

/** The kind of decorators in a file. Removing the types leaves decorators in the code, and V8 doesn't support them. */
type Decorators = "none" | "standard" | "legacy";

function decoratorsOf(path: string, source: string, settings: SettingsReader): Decorators {
  const code = source.replaceAll(TEXT_OR_COMMENT, (found) => (found.startsWith("/") ? "" : found));
  if (!DECORATOR.test(code)) return "none";
  return settings.settingsFor(path).legacyDecorators ? "legacy" : "standard";
}

/**
 * Removes the types from a source with Node: `strip` replaces them with spaces, `transform` also compiles enums and the
 * like. Returns null if the source has syntax that the mode doesn't support.
 */
function strip(path: string, source: string, mode: "strip" | "transform"): string | null {
  const sourceUrl = pathToFileURL(path).href;
  try {
    const code = nodeModule.stripTypeScriptTypes(source, {
      mode,
      sourceUrl,
      ...(mode === "transform" && { sourceMap: true }),
    });
    return mode === "strip" && RUNTIME.mapsByPath ? `${code}\n${sameLinesMap(sourceUrl, source)}` : code;
  } catch (error) {
    if (systemCode(error) === "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX") return null;
    if (!(error instanceof SyntaxError)) throw error;
    throw syntaxError(path, source, error.message, placeOfStripper(error.stack ?? "", source), error);
  }
}

/**
 * Returns a source map comment that maps each line of the code to the same line of its source, always to column 0.
 * Without it, Deno maps positions in a .ts file as if it had compiled the file itself, even if a loader hook did.
 */
function sameLinesMap(url: string, code: string): string {
  // Each segment is relative to the previous one: AAAA is the first line of the only source, AACA the next line.
  const mappings = `AAAA${";AACA".repeat(code.split("\n").length - 1)}`;
  const map = { version: 3, sources: [url], names: [], mappings };
  return `//# sourceMappingURL=data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString("base64")}`;
}

/** Compiles a source with esbuild, including a source map; with Node if esbuild can't run. */
function transform(path: string, source: string, decorators: Decorators, cacheFolder: string | null): string {
  const problems: string[] = [];
  for (const esbuild of esbuildBinaries(cacheFolder)) {
    const { stdout, stderr, status, error } = runEsbuild(esbuild, path, source, decorators);
    if (status === 0) return stdout;
    // If esbuild can't run, try the next copy. The folder may be mounted noexec, or the binary may be for another
    // system.
    if (error || status !== 1) {
      problems.push(`${esbuild}: ${error?.message ?? `exited with code ${status}`}`);
      continue;
    }
    const { message, place } = firstOfEsbuild(stderr, source);
    throw syntaxError(path, source, message, place);
  }
  // Node compiles enums, namespaces and parameter properties, but not decorators, which V8 rejects.
  const code = decorators === "none" ? strip(path, source, "transform") : null;
  if (code !== null) return code;
  const why = problems.length > 0 ? `: ${problems.join("; ")}` : "";
  const message = `${path} has decorators, which need esbuild, but esbuild can't run${why}`;
  throw new CodedError("NR-HOST-SCENARIO-COMPILE", message, {
    hint: "Set XDG_CACHE_HOME or TMPDIR to a folder that only you can write to and that isn't mounted noexec.",
  });
}

function runEsbuild(program: string, path: string, source: string, decorators: Decorators) {
  const tsconfig = { compilerOptions: { experimentalDecorators: decorators === "legacy" } };
  const args = [
    "--loader=ts",
    "--target=node24",
    "--sourcemap=inline",
    "--sources-content=false",
    `--sourcefile=${path}`,
    `--tsconfig-raw=${JSON.stringify(tsconfig)}`,
    "--log-level=error",
    "--color=false",
  ];
  return spawnSync(program, args, { input: source, encoding: "utf8", maxBuffer: 1 << 28 });
}

/** A position in a source file. Lines and columns start at 1. */
interface Place {
  readonly line: number;
  readonly column: number;
}

/** Creates a syntax error with its location and an excerpt of the source line. */
function syntaxError(
  path: string,
  source: string,
  message: string,
  place: Place | undefined,
  cause?: unknown,
): CodedError {
  return new CodedError("NR-HOST-SCENARIO-SYNTAX", message, {
    at: place === undefined ? path : `${path}:${place.line}:${place.column}`,
    ...(place === undefined ? {} : { excerpt: excerptOf(source, place) }),
    hint: "Fix the file; an editor with TypeScript support will highlight the error.",
    cause,
  });
}

/** Width of a tab in spaces, as Node's type stripper counts it. */
const TAB = "    ";

/** Parses the position from a stack trace of Node's type stripper: `file:///a.ts:3`, source lines, then carets. */
function placeOfStripper(stack: string, source: string): Place | undefined {
  const line = Number(/:(\d+)\n/.exec(stack)?.[1] ?? Number.NaN);
  if (Number.isNaN(line)) return undefined;
  const mark = /^ *\^+ *$/m.exec(stack)?.[0].indexOf("^") ?? 0;
  const text = source.split("\n")[line - 1] ?? "";
  const isBefore = (end: number) => text.slice(0, end).replaceAll("\t", TAB).length <= mark;
  let column = 1;
  while (column <= text.length && isBefore(column)) column += 1;
  return { line, column };
}

/** Returns the location and message of the first error in esbuild's output. */
function firstOfEsbuild(stderr: string, source: string): { message: string; place: Place | undefined } {
  const [, message = stderr.trim()] = /\[ERROR\] (.+)/.exec(stderr) ?? [];
  const found = /^ {4}.+?:(\d+):(\d+):$/m.exec(stderr);
  if (!found) return { message, place: undefined };
  const line = Number(found[1]);
  // esbuild counts columns in bytes, from 0.
  const before = Buffer.from(source.split("\n")[line - 1] ?? "").subarray(0, Number(found[2]));
  return { message, place: { line, column: before.toString().length + 1 } };
}

function excerptOf(source: string, { line, column }: Place): string {
  const text = (source.split("\n")[line - 1] ?? "").replace(/\r$/, "");
  const margin = " ".repeat(String(line).length);
  // Keep tabs, so that the caret lines up at any tab width.
  const indent = text.slice(0, column - 1).replaceAll(/[^\t]/g, " ");
  return `${line} | ${text}\n${margin} | ${indent}^`;
}

/** Maximum number of compiled files to keep. */
const MAX_FILES = 500;

/** A disk cache of compiled JavaScript. A key is a single line with all inputs. Entries may be evicted at any time. */
interface CompileCache {
  get(key: string): string | null;
  put(key: string, code: string): void;
}

/**
 * Opens the cache in this folder; null means no cache. Folders that can't be written to are ignored, and so are folders
 * that others can write to, because the program runs the code in them.
 */
function openCompileCache(folder: string | null): CompileCache {
  const compiled = folder === null ? null : join(folder, "scenarios");
  if (compiled === null || !isPrivateFolder(compiled)) return { get: () => null, put: () => undefined };
  const place = (key: string) => join(compiled, `${checksum(key)}.js`);
  return {
    get(key) {
      const text = attempt(() => readFileSync(place(key), "utf8")) ?? "";
      const [head = ""] = text.split("\n", 1);
      const code = text.slice(head.length + 1);
      return head === headOf(key, code) ? code : null;
    },
    put(key, code) {
      if (writeCacheFile(place(key), `${headOf(key, code)}\n${code}`)) attempt(() => dropSurplus(compiled));
    },
  };
}

/** Returns the first line of a cached file. Its checksum detects a file that a crash has corrupted. */
function headOf(key: string, code: string): string {
  return `// ${checksum(code)} ${key}`;
}

/** Returns the FNV-1a checksum of a text. Avoids `node:crypto`, which takes longer to load than the cache saves. */
function checksum(text: string): string {
  let sum = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), 0x01000193);
  return (sum >>> 0).toString(16).padStart(8, "0");
}

function dropSurplus(folder: string): void {
  const names = readdirSync(folder).filter((name) => /^[\da-f]{8}\.js/.test(name));
  // File names are checksums, so deleting the first ones amounts to random eviction.
  for (const name of names.slice(0, Math.max(0, names.length - MAX_FILES))) rmSync(join(folder, name), { force: true });
}

import { createPathsMatcher, findTsconfig, getTsconfig, type PathsMatcher, type TsConfigResult } from "get-tsconfig";
import { CodedError, errorText } from "../../core/errors.ts";
import { readText } from "../../host/files/text-file.ts";

/** Settings that matter for running a file, from the nearest tsconfig.json and those that it extends. */
export interface TypeScriptSettings {
  /** True if the settings ask for TypeScript's own decorators instead of standard ones. */
  readonly legacyDecorators: boolean;
  /** Returns the paths that `paths` or `baseUrl` map an import to, best first. */
  aliases(specifier: string): readonly string[];
}

/** Reads the settings for a scenario's files. */
export class SettingsReader {
  readonly #read = new ReadFiles();

  /** All tsconfig.json files read so far. */
  get files(): ReadonlySet<string> {
    return this.#read.paths;
  }

  /** Returns the settings for a file. @throws CodedError NR-HOST-ENCODING, NR-HOST-SCENARIO-IMPORT if unreadable */
  settingsFor(path: string): TypeScriptSettings {
    const read = this.#read;
    let found: TsConfigResult | null;
    let matcher: PathsMatcher | null;
    try {
      found = getTsconfig(path, "tsconfig.json", read);
      matcher = found && createPathsMatcher(found);
    } catch (cause) {
      if (read.refusal) throw read.refusal;
      const file = findTsconfig(path, "tsconfig.json", read);
      throw new CodedError("NR-HOST-SCENARIO-IMPORT", `tsconfig.json can't be used: ${reasonOf(cause)}`, {
        at: file ?? path,
        hint: "Fix it, or install the package that it extends: npm install.",
        cause,
      });
    }
    return {
      legacyDecorators: found?.config.compilerOptions?.experimentalDecorators === true,
      aliases: (specifier) => matcher?.(specifier) ?? [],
    };
  }
}

/** Explains a tsconfig.json error. get-tsconfig throws an unhelpful TypeError if a setting has the wrong type. */
function reasonOf(cause: unknown): string {
  return cause instanceof TypeError
    ? "a setting has the wrong type; each entry in paths must be an array"
    : errorText(cause);
}

/**
 * A cache for get-tsconfig, which looks here for the text of a file before it reads the file itself. Decodes files in
 * the same way as all other user files.
 */
class ReadFiles extends Map<string, unknown> {
  readonly paths = new Set<string>();
  /** The error for a file that can't be decoded. get-tsconfig itself reports only the path. */
  refusal: CodedError | undefined;

  override get(key: string): unknown {
    const path = /^readFileSync:(.+):utf8$/s.exec(key)?.[1];
    if (path === undefined || this.has(key)) return super.get(key);
    try {
      const text = readText(path);
      this.set(key, text);
      this.paths.add(path);
      return text;
    } catch (error) {
      if (error instanceof CodedError) this.refusal = error;
      throw error;
    }
  }
}

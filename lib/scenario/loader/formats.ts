import { extname } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { Exports } from "./exported-plans.ts";
import type { Opening } from "./opening.ts";

/** A kind of scenario file. */
export interface Format {
  /** The extensions that a file of this kind may have if the user names it explicitly. */
  readonly extensions: readonly string[];
  /** Matches the files that are selected when the user runs their whole folder. */
  readonly inFolder: RegExp;
  /** Returns the file's plans, as the exports of a module. */
  open(opening: Opening): Promise<Exports>;
  /** Says why a file in a folder belongs to another tool; null if it is a scenario file. */
  whyForeign?(opening: Opening): Promise<string | null>;
}

const SCRIPT: Format = {
  // A file without an extension is treated as JavaScript.
  extensions: [".ts", ".mts", ".cts", ".js", ".mjs", ".cjs", ""],
  inFolder: /\.scenario\.[cm]?[jt]s$/,
  open: ({ path, modules, importScript }) => importScript(path, modules),
};

// Import the Gherkin parser and its step definitions lazily, because only feature files need them.
const FEATURE: Format = {
  extensions: [".feature"],
  inFolder: /\.feature$/,
  open: async (opening) => (await import("./feature.ts")).openFeature(opening),
  whyForeign: async (opening) => (await import("./feature.ts")).whyForeign(opening),
};

const FORMATS = [SCRIPT, FEATURE];

export function formatOf(path: string): Format | undefined {
  return FORMATS.find(({ extensions }) => extensions.includes(extname(path)));
}

/** Returns true if this file is selected when the user runs its whole folder. */
export function isScenarioFile(path: string): boolean {
  return FORMATS.some(({ inFolder }) => inFolder.test(path));
}

/** Returns true if esbuild can follow the imports of this file. */
export function isScript(path: string): boolean {
  return formatOf(path) === SCRIPT;
}

/** @throws CodedError NR-HOST-SCENARIO-FILE if a file has a known extension, but in capitals */
export function refuseCapitals(file: string): void {
  const extension = extname(file);
  const lower = file.slice(0, file.length - extension.length) + extension.toLowerCase();
  if (formatOf(file) || !formatOf(lower)) return;
  const message = `the name of ${file} ends in ${extension}, but an extension must be in lower case`;
  throw new CodedError("NR-HOST-SCENARIO-FILE", message, { hint: `Rename it to ${lower}.` });
}

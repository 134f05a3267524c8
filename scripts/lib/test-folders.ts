/** A test file's folder says how it runs: `test/FOLDER/`, or `test/needs/COMPONENT/FOLDER/`. */
import { readFileSync } from "node:fs";

/** The tests of a folder that `scripts/test` runs without `--all`. */
type Plain = "all" | "main paths" | "none";

export const FOLDERS = {
  /** Only computes, and is short. Files share processes. */
  unit: "all",
  /** Only computes, for more than two seconds. Files share processes. */
  long: "all",
  /** Whole runs in the simulation. Files share processes. */
  simulated: "all",
  /** Keeps a processor busy with programs that it starts, but runs no node in real time. */
  batch: "main paths",
  /** Tries one part with programs or sockets. Several files run at once. */
  process: "all",
  /** Starts whole commands, or takes many CPU seconds. Several files run at once. */
  runs: "main paths",
  /** Must keep up with short slots in real time. One file runs at a time. */
  paced: "main paths",
  /** Runs in real time with long and mostly idle slots, so that a paced test can run beside it. */
  "long-slots": "main paths",
  /** Needs the whole machine, or disturbs it. */
  alone: "main paths",
  /** Tries an unusual setup, or the files of a release. It runs alone, and only with `--thorough` or `--only`. */
  thorough: "none",
} as const satisfies Record<string, Plain>;
export type Folder = keyof typeof FOLDERS;

export interface TestFile {
  readonly path: string;
  readonly folder: Folder;
  /** What must be installed for this file, or null. */
  readonly component: string | null;
}

const isFolder = (name: string): name is Folder => Object.hasOwn(FOLDERS, name);

/** Describes a file by its path from the project's root. Throws if no folder says how it runs, so that none is left out. */
export function testFile(path: string): TestFile {
  const [, top = "", component = "", inner = ""] = path.split("/");
  if (top === "needs") return { path, component, folder: isFolder(inner) ? inner : "process" };
  if (isFolder(top)) return { path, component: null, folder: top };
  throw new Error(`${path} must be in test/needs or in one of these folders: ${Object.keys(FOLDERS).join(", ")}`);
}

/** Returns true if `scripts/test` runs any test of this file without `--all`. */
export function runsPlainly({ path, folder }: TestFile): boolean {
  if (FOLDERS[folder] === "main paths") return /^import .*\bMAIN_PATH\b/m.test(readFileSync(path, "utf8"));
  return FOLDERS[folder] === "all";
}

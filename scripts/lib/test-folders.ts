/** A test file's folder says how it runs: `test/FOLDER/`, or `test/needs/COMPONENT/FOLDER/`. */
import { readFileSync } from "node:fs";

/** The tests of a folder that `scripts/test` runs without `--all`. */
type Plain = "all" | "main paths" | "none";

export const FOLDERS = {
  /** Short tests that only compute. Their files share processes. */
  unit: "all",
  /** Tests that only compute, for more than two seconds. Their files share processes. */
  long: "all",
  /** Tests that make whole runs in the simulation. Their files share processes. */
  simulated: "all",
  /** Tests that start CPU-heavy programs, but run no node in real time. */
  batch: "main paths",
  /** Tests of one component that use programs or sockets. Several files run at once. */
  process: "all",
  /** Tests that start whole commands, or take many CPU seconds. Several files run at once. */
  runs: "main paths",
  /** Tests that must keep up with short slots in real time. One file runs at a time. */
  paced: "main paths",
  /** Tests in real time with long, mostly idle slots. They can run beside a test with short slots. */
  "long-slots": "main paths",
  /** Tests that need the whole machine, or disturb other tests. */
  alone: "main paths",
  /** Tests of an unusual setup, or of a release's files. They run alone, and only with `--thorough` or `--only`. */
  thorough: "none",
} as const satisfies Record<string, Plain>;
export type Folder = keyof typeof FOLDERS;

/** The folders of `test/needs/`. `scripts/test` knows how to detect each of these components. */
const COMPONENTS = [
  ...["compose", "k8s", "browser", "site", "etcd", "prometheus", "chroot", "machine"],
  ...["vitest", "pytest", "release", "pipelines", "llvm", "glibc", "deno"],
] as const;
export type Component = (typeof COMPONENTS)[number];

export interface TestFile {
  readonly path: string;
  readonly folder: Folder;
  /** What must be installed for this file, or null. */
  readonly component: Component | null;
}

const isFolder = (name: string): name is Folder => Object.hasOwn(FOLDERS, name);

/** Describes a file by its path from the project's root. Throws if no folder says how it runs, so that none is left out. */
export function testFile(path: string): TestFile {
  const [, top = "", needed, inner = ""] = path.split("/");
  if (top === "needs") {
    const component = COMPONENTS.find((name) => name === needed);
    if (component) return { path, component, folder: isFolder(inner) ? inner : "process" };
    throw new Error(`${path} must be in the folder of one of these components: ${COMPONENTS.join(", ")}`);
  }
  if (isFolder(top)) return { path, component: null, folder: top };
  throw new Error(`${path} must be in test/needs or in one of these folders: ${Object.keys(FOLDERS).join(", ")}`);
}

/** Returns true if `scripts/test` runs any test of this file without `--all`. */
export function runsPlainly({ path, folder }: TestFile): boolean {
  if (FOLDERS[folder] === "main paths") return /^import .*\bMAIN_PATH\b/m.test(readFileSync(path, "utf8"));
  return FOLDERS[folder] === "all";
}

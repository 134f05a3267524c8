import { mkdirSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";

const REPOSITORY = resolve(import.meta.dirname, "../..");
const PACKAGES = { "linux-x64": "linux-x64-glibc", "linux-arm64": "linux-arm64-glibc" } as Readonly<
  Record<string, string>
>;
const SYSTEM = `${process.platform}-${process.arch}`;

const CLI = join(REPOSITORY, "cli.ts");

const CACHE = join(REPOSITORY, "node_modules/.cache/deno");

const DENO = join(REPOSITORY, "node_modules/@deno", PACKAGES[SYSTEM] ?? SYSTEM, "deno");

/** Command that runs the sources with Deno. */
export const UNDER_DENO = [DENO, "run", "-A", CLI] as const;

/** Command that runs the same sources with this Node. */
export const UNDER_NODE = [process.execPath, "--disable-warning=ExperimentalWarning", CLI] as const;

/** Returns an environment with Deno as the only program on the PATH and a home below this folder. */
export function denoAlone(folder: string): Record<string, string> {
  const bin = join(folder, "bin");
  mkdirSync(bin);
  symlinkSync(DENO, join(bin, "deno"));
  // With an empty cache, Deno compiles all sources first, which takes longer than most tests.
  for (const needed of [CACHE, join(folder, "home/.cache")]) mkdirSync(needed, { recursive: true });
  symlinkSync(CACHE, join(folder, "home/.cache/deno"));
  return { PATH: bin, HOME: join(folder, "home"), NO_COLOR: "1" };
}

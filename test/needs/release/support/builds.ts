import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "./installed.ts";

const SOURCES = [
  "cli.ts",
  "lib",
  "assets",
  "package.json",
  "package-lock.json",
  "build.mjs",
  "scripts",
  "scenarios",
  "docs",
  "examples",
  "CHANGELOG.md",
  "SECURITY.md",
];

/** Copies what a build needs. Links the packages to this checkout's, because installing them takes minutes. */
export function copyCheckout(checkout: string): void {
  mkdirSync(join(checkout, "dist"), { recursive: true });
  for (const name of [...SOURCES, "README.md", "LICENSE-APACHE", "LICENSE-MIT", "tsconfig.json"]) {
    cpSync(join(REPOSITORY, name), join(checkout, name), {
      recursive: true,
      filter: (path) => !path.endsWith("/node_modules"),
    });
  }
  execFileSync("cp", ["-al", realpathSync(join(REPOSITORY, "node_modules")), join(checkout, "node_modules")]);
}

/** Builds a release in a separate checkout, and returns its folder. */
export function release(checkout: string): string {
  copyCheckout(checkout);
  const [kept, own] = [join(REPOSITORY, "dist/.packages"), join(checkout, "dist/.packages")];
  for (const folder of [kept, own]) mkdirSync(folder, { recursive: true });
  // Don't copy the other cached versions of Node: they are large, and a release doesn't include them.
  const needed = readdirSync(kept).filter((name) => !/^node-\d/.test(name));
  for (const name of needed) execFileSync("cp", ["-a", join(kept, name), own]);
  execFileSync(process.execPath, ["build.mjs", "--all"], { cwd: checkout, stdio: "pipe" });
  // Keeps fetched packages for the next build.
  execFileSync("cp", ["-an", own, join(REPOSITORY, "dist")]);
  return join(checkout, "dist/release");
}

interface Program {
  readonly texts: ReadonlyMap<string, string>;
}

/** Imports a module of the build. */
export function buildScript<Exports>(name: string): Promise<Exports> {
  return import(new URL(`../../../../scripts/build/${name}`, import.meta.url).href);
}

/** Compiles the program several times in a folder, and returns the parts whose compiled code ever differed. */
export async function unstableParts(folder: string, times: number): Promise<string[]> {
  const { bundle } = await buildScript<{ bundle: (options: object) => Promise<Program> }>("bundle.mjs");
  const { compileTexts } = await buildScript<{
    compileTexts: (folder: string, program: Program, scenario: string) => void;
  }>("executable.mjs");
  const program = await bundle({ root: REPOSITORY, stamp: { commit: null, inputs: "" } });
  const names = [...program.texts.keys()];
  const [first, ...others] = Array.from({ length: times }, () => {
    compileTexts(folder, program, join(REPOSITORY, "scenarios/smoke.scenario.ts"));
    return names.map((name) => readFileSync(join(folder, `${name}.cache`)));
  });
  return names.filter((_, at) => others.some((again) => !again[at]?.equals(first?.[at] ?? Buffer.alloc(0))));
}

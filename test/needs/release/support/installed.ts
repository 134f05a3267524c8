/** Installs the npm package outside the checkout, and runs it on any version of Node, as its users do. */

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { latestRun, readReport, scenario } from "../../../support/program.ts";

export const REPOSITORY = resolve(import.meta.dirname, "../../../..");
/** The npm package that contains this system's Node. */
export const NODE_PACKAGE = `node-${process.platform}-${process.arch}`;

/** The versions that the gate tests. test/soak/node-versions.ts tests the newest ones of the registry. */
export const PINNED = {
  /** The oldest version that `engines` allows. On it, the command fetches a newer Node. */
  oldest: "20.0.0",
  /** The oldest version that runs the program without fetching another Node. */
  oldestOwn: "22.19.0",
  newest: "26.15.1",
} as const;

const QUIETLY = ["--no-audit", "--no-fund", "--prefer-offline"];

/** Returns the path of a version of Node, fetched once for this checkout. */
export function nodeOf(version: string): string {
  const kept = join(REPOSITORY, "dist/.packages", `node-${version}`);
  const node = join(kept, "package/bin/node");
  if (existsSync(node)) return node;
  mkdirSync(kept, { recursive: true });
  const lab = mkdtempSync(join(kept, ".fetch-"));
  try {
    // Use `npm pack`, because `npm install` takes twice as long.
    const args = ["pack", `${NODE_PACKAGE}@${version}`, "--loglevel=error", ...QUIETLY];
    const archive = execFileSync("npm", args, { cwd: lab, encoding: "utf8", stdio: "pipe" }).trim();
    execFileSync("tar", ["-xzf", archive, "--no-same-owner", "package/bin/node"], { cwd: lab });
    renameSync(join(lab, "package"), join(kept, "package"));
  } finally {
    rmSync(lab, { recursive: true, force: true });
  }
  return node;
}

/**
 * Returns the environment of a user who has this Node on the PATH. It keeps npm's settings and drops those of
 * nomos-run.
 */
export function userWith(node: string, folder: string): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !/^(NOMOS_|LOGOS_|NODE_TEST|NODE_OPTIONS)/.test(name));
  const own = { PATH: `${dirname(node)}:${process.env.PATH}`, XDG_CACHE_HOME: join(folder, "cache") };
  return { ...Object.fromEntries(kept), ...own };
}

/** Packs the package that `build.mjs --npm` has built, and installs the archive in an empty folder. */
export function installPacked(folder: string): void {
  const args = ["pack", join(REPOSITORY, "dist/npm/package"), "--silent"];
  const archive = execFileSync("npm", args, { cwd: folder, encoding: "utf8" }).trim();
  // For a user without a compiler, npm leaves out the optional addons of ssh2, which take long to build.
  install(folder, `./${archive}`, process.execPath, { CC: "false", CXX: "false" });
}

/** Installs the checkout's last commit in an empty folder. npm builds the package with this Node. */
export function installFromGit(folder: string, node: string): void {
  install(folder, `git+file://${REPOSITORY}`, node);
}

function install(folder: string, what: string, node: string, variables: NodeJS.ProcessEnv = {}): void {
  const env = { ...userWith(node, folder), ...variables };
  execFileSync("npm", ["install", ...QUIETLY, "--prefix", folder, what], { cwd: folder, env, stdio: "pipe" });
  copyFileSync(scenario("smoke"), join(folder, "smoke.scenario.ts"));
}

/** Runs the installed command as a shell would. */
export function command(folder: string, node: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  return runIn(folder, join(folder, "node_modules/.bin/nomos-run"), args, { ...userWith(node, folder), ...env });
}

/** Asserts that `npx nomos-run smoke.scenario.ts` passes, and leaves nothing behind. */
export function assertSmokePasses(folder: string, node: string, ...flags: string[]): void {
  const args = ["--no", "--", "nomos-run", "smoke.scenario.ts", ...flags];
  const { status, stdout, stderr } = runIn(folder, "npx", args, userWith(node, folder));
  assert.equal(status, 0, `${stdout}${stderr}`);
  assert.doesNotMatch(stderr, /Warning/);
  const { created, removed } = readReport(latestRun(folder)).inventory;
  assert.ok(created > 0);
  assert.equal(removed, created);
}

/** A user's program that runs a network. */
export const LIBRARY_RUN = `import { run, scenario } from "nomos-run";
const plan = scenario("library").topologyWith((t) => t.networkStar().validators(2)).withRunDuration("90s").build();
const { verdict, inventory } = await run(plan, { profile: "fast" });
console.log(verdict, inventory.created - inventory.removed);`;

/** Asserts that a program which imports the package passes a run, and leaves nothing behind. */
export function assertLibraryPasses(folder: string): void {
  writeFileSync(join(folder, "library.mjs"), LIBRARY_RUN);
  const { stdout, stderr } = runIn(folder, process.execPath, ["library.mjs"], userWith(process.execPath, folder));
  const [verdict, left] = stdout.trimEnd().split(" ");
  assert.equal(verdict, "passed", stderr);
  assert.deepEqual([left, stderr], ["0", ""]);
}

function runIn(cwd: string, program: string, args: readonly string[], env: NodeJS.ProcessEnv) {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, encoding: "utf8", timeout: 600_000 });
  return { status, stdout, stderr };
}

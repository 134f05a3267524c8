import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Debian's names of the compilers for other processors. */
const CROSS_COMPILERS = { x64: "x86_64-linux-gnu-gcc", arm64: "aarch64-linux-gnu-gcc" };
const FLAGS = ["-O2", "-s", "-Wall", "-Wextra", "-Wconversion", "-Wshadow"];
const PARTS = {
  keeper: ["keeper.c", "holds.c", "trial.c"],
  preload: ["-shared", "-fPIC", "preload.c", "waits.c", "timers.c", "sockets.c", "announce.c"],
};
/**
 * The newest glibc that a release may need (2.34). It must be checked, because a compiler's headers can pick newer
 * functions.
 */
const GLIBC_MINOR = 34;

/** @param {string} path */
function checkGlibc(path) {
  for (const [version, minor] of readFileSync(path, "latin1").matchAll(/GLIBC_2\.(\d+)/g)) {
    if (Number(minor) > GLIBC_MINOR) throw new Error(`${path} needs ${version}, but must run with 2.${GLIBC_MINOR}`);
  }
}

/**
 * Compiles the native parts of the fast clock. If that fails, only a release ends with an error. Other builds then lack
 * the clock, and say so when it is needed.
 * @param {object} options
 * @param {string} options.root the checkout
 * @param {string} options.folder receives the files
 * @param {import("./targets.mjs").Target} options.target
 * @param {boolean} [options.isRequired]
 * @param {string[]} [options.flags] further flags for the compiler
 * @returns {Map<string, string>} the path of each file, by its name in the executable and in `dist`
 */
export function compileClock({ root, folder, target, isRequired = false, flags = [] }) {
  const files = new Map();
  if (target.platform !== "linux") return files;
  const compiler = target.isHost ? "cc" : CROSS_COMPILERS[/** @type {"x64" | "arm64"} */ (target.arch)];
  for (const [part, own] of Object.entries(PARTS)) {
    const name = `clock-${part}-${target.name}`;
    const args = [...FLAGS, ...own, ...flags, "-o", join(folder, name), "-ldl", "-pthread"];
    const { status, stderr, error } = spawnSync(compiler, args, { cwd: join(root, "assets/clock"), encoding: "utf8" });
    if (status !== 0) {
      const why = error ? `the C compiler ${compiler} is missing` : stderr.trim();
      if (isRequired) throw new Error(`the fast clock for ${target.name} can't be compiled: ${why}`);
      if (!error) console.error(`nomos-run: this build has no fast clock: ${why}`);
      return new Map();
    }
    if (isRequired) checkGlibc(join(folder, name));
    files.set(name, join(folder, name));
  }
  return files;
}

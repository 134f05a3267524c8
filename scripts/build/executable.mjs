import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, copyFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { PAGE_SCRIPT } from "./report-page.mjs";

/** Marks the place in Node's binary where it looks for its application. Node defines this value. */
const FUSE = "NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2";

/**
 * Flags that make V8 write the same code every time. Otherwise it depends on the order of hash tables, the timing of
 * other threads, and which compiled functions V8 has dropped to save memory.
 */
const SAME_EVERY_TIME = ["--hash-seed=1", "--single-threaded", "--no-flush-bytecode"];

/** The first Node whose single executables can list their assets. */
const OLDEST_NODE = { major: 24, minor: 8 };
/** Longest wait for a new executable to answer, in ms. It takes less than a second. */
const START_MS = 120_000;

const CODE_CACHES = fileURLToPath(new URL("./code-caches.mjs", import.meta.url));
const SEAL_CACHES = fileURLToPath(new URL("./seal-caches.mjs", import.meta.url));

/**
 * Explains why a version of Node can't become the executable; null if it can.
 * @param {string} version such as `24.21.0`
 */
export function validationErrorOf(version) {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  if (major > OLDEST_NODE.major || (major === OLDEST_NODE.major && minor >= OLDEST_NODE.minor)) return null;
  return `this is Node ${version}, but the executable needs ${OLDEST_NODE.major}.${OLDEST_NODE.minor} or newer`;
}

/**
 * Starts an executable and plans a scenario with it, so that the build fails if the program can't run.
 * @param {string} executable
 * @param {string} folder receives its cache
 * @param {string} scenario
 */
export function tryOut(executable, folder, scenario) {
  const env = { XDG_CACHE_HOME: join(folder, "cache") };
  for (const args of [["--version"], ["plan", scenario]]) {
    const ran = spawnSync(executable, args, { cwd: folder, env, encoding: "utf8", timeout: START_MS });
    if (ran.status === 0) continue;
    const how = ran.error?.message ?? `ended with ${ran.signal ?? `exit code ${ran.status}`}`;
    // Drop very long lines: Node quotes the line that threw, which is a whole minified bundle.
    const said = (ran.stderr ?? "").split("\n").filter((line) => line.trim() !== "" && line.length < 500);
    throw new Error([`the new executable doesn't work: nomos-run ${args.join(" ")}: ${how}`, ...said].join("\n  "));
  }
}

/**
 * Writes the program's texts into `folder`, and V8's compiled code of each beside it. Equal texts give equal code.
 * @param {string} folder
 * @param {import("./bundle.mjs").Bundle} program
 * @param {string} scenario planned to find out which functions planning needs
 */
export function compileTexts(folder, { entry, commandLine, together, texts }, scenario) {
  // Planning starts with an empty cache and no other variables, so that it always runs the same functions.
  const env = { XDG_CACHE_HOME: join(folder, "cache") };
  rmSync(env.XDG_CACHE_HOME, { recursive: true, force: true });
  const run = (/** @type {string[]} */ ...args) =>
    execFileSync(process.execPath, args, { cwd: folder, env, stdio: "pipe" });
  for (const [name, source] of texts) writeFileSync(join(folder, name), source);
  const names = [...texts.keys()];
  run(...SAME_EVERY_TIME, CODE_CACHES, JSON.stringify({ entry, commandLine, together, texts: names }), scenario);
  run(SEAL_CACHES, ...names);
}

/**
 * Puts the bundled program into a copy of Node.
 * @param {object} options
 * @param {string} options.folder receives intermediate files
 * @param {import("./targets.mjs").Target} options.target
 * @param {string} options.node the Node that goes into the executable
 * @param {import("./bundle.mjs").Bundle} options.program
 * @param {string} options.scenario planned to find out which functions planning needs
 * @param {Map<string, string>} options.files paths of files to embed unchanged, by asset name
 * @returns {string} path of the executable
 */
export function makeExecutable({ folder, target, node, program, scenario, files }) {
  const run = (/** @type {string[]} */ ...args) => execFileSync(process.execPath, args, { cwd: folder, stdio: "pipe" });
  const { main, texts, page } = program;
  writeFileSync(join(folder, PAGE_SCRIPT), page);
  const assets = [...files, ...program.assets];
  for (const name of [PAGE_SCRIPT, ...texts.keys()]) assets.push([name, name]);
  if (target.isHost) {
    // Precompile only for this machine, because V8's compiled code works only with one V8 version on one kind of
    // processor.
    compileTexts(folder, program, scenario);
    for (const name of texts.keys()) assets.push([`${name}.cache`, `${name}.cache`]);
  } else for (const [name, source] of texts) writeFileSync(join(folder, name), source);
  writeFileSync(join(folder, "main.cjs"), main);
  const config = {
    // This file name appears in stack traces.
    main: "main.cjs",
    output: "application.blob",
    assets: Object.fromEntries(assets.toSorted(([a], [b]) => (a < b ? -1 : 1))),
    disableExperimentalSEAWarning: true,
    // Raise V8's heap limit, which is 4 GiB on any machine and too small for a long run. This flag doesn't invalidate
    // the precompiled code.
    execArgv: ["--disable-warning=ExperimentalWarning", "--max-old-space-size-percentage=75"],
    // Ignore the user's NODE_OPTIONS, which are meant for other programs.
    execArgvExtension: "none",
  };
  writeFileSync(join(folder, "sea.json"), JSON.stringify(config));
  run("--experimental-sea-config", "sea.json");

  const executable = join(folder, "nomos-run");
  copyFileSync(node, executable);
  chmodSync(executable, 0o755);
  const onMac = target.platform === "darwin";
  // Symbols are a sixth of Node's size. Without strip(1) the executable is larger but works the same.
  spawnSync(target.strip, onMac ? ["-x", executable] : ["-s", executable], { stdio: "ignore" });
  if (onMac) execFileSync("codesign", ["--remove-signature", executable]);
  const segment = onMac ? ["--macho-segment-name", "NODE_SEA"] : [];
  const postject = fileURLToPath(import.meta.resolve("postject/dist/cli.js"));
  // Run postject in another process, because it prints warnings about the stripped symbols.
  run(postject, executable, "NODE_SEA_BLOB", "application.blob", "--sentinel-fuse", FUSE, ...segment);
  // Sign the executable on macOS, because Apple's processors run only signed programs.
  if (onMac) execFileSync("codesign", ["--sign", "-", executable]);
  if (target.isHost) tryOut(executable, folder, scenario);
  return executable;
}

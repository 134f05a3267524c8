/**
 * Builds `dist/nomos-run`, the single executable, from the Node that runs this file. Does nothing if no input has
 * changed since the last build. With --npm it builds the npm package instead, in `dist/npm/package`; with --all a
 * release, in `dist/release`.
 *
 * usage: node build.mjs [--npm | --all]
 */
import { createHash } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { bundle } from "./scripts/build/bundle.mjs";
import { compileClock } from "./scripts/build/clock.mjs";
import { declarations, packedTexts } from "./scripts/build/declarations.mjs";
import { makeExecutable, validationErrorOf } from "./scripts/build/executable.mjs";
import { inputDigest } from "./scripts/build/inputs.mjs";
import { withLock } from "./scripts/build/lock.mjs";
import { manual, packManual } from "./scripts/build/manual.mjs";
import { makePackage } from "./scripts/build/npm-package.mjs";
import { quicAddon } from "./scripts/build/quic.mjs";
import { makeRelease } from "./scripts/build/release.mjs";
import { PAGE_SCRIPT, pageScript } from "./scripts/build/report-page.mjs";
import { buildStamp } from "./scripts/build/stamp.mjs";
import { hostTarget } from "./scripts/build/targets.mjs";

/** Time in ms after which a build says what it is doing. */
const SILENCE_MS = 2_000;

// npm may build the package with any Node 20, and the early ones lack `import.meta.dirname`.
const root = dirname(fileURLToPath(import.meta.url));
const dist = join(root, "dist");
const executable = join(dist, "nomos-run");
const record = join(dist, "build.json");

const { values: wants } = parseArgs({
  options: { npm: { type: "boolean", default: false }, all: { type: "boolean", default: false } },
});

/** @typedef {{inputs: string, texts: string, stamp: import("./scripts/build/stamp.mjs").Stamp}} Build */

/** @param {Build} wanted */
function isBuilt({ inputs, texts, stamp }) {
  if (!existsSync(executable) || !existsSync(record)) return false;
  const built = JSON.parse(readFileSync(record, "utf8"));
  return built.inputs === inputs && built.texts === texts && isDeepStrictEqual(built.stamp, stamp);
}

function wantedBuild() {
  const inputs = inputDigest(root);
  // The manual is no part of the stamp, so that images and stored results outlast a change to a page.
  const texts = createHash("sha256")
    .update(JSON.stringify([...manual(root)]))
    .digest("hex");
  return { inputs, texts, stamp: buildStamp(root, inputs) };
}

/**
 * Writes the packed declarations into `folder`, and to the place where the program looks for them when it runs from
 * source.
 * @param {string} folder
 */
async function packDeclarations(folder) {
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const path = join(folder, "declarations.br");
  writeFileSync(path, packedTexts(await declarations({ root, folder, version })));
  copyFileSync(path, join(folder, "copy"));
  renameSync(join(folder, "copy"), join(dist, "declarations.br"));
  return path;
}

/**
 * @param {string} folder
 * @param {Build} wanted
 */
async function makeForThisMachine(folder, { inputs, texts, stamp }) {
  const target = hostTarget();
  const clock = compileClock({ root, folder, target });
  const [program, types] = await Promise.all([bundle({ root, stamp }), packDeclarations(folder)]);
  const files = new Map([
    ["esbuild", join(root, `node_modules/@esbuild/${target.name}/bin/esbuild`)],
    ["declarations.br", types],
    ["manual.br", join(dist, "manual.br")],
    ...clock,
    ...quicAddon(target, (name) => join(root, "node_modules", name), folder),
  ]);
  const scenario = join(root, "scenarios/smoke.scenario.ts");
  const made = makeExecutable({ folder, target, node: process.execPath, program, scenario, files });
  renameSync(made, executable);
  // The program looks for them here when it runs from source.
  for (const [name, path] of clock) renameSync(path, join(dist, name));
  const built = { inputs, texts, stamp, node: process.version, loads: program.loads };
  writeFileSync(join(folder, "build.json"), JSON.stringify(built, null, 2));
  renameSync(join(folder, "build.json"), record);
}

/** @param {Build} wanted */
async function make(wanted) {
  const folder = mkdtempSync(join(dist, ".build-"));
  try {
    // The program looks for these here when it runs from source.
    renameSync(packManual(root, folder), join(dist, "manual.br"));
    writeFileSync(join(folder, PAGE_SCRIPT), (await pageScript(root)).text);
    renameSync(join(folder, PAGE_SCRIPT), join(dist, PAGE_SCRIPT));
    if (wants.all) {
      const [program, types] = await Promise.all([bundle({ root, stamp: wanted.stamp }), packDeclarations(folder)]);
      await makeRelease({ root, dist, ...wanted, program, types });
    } else if (wants.npm) {
      const types = readFileSync(await packDeclarations(folder));
      const clock = compileClock({ root, folder, target: hostTarget() });
      await makePackage({ root, folder: join(folder, "npm"), stamp: wanted.stamp, types, clock });
      rmSync(join(dist, "npm"), { recursive: true, force: true });
      renameSync(join(folder, "npm"), join(dist, "npm"));
    } else await makeForThisMachine(folder, wanted);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

const refusal = wants.npm && !wants.all ? null : validationErrorOf(process.versions.node);
if (refusal !== null) {
  console.error(`nomos-run: ${refusal}\n  scripts/run installs the right Node, and builds with it.`);
  process.exit(3);
}

const always = wants.all || wants.npm;
mkdirSync(dist, { recursive: true });
if (always || !isBuilt(wantedBuild())) {
  const what = wants.all ? "a release" : wants.npm ? "the npm package" : "the executable";
  const notice = setTimeout(() => console.error(`nomos-run: building ${what} ...`), SILENCE_MS);
  try {
    await withLock(join(dist, ".build.lock"), async () => {
      // Another process may have built it meanwhile.
      const wanted = wantedBuild();
      if (always || !isBuilt(wanted)) await make(wanted);
    });
  } finally {
    clearTimeout(notice);
  }
}

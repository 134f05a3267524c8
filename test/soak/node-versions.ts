/** Runs smoke on the newest release of each line of Node that the registry has, and builds with each pinned Node. */

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { copyCheckout } from "../needs/release/support/builds.ts";
import {
  assertLibraryPasses,
  assertSmokePasses,
  command,
  installFromGit,
  installPacked,
  NODE_PACKAGE,
  nodeOf,
  PINNED,
  REPOSITORY,
} from "../needs/release/support/installed.ts";
import { scratch } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

const lineOf = (version: string) => Number.parseInt(version, 10);
const listed = execFileSync("npm", ["view", NODE_PACKAGE, "versions", "--json"], { encoding: "utf8" });
const allowed = (JSON.parse(listed) as string[])
  .filter((version) => /^[\d.]+$/.test(version) && lineOf(version) >= lineOf(PINNED.oldest))
  .toSorted((a, b) => a.localeCompare(b, "en", { numeric: true }));
const lines = [...Map.groupBy(allowed, lineOf).values()];
const newest = lines.flatMap((line) => line.slice(-1));
/**
 * The versions that also get a run in real time. Node's odd major versions are supported for only six months, so only
 * the newest one is included.
 */
const supported = newest.filter((version) => lineOf(version) % 2 === 0 || version === newest.at(-1));

test("the npm package passes the smoke scenario on every supported major version of Node", async (t) => {
  const folder = scratch(t);
  execFileSync(process.execPath, [join(REPOSITORY, "build.mjs"), "--npm"], { stdio: "pipe" });
  installPacked(folder);
  for (const version of [PINNED.oldestOwn, ...supported]) {
    await t.test(`the npm package passes the smoke scenario on Node ${version}`, (own) =>
      undisturbed(own, () => assertSmokePasses(folder, nodeOf(version)), folder),
    );
  }
  const others = lines.flatMap((line) => [...line.slice(0, 1), ...line.slice(-1)]);
  for (const version of new Set(others.filter((each) => !supported.includes(each)))) {
    await t.test(`the npm package passes a simulated run on Node ${version}`, () => {
      const { status, stdout, stderr } = command(folder, nodeOf(version), ["smoke.scenario.ts", "--deployer", "sim"]);
      assert.equal(status, 0, `${stdout}${stderr}`);
    });
  }
});

for (const version of [PINNED.oldest, ...supported]) {
  test(`the command and the library work when Node ${version} installs them from a git URL`, async (t) => {
    const folder = scratch(t);
    installFromGit(folder, nodeOf(version));
    const tools = readdirSync(join(folder, "node_modules")).filter((name) => /^(node-|typescript|@deno)/.test(name));
    assert.deepEqual(tools, []);
    await undisturbed(t, () => assertSmokePasses(folder, nodeOf(version)), folder);
    await undisturbed(t, () => assertLibraryPasses(folder), folder);
  });
}

const toolchain = JSON.parse(readFileSync(join(REPOSITORY, "scripts/toolchain/package.json"), "utf8")) as {
  optionalDependencies: Record<string, string>;
};
const pins = Object.entries(toolchain.optionalDependencies).filter(([name]) => name.startsWith("node-"));

for (const version of new Set(pins.map(([, pinned]) => pinned))) {
  test(`Node ${version}, which scripts/run uses on some system, builds an executable that passes smoke`, (t) => {
    const checkout = scratch(t);
    copyCheckout(checkout);
    execFileSync(nodeOf(version), ["build.mjs"], { cwd: checkout, stdio: "pipe" });
    const args = ["scenarios/smoke.scenario.ts", "--deployer", "sim"];
    const ran = spawnSync(join(checkout, "dist/nomos-run"), args, { cwd: checkout, env: {}, encoding: "utf8" });
    assert.equal(ran.status, 0, `${ran.stdout}${ran.stderr}`);
  });
}

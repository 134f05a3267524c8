import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { STAND_IN } from "./logos-node.ts";
import { latestRun, readReport } from "./program.ts";

const NEWER = { STAND_IN_VERSION: "0.3.2", STAND_IN_PAUSE_FACTOR: "0.05" };

/** Builds of the stand-in, each defined by the environment variables that make it differ. */
export const BUILDS = {
  old: { ...NEWER, STAND_IN_VERSION: "0.3.1" },
  compatible: NEWER,
  "refuses-state": { ...NEWER, STAND_IN_STATE_FORMAT: "1" },
  "refuses-blocks": { ...NEWER, STAND_IN_BLOCK_FORMAT: "1" },
} as const;
export type Build = keyof typeof BUILDS;

/** Writes a build as a program of its own, and returns its path. */
export function writeBuild(folder: string, build: Build): string {
  return writeStandIn(join(folder, `logos-blockchain-node-${build}`), BUILDS[build]);
}

/** Writes a program that runs the stand-in with these variables, and returns its path. */
export function writeStandIn(path: string, env: Readonly<Record<string, string>>): string {
  const variables = Object.entries(env).map(([name, value]) => `${name}='${value}'`);
  writeFileSync(path, `#!/bin/sh\nexport ${variables.join(" ")}\nexec "${STAND_IN}" "$@"\n`, { mode: 0o755 });
  return path;
}

const NAMED = {
  "refuses-state": [
    /^validator-1 ended \S+ after its change from old 0\.3\.1 \[\w{8}\] to new 0\.3\.2 \[\w{8}\]/,
    /validator-1 logged: .*the state has format 0, not 1/,
  ],
  "refuses-blocks": [
    /^new 0\.3\.2 \[\w{8}\] doesn't accept the blocks of old 0\.3\.1 \[\w{8}\]: .* first validator-1 missed block/,
    /validator-1 logged: .*has an unknown format/,
  ],
} as const;

/** Checks that the latest run, which upgraded validator-1, failed and named the incompatibility and all versions. */
export function assertNamed(cwd: string, build: keyof typeof NAMED, output: string): void {
  const { verdict, why, expectations, inventory, errors } = readReport(latestRun(cwd));
  const judged = expectations.find(({ kind }) => kind === "compatibility");
  const [summary, logged] = NAMED[build];
  assert.equal(verdict, "failed", output);
  assert.equal(judged?.outcome, "failed", output);
  assert.match(judged.summary, summary);
  assert.match(judged.findings.join("\n"), logged);
  assert.match(why, /old 0\.3\.1 \S+ on validator-0/);
  assert.match(why, /new 0\.3\.2 \S+ on validator-1/);
  assert.equal(inventory.removed, inventory.created, JSON.stringify({ inventory, errors }));
}

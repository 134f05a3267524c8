import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import test from "node:test";
import { fileURLToPath } from "node:url";
import { engineAddress } from "../../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../../lib/host/docker/engine/engine.ts";
import { toolsImage } from "../../../../lib/host/docker/packet-filter/tools-image.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { scratch } from "../../../support/program.ts";
import { startSecondEngine } from "../second-engine.ts";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));

/** Builds or finds the tools' image and prints the result. */
const PROGRAM = `
import { engineAddress } from "./lib/host/docker/engine/address.ts";
import { connectEngine } from "./lib/host/docker/engine/engine.ts";
import { toolsImage } from "./lib/host/docker/packet-filter/tools-image.ts";
import { systemClock } from "./lib/host/machine/system-clock.ts";
const engine = await connectEngine(engineAddress(process.env), systemClock);
const made = toolsImage(engine, { clock: systemClock });
console.log(JSON.stringify(await made.then(
  ({ name, skipped }) => ({ name, skipped }),
  ({ code, message, hint }) => ({ code, message, hint }),
)));
`;

/** Runs the program as on a machine without the tools, with this folder as the build output. */
function withoutTools(url: string, dist: string): unknown {
  const script = `mount -t tmpfs none /usr/sbin && mount --bind "$1" ${ROOT}/dist && exec "$2" --input-type=module -e "$3"`;
  const args = ["-m", "sh", "-c", script, "sh", dist, process.execPath, PROGRAM];
  const { stdout, stderr } = spawnSync("unshare", args, {
    cwd: ROOT,
    env: { DOCKER_HOST: url, PATH: "/usr/bin:/bin" },
    encoding: "utf8",
  });
  assert.notEqual(stdout, "", stderr);
  return JSON.parse(stdout);
}

const isRoot = process.getuid?.() === 0;

test("the compose backend falls back to an existing image or archive if iptables and tc aren't installed", {
  skip: !isRoot && "needs root",
}, async (t) => {
  const second = await startSecondEngine(t);
  const dist = scratch(t);
  const archive = `nomos-run-tools-image-linux-${process.arch}.tar`;
  const { url } = second.address;
  assert.deepEqual(withoutTools(url, dist), {
    code: "NR-DOCKER-TOOLS",
    message:
      "the engine has no image nomos-run-tools with the tools for network faults, and it can't be built here: this machine has no tc",
    hint: `Load an image of that name with iptables and tc into the engine, or save its archive as ${ROOT}dist/${archive}. On Linux, installing iptables and iproute2 is enough.`,
  });
  const first = await connectEngine(engineAddress({}), systemClock);
  const { name } = await toolsImage(first, { clock: systemClock });
  execFileSync("docker", ["save", "-o", join(dist, archive), name]);
  assert.deepEqual(withoutTools(url, dist), { name, skipped: false });
  assert.deepEqual(withoutTools(url, scratch(t)), { name, skipped: true });
});

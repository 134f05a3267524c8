import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { engineAddress } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../lib/host/docker/engine/engine.ts";
import { buildImage } from "../../../lib/host/docker/images/image.ts";
import { rootFilesOf } from "../../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { scratch } from "../../support/program.ts";

const PROMETHEUS = "/usr/bin/prometheus";

export const noPrometheus = existsSync(PROMETHEUS) ? false : "needs prometheus";

async function build(name: string, file: string, command: readonly [path: string, ...args: string[]]): Promise<string> {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const files = await rootFilesOf({ file, path: command[0] }, systemClock);
  return (await buildImage(engine, { name, files, command })).name;
}

/** Returns an image of this machine's Prometheus. It is large, so it stays in the engine for other tests. */
export function prometheusImage(): Promise<string> {
  return build("nomos-run-test-prometheus", PROMETHEUS, [PROMETHEUS]);
}

/** Builds an image of one of this machine's programs and removes it after the test. */
export async function imageOf(t: TestContext, name: string, file: string, ...first: string[]): Promise<string> {
  const image = await build(`nomos-run-test-${process.pid}:${name}`, file, [`/usr/bin/${name}`, ...first]);
  t.after(() => execFileSync("docker", ["image", "rm", "-f", image]));
  return image;
}

/** Builds a small image with a stub server, because the real programs may not be installed. */
export function serverImage(t: TestContext, name: string, ...first: string[]): Promise<string> {
  const file = join(scratch(t), name);
  execFileSync("cc", ["-pthread", "-o", file, join(import.meta.dirname, "server-stand-in.c")]);
  return imageOf(t, name, file, ...first);
}

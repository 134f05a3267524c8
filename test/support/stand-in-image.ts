import { join } from "node:path";
import { build } from "esbuild";
import type { NamedRecipe } from "../../lib/host/docker/images/image.ts";
import type { RootFile } from "../../lib/host/docker/images/root-files.ts";
import { librariesOf, rootFiles } from "../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";

const NODE = "/usr/bin/node";

export const STAND_IN = join(import.meta.dirname, "../stand-in");

/** Bundles a stand-in into one program of an image. @param first code that runs before it */
export async function standInProgram(name: string, source: string, first = ""): Promise<RootFile> {
  const { outputFiles } = await build({
    entryPoints: [join(STAND_IN, source)],
    bundle: true,
    platform: "node",
    format: "esm",
    banner: {
      js: `#!${NODE}\nconst require = process.getBuiltinModule("node:module").createRequire("/"); ${first}`,
    },
    write: false,
  });
  return { path: `/usr/bin/${name}`, mode: 0o755, content: outputFiles[0]?.text ?? "" };
}

/**
 * Bundles the stand-in of `logos-blockchain-node` for a chain with a block in every other slot. Shortens the time for
 * which peers ignore a restarted node, because that time would otherwise outlast finality in some runs.
 */
export function quickLogosProgram(): Promise<RootFile> {
  return standInProgram("logos-blockchain-node", "main.ts", 'process.env.STAND_IN_PAUSE_FACTOR = "0.05";');
}

/** Returns the recipe of an image with stand-ins. Like the Rust framework's test images, it has an entry point that we can't use. */
export async function standInRecipe(own: readonly RootFile[]): Promise<NamedRecipe> {
  const node = { path: NODE, mode: 0o755, content: { file: process.execPath } };
  const files = rootFiles([node, ...own, ...(await librariesOf([process.execPath], systemClock))]);
  return { name: "nomos-run-stand-in", files, command: ["/etc/nomos/run.sh"] };
}

import { rmSync } from "node:fs";
import { build } from "esbuild";

/** `test/stand-in/start.sh` looks for the bundles here. */
const FOLDER = "node_modules/.cache/stand-in";

/**
 * Bundles the stand-ins, which imitate the real node's programs, because the tests start them about a thousand times.
 */
export async function bundleStandIns(): Promise<void> {
  // Delete the old bundles first. esbuild doesn't rewrite an unchanged file, which would then look older than its
  // sources.
  rmSync(FOLDER, { recursive: true, force: true });
  await build({
    entryPoints: ["main", "genesis-tool", "nomos/main", "nomos/circuits"].map((name) => `test/stand-in/${name}.ts`),
    outdir: FOLDER,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    banner: { js: 'const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);' },
  });
}

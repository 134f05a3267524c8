import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { transform } from "esbuild";
import { stampDefines } from "./bundle.mjs";
import { filesBelow } from "./files.mjs";
import { PAGE_SCRIPT, pageScript } from "./report-page.mjs";

/** Oldest Node that the package is tested with. undici requires it. */
const OLDEST_NODE = "22.19";

/**
 * Builds the npm package: the sources as JavaScript with their declarations, and the command `nomos-run`.
 * @param {object} options
 * @param {string} options.root the checkout
 * @param {string} options.folder the package's new folder; must not exist
 * @param {{commit: string | null, inputs: string}} options.stamp
 * @param {Uint8Array} options.types the packed declarations
 */
export async function makePackage({ root, folder, stamp, types }) {
  mkdirSync(folder, { recursive: true });
  const project = join(folder, "tsconfig.json");
  const compilerOptions = {
    noEmit: false,
    noCheck: true,
    declaration: true,
    rewriteRelativeImportExtensions: true,
    // Leaves no syntax that the oldest Node doesn't know, such as `using`.
    target: "ES2023",
    rootDir: root,
    outDir: join(folder, "package"),
    typeRoots: [join(root, "node_modules/@types")],
    paths: {},
  };
  // No module imports a thread's entry, so it is listed here.
  const files = ["cli.ts", "lib/index.ts", "lib/host/sign-ahead/worker.ts"].map((path) => join(root, path));
  writeFileSync(project, JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, files, include: [] }));
  await promisify(execFile)(join(root, "node_modules/.bin/tsc"), ["-p", project]);

  const out = join(folder, "package");
  const rewrite = (path, change) => writeFileSync(join(out, path), change(readFileSync(join(out, path), "utf8")));
  // The compiler rewrites imports only in JavaScript.
  for (const path of filesBelow(out, /\.d\.ts$/)) {
    rewrite(path, (text) => text.replaceAll(/(["'])(\.{1,2}\/[^"']+)\.ts\1/g, "$1$2.js$1"));
  }
  const version = readFileSync(join(out, "lib/host/runtime/build-stamp.js"), "utf8");
  const stamped = await transform(version, { define: stampDefines(stamp), format: "esm" });
  writeFileSync(join(out, "lib/host/runtime/build-stamp.js"), stamped.code);
  rewrite("cli.js", (text) => `#!/usr/bin/env -S node --disable-warning=ExperimentalWarning\n${text}`);
  mkdirSync(join(out, "dist"));
  writeFileSync(join(out, "dist/declarations.br"), types);
  writeFileSync(join(out, "dist", PAGE_SCRIPT), (await pageScript(root)).text);
  const texts = ["README.md", "LICENSE-APACHE", "LICENSE-MIT", "docs", "scenarios"];
  for (const path of texts) cpSync(join(root, path), join(out, path), { recursive: true });
  writeFileSync(join(out, "package.json"), `${JSON.stringify(manifest(root), null, 2)}\n`);
  return out;
}

function manifest(root) {
  const { name, version, description, license, dependencies } = JSON.parse(
    readFileSync(join(root, "package.json"), "utf8"),
  );
  return {
    name,
    version,
    description,
    license,
    type: "module",
    engines: { node: `>=${OLDEST_NODE}` },
    bin: { "nomos-run": "cli.js" },
    exports: { ".": { types: "./lib/index.d.ts", default: "./lib/index.js" } },
    dependencies,
  };
}

import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { transform } from "esbuild";
import { stampDefines } from "./bundle.mjs";
import { filesBelow } from "./files.mjs";
import { packManual, TOP_PAGES } from "./manual.mjs";
import { lockOf } from "./packages.mjs";
import { PAGE_SCRIPT, pageScript } from "./report-page.mjs";
import { NODE_PACKAGES } from "./targets.mjs";

/**
 * The first lines of the command, which are both a shell script and JavaScript. The shell replaces itself with a Node
 * that can run the program, so no process stands between the user's signals and the run. Node 24 and newer need no check.
 */
const LAUNCHER = [
  "#!/bin/sh\n",
  '":" //; case $(node --version) in v2[4-9].* | v[3-9]?.*) nomos_run_node=node ;;',
  ' *) nomos_run_node=$(node "$0" find-node) || exit ;; esac;',
  ' exec "$nomos_run_node" --disable-warning=ExperimentalWarning "$0" "$@"\n',
].join("");

/**
 * Builds the npm package: the sources as JavaScript with their declarations, and the command `nomos-run`.
 * @param {object} options
 * @param {string} options.root the checkout
 * @param {string} options.folder the package's new folder; must not exist
 * @param {import("./stamp.mjs").Stamp} options.stamp
 * @param {Uint8Array} options.types the packed declarations
 * @param {Map<string, string>} options.clock the paths of the compiled fast clock, by name
 */
export async function makePackage({ root, folder, stamp, types, clock }) {
  mkdirSync(folder, { recursive: true });
  const project = join(folder, "tsconfig.json");
  const compilerOptions = {
    noEmit: false,
    noCheck: true,
    declaration: true,
    rewriteRelativeImportExtensions: true,
    // Compile away syntax that the oldest supported Node doesn't know, such as `using`.
    target: "ES2023",
    rootDir: root,
    outDir: join(folder, "package"),
    typeRoots: [join(root, "node_modules/@types")],
    paths: {},
  };
  // List the worker thread's entry file explicitly, because no module imports it.
  const files = ["cli.ts", "lib/index.ts", "lib/host/sign-ahead/worker.ts"].map((path) => join(root, path));
  writeFileSync(project, JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, files, include: [] }));
  await promisify(execFile)(join(root, "node_modules/.bin/tsc"), ["-p", project]);

  const out = join(folder, "package");
  /** @type {(path: string, change: (text: string) => string) => void} */
  const rewrite = (path, change) => writeFileSync(join(out, path), change(readFileSync(join(out, path), "utf8")));
  // Rewrite the imports in declaration files by hand, because the compiler rewrites them only in JavaScript.
  for (const path of filesBelow(out, /\.d\.ts$/)) {
    rewrite(path, (text) => text.replaceAll(/(["'])(\.{1,2}\/[^"']+)\.ts\1/g, "$1$2.js$1"));
  }
  const version = readFileSync(join(out, "lib/host/runtime/build-stamp.js"), "utf8");
  const stamped = await transform(version, { define: stampDefines(stamp), format: "esm" });
  writeFileSync(join(out, "lib/host/runtime/build-stamp.js"), stamped.code);
  rewrite("cli.js", (text) => LAUNCHER + text);
  mkdirSync(join(out, "dist"));
  for (const [name, path] of clock) cpSync(path, join(out, "dist", name));
  writeFileSync(join(out, "dist/declarations.br"), types);
  packManual(root, join(out, "dist"));
  writeFileSync(join(out, "dist", PAGE_SCRIPT), (await pageScript(root)).text);
  writeFileSync(join(out, "dist/nodes.json"), `${JSON.stringify(pinnedNodes(root), null, 2)}\n`);
  const texts = [...TOP_PAGES, "LICENSE-APACHE", "LICENSE-MIT", "assets", "docs", "scenarios"];
  for (const path of texts) cpSync(join(root, path), join(out, path), { recursive: true });
  writeFileSync(join(out, "package.json"), `${JSON.stringify(manifest(root), null, 2)}\n`);
  return out;
}

/**
 * Lists, by system, the Node that the command fetches if the user's Node is too old. `scripts/run` uses the same one.
 * @param {string} root
 */
function pinnedNodes(root) {
  return Object.fromEntries(
    Object.entries(NODE_PACKAGES).map(([system, name]) => {
      const { version, integrity } = lockOf(root, name);
      return [system, { name, version, integrity }];
    }),
  );
}

/** @param {string} root */
function manifest(root) {
  const { name, version, description, license, engines, dependencies, optionalDependencies } = JSON.parse(
    readFileSync(join(root, "package.json"), "utf8"),
  );
  return {
    name,
    version,
    description,
    license,
    type: "module",
    engines,
    bin: { "nomos-run": "cli.js" },
    exports: { ".": { types: "./lib/index.d.ts", default: "./lib/index.js" } },
    dependencies,
    optionalDependencies,
  };
}

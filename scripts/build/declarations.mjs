import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { promisify } from "node:util";
import { brotliCompressSync, constants } from "node:zlib";
import { filesBelow } from "./files.mjs";

/** Declarations of everything that scenarios import. */
const ENTRY = "lib/index.d.ts";
const ALWAYS = ["@types/node", "undici-types", "zx"];
const STATEMENT = /^(?:import|export)\b(?:[^"';]*?\bfrom)?\s*["']([^"']+)["']/gm;
const IMPORT_TYPE = /(?<!["'`\w.])import\(["']([^"']+)["']\)/g;

/**
 * Builds the type declarations that scenario files are checked with, including doc comments.
 * @param {{root: string, folder: string, version: string}} options `folder` receives intermediate files
 * @returns {Promise<Map<string, string>>} content by path, as below a `node_modules`: `nomos-run` and what its
 *   declarations import
 */
export async function declarations({ root, folder, version }) {
  const project = join(folder, "tsconfig.declarations.json");
  const out = join(folder, "declarations");
  writeFileSync(
    project,
    JSON.stringify({
      extends: join(root, "tsconfig.json"),
      compilerOptions: {
        noEmit: false,
        declaration: true,
        emitDeclarationOnly: true,
        // Skip type checking, which is a separate step.
        noCheck: true,
        rootDir: root,
        outDir: out,
        typeRoots: [join(root, "node_modules/@types")],
        // Clear the path aliases, with which an import of `nomos-run` would resolve to a file outside the sources.
        paths: {},
      },
      files: [join(root, "lib/index.ts")],
      include: [],
    }),
  );
  await promisify(execFile)(join(root, "node_modules/.bin/tsc"), ["-p", project]);
  const files = new Map();
  const packages = new Set(ALWAYS);
  const add = (/** @type {string} */ path) => {
    const key = `nomos-run/${relative(out, path)}`;
    if (files.has(key)) return;
    const text = readFileSync(path, "utf8");
    files.set(key, text);
    for (const specifier of importedBy(text)) {
      if (specifier.startsWith(".")) add(join(dirname(path), specifier.replace(/\.ts$/, ".d.ts")));
      else if (!specifier.startsWith("node:")) packages.add(packageOf(specifier));
    }
  };
  add(join(out, ENTRY));
  files.set("nomos-run/package.json", JSON.stringify({ name: "nomos-run", version, type: "module", types: ENTRY }));
  for (const name of packages) for (const [path, text] of packageDeclarations(root, name)) files.set(path, text);
  const exact = [...files].map(([path, text]) => /** @type {const} */ ([path, withExactImports(path, text, files)]));
  return new Map(exact.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Lets the imports of a declaration file name the very file that they mean. Deno guesses no extensions, and looks for
 * packages only in the project's own `node_modules`. It has its own types for Node.
 * @param {string} path
 * @param {string} text
 * @param {Map<string, string>} files
 */
function withExactImports(path, text, files) {
  if (!/^(nomos-run|zx)\/.*\.d\.ts$/.test(path)) return text;
  const exact = (/** @type {string} */ specifier) => {
    if (specifier.startsWith(".")) return specifier.replace(/(\.d)?\.[jt]s$/, ".d.ts");
    const manifest = JSON.parse(files.get(`${specifier}/package.json`) ?? "{}");
    return manifest.types ? relative(dirname(path), join(specifier, manifest.types)) : specifier;
  };
  return (
    text
      .replaceAll(/^\/\/\/ <reference types=.*$/gm, "")
      // Replace the types of fs-extra with `any`, because zx doesn't depend on them and so no compiler would find them.
      .replaceAll('typeof import("fs-extra")', "any")
      .replaceAll(STATEMENT, (whole, specifier) => whole.replace(/["'][^"']+["']$/, `"${exact(specifier)}"`))
      .replaceAll(IMPORT_TYPE, (_, specifier) => `import("${exact(specifier)}")`)
  );
}

/**
 * Returns the modules that a declaration file imports, by statement or by `import("...")`. Ignores similar text in
 * strings and comments.
 * @param {string} text
 */
export function importedBy(text) {
  const statements = text.matchAll(STATEMENT);
  const types = text.matchAll(IMPORT_TYPE);
  return [...statements, ...types].map(([, specifier = ""]) => specifier);
}

/**
 * Packs texts into one file: JSON, compressed with Brotli.
 * @param {Map<string, string>} files
 */
export function packedTexts(files) {
  const json = Buffer.from(JSON.stringify(Object.fromEntries(files)));
  return brotliCompressSync(json, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } });
}

/** @param {string} specifier */
function packageOf(specifier) {
  return specifier
    .split("/")
    .slice(0, specifier.startsWith("@") ? 2 : 1)
    .join("/");
}

/**
 * @param {string} root
 * @param {string} name
 * @returns {[path: string, text: string][]}
 */
function packageDeclarations(root, name) {
  const folder = packageFolder(root, name);
  return ["package.json", ...filesBelow(folder, /\.d\.[cm]?ts$/)].map((path) => [
    `${name}/${path}`,
    readFileSync(join(folder, path), "utf8"),
  ]);
}

/**
 * Returns a package's folder, which may be inside another package's.
 * @param {string} root
 * @param {string} name
 */
function packageFolder(root, name) {
  const direct = join(root, "node_modules", name);
  if (existsSync(direct)) return direct;
  return dirname(createRequire(join(root, "node_modules/@types/node/package.json")).resolve(`${name}/package.json`));
}

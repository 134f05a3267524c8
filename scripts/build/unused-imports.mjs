/**
 * Finds the modules that `plan` imports but doesn't use. They are almost half of its code, because checks, workloads and
 * node kinds import what their runs need. This program runs the sources so that each module is loaded on first use, and
 * plans the examples. It writes `unused.json`, which has the unused imports of each used module.
 *
 * The build runs this file in a new process, in an empty folder. Its result decides only how early a module is loaded.
 *
 * usage: node unused-imports.mjs '{ "root": FOLDER, "commandLine": MODULE, "plan": MODULE, "apart": [MODULE] }'
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { compileFunction } from "node:vm";
import { transform } from "esbuild";
import { filesBelow } from "./files.mjs";
import { onFirstUse } from "./parts.mjs";

const [program = ""] = process.argv.slice(2);
/** @type {{root: string, commandLine: string, plan: string, apart: string[]}} */
const { root, commandLine, plan, apart } = JSON.parse(program);
const external = createRequire(import.meta.url);
// Makes the program behave as it does in the executable.
external("node:sea").isSea = () => true;

/** @param {string} path @returns {Promise<[string, string]>} */
async function asCommonJs(path) {
  const { code } = await transform(readFileSync(join(root, path), "utf8"), {
    loader: "ts",
    format: "cjs",
    target: "node24",
    supported: { "dynamic-import": false },
    define: { "import.meta.url": JSON.stringify(pathToFileURL(join(root, path)).href) },
  });
  return [path, code];
}
const texts = new Map(
  await Promise.all(filesBelow(join(root, "lib"), /\.ts$/).map((name) => asCommonJs(`lib/${name}`))),
);

/**
 * @typedef {object} Module
 * @property {ReturnType<NodeJS.Require>} exports
 * @property {string[]} imports the modules that it imports statically
 * @property {Set<string>} used the modules whose exports it has read so far
 */
/** @type {Map<string, Module>} */
const loaded = new Map();

/** @param {string} path */
function load(path) {
  const known = loaded.get(path);
  if (known) return known;
  /** @type {Module} */
  const module = { exports: {}, imports: [], used: new Set() };
  loaded.set(path, module);
  /** @type {string[]} */
  const required = [];
  const require = (/** @type {string} */ specifier) => {
    if (specifier.startsWith("node:")) return external(specifier);
    // Some packages can be resolved only for `import`.
    if (!specifier.startsWith(".")) return external(fileURLToPath(import.meta.resolve(specifier)));
    const other = join(dirname(path), specifier);
    required.push(other);
    return onFirstUse(() => {
      module.used.add(other);
      return load(other).exports;
    });
  };
  compileFunction(texts.get(path) ?? "", ["require", "module"], { filename: `nomos-run:${path}` })(require, module);
  // A dynamic import calls `require` only later.
  module.imports = [...required];
  return module;
}

/**
 * @param {Iterable<string>} starts
 * @param {(module: Module) => Iterable<string>} next
 */
function reached(starts, next) {
  const found = new Set(starts);
  for (const path of found) for (const other of next(load(path))) found.add(other);
  return found;
}

const examples = readdirSync(join(root, "scenarios")).filter((name) => name.endsWith(".scenario.ts"));
// The exit code doesn't matter, because this machine may lack what an example needs.
for (const name of examples)
  await load(commandLine).exports.main(["plan", join(root, "scenarios", name), "--seed", "0"]);
const planning = [...loaded.keys()];

const bundled = (/** @type {Module} */ { imports }) => imports.filter((path) => !apart.includes(path));
const atStart = reached([commandLine], bundled);
const imported = reached([plan], bundled);
// All modules have been evaluated by now. An unused module may call a used one while it loads, so the imports that such
// a call uses must be loaded too.
const needed = reached([...planning, ...atStart], ({ used }) => used);
const unused = [...imported]
  .filter((path) => needed.has(path))
  .map((path) => [path, bundled(load(path)).filter((other) => !needed.has(other))]);
writeFileSync("unused.json", JSON.stringify(Object.fromEntries(unused)));

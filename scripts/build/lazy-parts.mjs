import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { LAZY } from "./parts.mjs";

/** Name of the part that has the modules which planning imports but doesn't use. */
export const UNPLANNED = "unplanned";

const UNUSED_IMPORTS = fileURLToPath(new URL("./unused-imports.mjs", import.meta.url));

/**
 * Returns the unused imports of each module that planning uses. Modules are paths in the checkout.
 * @param {object} program
 * @param {string} program.root the checkout
 * @param {string} program.commandLine the module that exports `main`. Every command loads its imports
 * @param {string} program.plan the module of the command
 * @param {string[]} program.apart modules that are parts of their own
 * @returns {Promise<Record<string, string[]>>}
 */
export async function unusedImports(program) {
  mkdirSync(join(program.root, "dist"), { recursive: true });
  const folder = mkdtempSync(join(program.root, "dist/.build-"));
  try {
    // Planning starts with an empty cache and no other variables, so that it always uses the same modules.
    const options = { cwd: folder, env: { XDG_CACHE_HOME: join(folder, "cache") } };
    await promisify(execFile)(process.execPath, [UNUSED_IMPORTS, JSON.stringify(program)], options);
    return JSON.parse(readFileSync(join(folder, "unused.json"), "utf8"));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Creates an esbuild plugin that leaves some imports to the part loader, which loads their part on first use.
 * @param {object} options
 * @param {string} options.root the checkout
 * @param {Record<string, string>} options.packages packages by part
 * @param {Record<string, string>} options.modules our own modules by part
 * @param {string[]} options.builtins Node's own modules
 * @param {Record<string, string[]>} options.unused the result of {@link unusedImports}. These modules share one part
 * @returns {import("esbuild").Plugin}
 */
export function lazyParts({ root, packages, modules, builtins, unused }) {
  const parts = new Map(builtins.map((name) => [name, name]));
  for (const [part, name] of Object.entries(packages)) parts.set(name, `./${part}.js`);
  for (const [part, path] of Object.entries(modules)) parts.set(join(root, path), `./${part}.js`);
  return {
    name: "lazy parts",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /.*/ }, ({ kind, path, importer, resolveDir }) => {
        if (kind === "entry-point") return path === UNPLANNED ? { path, namespace: UNPLANNED } : undefined;
        const wanted = path.startsWith(".") ? resolve(resolveDir, path) : path;
        const module = relative(root, wanted);
        const isUnused = unused[relative(root, importer)]?.includes(module);
        const part = isUnused ? `./${UNPLANNED}.js#${module}` : parts.get(wanted);
        return part === undefined ? undefined : { path: `${LAZY}${part}`, external: true, sideEffects: false };
      });
      onLoad({ filter: /.*/, namespace: UNPLANNED }, () => {
        const paths = [...new Set(Object.values(unused).flat())].toSorted((a, b) => (a < b ? -1 : 1));
        return {
          contents: paths.map((path) => `export * as "${path}" from "./${path}";`).join("\n"),
          resolveDir: root,
        };
      });
    },
  };
}

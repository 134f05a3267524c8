import { join, resolve } from "node:path";

/**
 * Creates an esbuild plugin that replaces imports of some modules with objects that load the module's part on
 * first use.
 * @param {object} options
 * @param {string} options.root the checkout
 * @param {Record<string, string>} options.packages packages by part
 * @param {Record<string, string>} options.modules our own modules by part
 * @param {string[]} options.builtins Node's own modules
 * @returns {import("esbuild").Plugin}
 */
export function lazyParts({ root, packages, modules, builtins }) {
  const parts = new Map(builtins.map((name) => [name, name]));
  for (const [part, name] of Object.entries(packages)) parts.set(name, part);
  for (const [part, path] of Object.entries(modules)) parts.set(join(root, path), part);
  const isOurs = (/** @type {string} */ part) => !builtins.includes(part);
  return {
    name: "lazy parts",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /.*/, namespace: "lazy" }, ({ path }) => ({ path, external: true }));
      onResolve({ filter: /.*/ }, ({ kind, path, resolveDir }) => {
        if (kind === "entry-point") return undefined;
        const part = parts.get(path.startsWith(".") ? resolve(resolveDir, path) : path);
        return part === undefined ? undefined : { path: part, namespace: "lazy" };
      });
      onLoad({ filter: /.*/, namespace: "lazy" }, ({ path: part }) => {
        // esbuild gives each importing module an object with the prototype of `module.exports`.
        const contents = `
          const get = (_, name, imports) => {
            const value = require(${JSON.stringify(isOurs(part) ? `./${part}.js` : part)})[name];
            // From now on, the import is as fast as one of a module that was loaded at once.
            Object.defineProperty(imports, name, { value });
            return value;
          };
          module.exports = Object.create(new Proxy({}, { get }), { __esModule: { value: true } });`;
        return { contents };
      });
    },
  };
}

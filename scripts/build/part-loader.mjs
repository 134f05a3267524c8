/**
 * This file is embedded in the executable. It loads the program's bundles, which are assets with V8's compiled code
 * beside them.
 */
import { createRequire } from "node:module";
import { getAsset, getAssetKeys, getRawAsset } from "node:sea";
import { pathToFileURL } from "node:url";
import { Script } from "node:vm";

/**
 * Returns a function that returns a part's exports. It reads a part only when first asked for it.
 * @param {Record<string, string>} together for each part that was combined with others, the name of the whole
 */
export function loader(together) {
  const builtin = createRequire(process.execPath);
  const url = pathToFileURL(process.execPath).href;
  const caches = new Set(getAssetKeys().filter((key) => key.endsWith(".cache")));
  const loaded = new Map();

  /** @param {string} name */
  function read(name) {
    const cache = `${name}.cache`;
    const script = new Script(getAsset(name, "utf8"), {
      filename: `nomos-run:${name}`,
      // The compiled code is missing if the executable was built on another kind of machine.
      ...(caches.has(cache) ? { cachedData: new Uint8Array(getRawAsset(cache)) } : {}),
    });
    return script.runInThisContext();
  }

  /**
   * @param {string} name
   * @returns {ReturnType<NodeJS.Require>}
   */
  function load(name) {
    const whole = together[name];
    if (whole !== undefined) return load(whole)[name];
    const known = loaded.get(name);
    if (known) return known.exports;
    const module = { exports: {} };
    loaded.set(name, module);
    const require = (/** @type {string} */ specifier) =>
      specifier.startsWith("./") ? load(specifier.slice("./".length)) : builtin(specifier);
    read(name)(module.exports, require, module, url);
    return module.exports;
  }
  return load;
}

/**
 * This file is embedded in the executable. It loads the program's bundles, which are assets with V8's compiled code
 * beside them.
 */
import { createRequire } from "node:module";
import { getAsset, getAssetKeys, getRawAsset } from "node:sea";
import { pathToFileURL } from "node:url";
import { Script } from "node:vm";
import { linkParts } from "./parts.mjs";

/**
 * Returns a function that returns a part's exports. It reads a part only when first asked for it.
 * @param {Record<string, string>} together for each part that was combined with others, the name of the whole
 */
export function loader(together) {
  const builtin = createRequire(process.execPath);
  const url = pathToFileURL(process.execPath).href;
  const caches = new Set(getAssetKeys().filter((key) => key.endsWith(".cache")));

  /** @param {string} name */
  function compiled(name) {
    const cache = `${name}.cache`;
    const script = new Script(getAsset(name, "utf8"), {
      filename: `nomos-run:${name}`,
      // The compiled code is missing if the executable was built on another kind of machine.
      ...(caches.has(cache) ? { cachedData: new Uint8Array(getRawAsset(cache)) } : {}),
    });
    return script.runInThisContext();
  }

  return linkParts({ together, compiled, builtin, url });
}

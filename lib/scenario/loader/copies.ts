/**
 * Gives each scenario file its own copy of the user's modules, as a process of its own would. Otherwise a module's
 * state would depend on the files before it, and so on `--jobs`. Node runs a module once for each URL.
 */

import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { getOrMake } from "../../core/get-or-make.ts";
import { isInPackage } from "./imports.ts";

/** The scenario files that have imported each module, by the module's URL. The first one uses the plain URL. */
const OWNERS = new Map<string, string[]>();
/** The modules of the project file. Every process loads them before any scenario file, so all files share them. */
const SHARED = new Set<string>();
const COPY = /[?&]nomos-run-copy=\d+/;

/** Returns the URL of a file's copy of a module. @param owner the scenario file; undefined for the project file */
export function copyFor(owner: string | undefined, url: string): string {
  if (!url.startsWith("file:") || isInPackage(url) || COPY.test(url) || SHARED.has(url)) return url;
  const copy = new URL(url);
  if (!/\.[cm]?[jt]s$/.test(copy.pathname)) return url;
  if (owner === undefined) {
    SHARED.add(url);
    return url;
  }
  const owners = getOrMake(OWNERS, url, () => []);
  if (!owners.includes(owner) && owners.push(owner) > 1) {
    // Clear the `require` cache, because Node caches CommonJS modules by path and ignores the URL's query.
    Reflect.deleteProperty(createRequire(url).cache, fileURLToPath(url));
  }
  if (owners[0] === owner) return url;
  copy.search += `${copy.search && "&"}nomos-run-copy=${owners.indexOf(owner)}`;
  return copy.href;
}

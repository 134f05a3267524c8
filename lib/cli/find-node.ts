/** This module and its imports must load on Node 20.0. */

import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CodedError } from "../core/errors.ts";
import { fetchedNode, type PinnedNode } from "../host/runtime/fetched-node.ts";
import { isNewEnough } from "../host/runtime/runtime.ts";
import { renderError } from "../report/error-text.ts";
import { errorExit } from "./exit-codes.ts";
import { cacheFolder } from "./setup/cache-folder.ts";

/** Node 23 gained the features of 22.19 gradually, and only its last release has all of them. */
const EARLY_23 = /^23\.(\d|10)\./;

/**
 * Prints the path of a Node that can run the program: the current Node, or else a downloaded one. The start-up script
 * of the npm package's command needs this path. Resolves with the exit code.
 */
export async function printNode(): Promise<number> {
  const { node: version } = process.versions;
  try {
    console.log(isNewEnough(version) && !EARLY_23.test(version) ? process.execPath : await newerNode());
    return 0;
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    console.error(renderError(thrown, { debug: false }).trimEnd());
    return errorExit(thrown);
  }
}

function newerNode(): Promise<string> {
  const listed = readFileSync(new URL("../../dist/nodes.json", import.meta.url), "utf8");
  const pinned = (JSON.parse(listed) as Record<string, PinnedNode>)[`${process.platform}-${process.arch}`];
  // Containers often have no home folder, or a read-only one.
  const caches = [cacheFolder(process.env) ?? [], join(tmpdir(), `nomos-run-${process.getuid?.()}`)].flat();
  return fetchedNode({ pinned, caches, env: process.env, note: (text) => console.error(`nomos-run: ${text}`) });
}

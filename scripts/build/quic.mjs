import { existsSync } from "node:fs";
import { join } from "node:path";

/** @typedef {import("./targets.mjs").Target} Target */

/** @param {Target} target */
const systemOf = ({ name, platform }) => (platform === "linux" ? `${name}-gnu` : name);

/**
 * Returns the name of the package with the test peer's add-on for QUIC.
 * @param {Target} target
 */
export function quicPackage(target) {
  return `@chainsafe/libp2p-quic-${systemOf(target)}`;
}

/**
 * Returns the add-on as a file of the executable. Its package is optional, so there may be none.
 * @param {Target} target
 * @param {(name: string) => string} folderOf
 * @returns {[name: string, path: string][]}
 */
export function quicAddon(target, folderOf) {
  const path = join(folderOf(quicPackage(target)), `libp2p-quic.${systemOf(target)}.node`);
  return existsSync(path) ? [["quic.node", path]] : [];
}

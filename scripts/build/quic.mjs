import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";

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
 * Returns the add-on as a file of the executable. Its package is optional, so there may be none. It is compressed, since
 * only the test peer needs it, and must write it to the disk anyway.
 * @param {Target} target
 * @param {(name: string) => string} folderOf
 * @param {string} folder receives the compressed file
 * @returns {[name: string, path: string][]}
 */
export function quicAddon(target, folderOf, folder) {
  const path = join(folderOf(quicPackage(target)), `libp2p-quic.${systemOf(target)}.node`);
  if (!existsSync(path)) return [];
  const packed = join(folder, "quic.node.br");
  writeFileSync(packed, brotliCompressSync(readFileSync(path), { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } }));
  return [["quic.node.br", packed]];
}

import { posix } from "node:path";
import { Readable } from "node:stream";
import { Header } from "tar";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import { IMAGE_HOME } from "./root-files.ts";
import { fileEntries, folderEntry, tarOf } from "./tar-stream.ts";

/** Returns an archive that places these files in the working folder when it is unpacked at a container's root. */
export function homeArchive(files: readonly RenderedFile[], uid: number): Readable {
  const home = IMAGE_HOME.slice(1);
  const placed = files.map((file) => ({ ...file, path: posix.join(home, file.path) }));
  // Include the folder itself: if the image lacks it, the engine would create it with root as the owner.
  return Readable.from(tarOf([folderEntry(`${home}/`, 0o755, uid), ...fileEntries(placed, uid)]));
}

const BLOCK = 512;

/** Changes the owner of every entry in a tar archive, in place. */
export function setOwner(tar: Buffer, uid: number): void {
  for (let at = 0; at + BLOCK <= tar.length; ) {
    const header = new Header(tar, at);
    if (header.nullBlock) return;
    if (header.uid !== uid) Object.assign(header, { uid }).encode(tar.fill(0, at, at + BLOCK), at);
    at += BLOCK * (1 + Math.ceil((header.size ?? 0) / BLOCK));
  }
}

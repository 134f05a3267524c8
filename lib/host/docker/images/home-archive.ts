import { posix } from "node:path";
import { Readable } from "node:stream";
import type { RenderedFile } from "../../../model/node-program.ts";
import { IMAGE_HOME } from "./root-files.ts";
import { fileEntries, folderEntry, tarOf } from "./tar-stream.ts";

/** Returns an archive that places these files in the working folder when it is unpacked at a container's root. */
export function homeArchive(files: readonly RenderedFile[], uid: number): Readable {
  const home = IMAGE_HOME.slice(1);
  const placed = files.map(({ path, content }) => ({ path: posix.join(home, path), content }));
  // Include the folder itself: if the image lacks it, the engine would create it with root as the owner.
  return Readable.from(tarOf([folderEntry(`${home}/`, 0o755, uid), ...fileEntries(placed, uid)]));
}

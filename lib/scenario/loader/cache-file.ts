import { renameSync, rmSync, writeFileSync } from "node:fs";
import { attempt } from "../../host/files/attempt.ts";

/** Writes a file atomically. Caches are optional, so a full or read-only disk only makes this return false. */
export function writeCacheFile(path: string, content: string | Uint8Array, mode = 0o666): boolean {
  // Build the name from the pid and the time, because a random one would need `node:crypto`, which is slow to load.
  const temporary = `${path}.${process.pid}.${process.hrtime.bigint()}`;
  const isWritten = attempt(() => {
    writeFileSync(temporary, content, { mode, flag: "wx" });
    renameSync(temporary, path);
    return true;
  });
  if (!isWritten) attempt(() => rmSync(temporary, { force: true }));
  return isWritten ?? false;
}

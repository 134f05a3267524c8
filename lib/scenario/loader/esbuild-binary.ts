import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { isPrivateFolder } from "../../host/files/private-folder.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { embeddedFile } from "../../host/runtime/self.ts";
import { writeCacheFile } from "./cache-file.ts";

/**
 * Yields the paths of esbuild binaries to try. From source, that is the installed one. The executable writes a copy to
 * `cacheFolder`, then one to a temporary folder, which is deleted when the caller's loop ends. Skips folders that are
 * read-only or that other users can write to. A folder may be mounted noexec, so the caller must try each in turn.
 */
export function* esbuildBinaries(cacheFolder: string | null): Generator<string, void, void> {
  const embedded = embeddedFile("esbuild");
  if (embedded === null) {
    // Tolerate a missing binary, because some package managers install it where it can't be resolved.
    const path = attempt(installedEsbuild, ["MODULE_NOT_FOUND"]);
    if (path !== null) yield path;
    return;
  }
  if (cacheFolder !== null && isPrivateFolder(cacheFolder)) {
    const path = join(cacheFolder, "esbuild");
    // Compare the cached binary byte for byte, so that a modified one is never run.
    const isCached = attempt(() => readFileSync(path))?.equals(embedded);
    if (isCached || writeCacheFile(path, embedded, 0o700)) yield path;
  }
  using folder = attempt(() => temporaryFolder("nomos-run-esbuild-"));
  if (folder === null || !isPrivateFolder(folder.path)) return;
  const path = join(folder.path, "esbuild");
  if (writeCacheFile(path, embedded, 0o700)) yield path;
}

function installedEsbuild(): string {
  const esbuild = createRequire(createRequire(import.meta.url).resolve("esbuild"));
  return esbuild.resolve(`@esbuild/${process.platform}-${process.arch}/bin/esbuild`);
}

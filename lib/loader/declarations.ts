import { lstat, mkdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { CodedError } from "../core/errors.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { ifExists, makeFolder } from "../host/files/paths.ts";
import { temporaryFolder } from "../host/files/temporary-folder.ts";
import { builtFile } from "../host/runtime/self.ts";

const ASSET = "declarations.br";

/** File that marks a folder as created by this program, which may therefore replace it. */
const MARK = ".made-by-nomos-run";

/** Path of the type declarations, relative to the user's scenario folder. */
export const DECLARATIONS_FOLDER = ".nomos/node_modules";

/**
 * Returns the type declarations of `nomos-run` and everything that they import, including Node's, by path in
 * `node_modules`.
 * @throws CodedError NR-HOST-DECLARATIONS if they haven't been built yet
 */
function declarationFiles(): ReadonlyMap<string, string> {
  const packed = builtFile(ASSET);
  if (packed)
    return new Map(Object.entries(JSON.parse(brotliDecompressSync(packed).toString()) as Record<string, string>));
  throw new CodedError("NR-HOST-DECLARATIONS", "the type declarations have not been built", {
    hint: "Run node build.mjs to build them.",
  });
}

/**
 * Writes the declarations to `.nomos/node_modules` in the user's scenario folder, replacing older ones.
 * @returns the number of files
 * @throws CodedError NR-HOST-DECLARATIONS if something else has this path; NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function writeDeclarations(folder: string): Promise<number> {
  const target = join(folder, DECLARATIONS_FOLDER);
  const files = declarationFiles();
  try {
    await refuseForeign(target);
    await makeFolder(dirname(target));
    using fresh = temporaryFolder(".types-", dirname(target));
    await Promise.all(
      [...files, [MARK, ""] as const].map(async ([path, text]) => {
        await mkdir(dirname(join(fresh.path, path)), { recursive: true });
        await writeFile(join(fresh.path, path), text);
      }),
    );
    await rm(target, { recursive: true, force: true });
    await rename(fresh.path, target);
  } catch (error) {
    throw error instanceof CodedError ? error : writeError(target, error, "file");
  }
  return files.size;
}

async function refuseForeign(target: string): Promise<void> {
  for (const path of [dirname(target), target]) {
    const found = await ifExists(lstat(path));
    if (found === null) return;
    if (!found.isDirectory()) throw foreign(path, "is not a folder");
  }
  if ((await ifExists(lstat(join(target, MARK)))) === null) throw foreign(target, "was not made by nomos-run");
}

function foreign(path: string, what: string): CodedError {
  return new CodedError("NR-HOST-DECLARATIONS", `${path} ${what}, so it was not replaced`, {
    hint: "Move it out of the way and try again.",
  });
}

import { cp, lstat, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { CodedError } from "../../core/errors.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { ifExists, makeFolder } from "../../host/files/paths.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { filesIn } from "../../host/run-folder/written-files.ts";
import { builtFile } from "../../host/runtime/self.ts";

/** File that marks a folder as created by this program, and lists the files that it may replace. */
const MARK = ".made-by-nomos-run";

/** Path of the type declarations, relative to the user's scenario folder. */
export const DECLARATIONS_FOLDER = ".nomos/node_modules";

/**
 * Returns texts that the build has packed, by path.
 * @throws CodedError NR-HOST-DECLARATIONS if they haven't been built yet
 */
export function builtTexts(asset: string, what: string): ReadonlyMap<string, string> {
  const packed = builtFile(asset);
  if (packed)
    return new Map(Object.entries(JSON.parse(brotliDecompressSync(packed).toString()) as Record<string, string>));
  throw new CodedError("NR-HOST-DECLARATIONS", `${what} have not been built`, {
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
  const files = builtTexts("declarations.br", "the type declarations");
  try {
    await refuseForeign(target);
    await makeFolder(dirname(target));
    using fresh = temporaryFolder(".types-", dirname(target));
    await Promise.all(
      [...files, [MARK, [...files.keys()].join("\n")] as const].map(async ([path, text]) => {
        await mkdir(dirname(join(fresh.path, path)), { recursive: true });
        await writeFile(join(fresh.path, path), text);
      }),
    );
    for (const path of await addedFiles(target, files)) {
      await cp(join(target, path), join(fresh.path, path), { verbatimSymlinks: true, preserveTimestamps: true });
    }
    await rm(target, { recursive: true, force: true });
    await rename(fresh.path, target);
  } catch (error) {
    throw error instanceof CodedError ? error : writeError(target, error, "file");
  }
  return files.size;
}

/** Lists the files that the user has put among the declarations. */
async function addedFiles(target: string, files: ReadonlyMap<string, string>): Promise<readonly string[]> {
  const mark = await ifExists(readFile(join(target, MARK), "utf8"));
  if (mark === null) return [];
  // An older version's marker file lists no files, so its obsolete files are kept. Nothing imports them.
  const written = new Set([MARK, ...mark.split("\n"), ...files.keys()]);
  return filesIn(target).filter((path) => !written.has(path));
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

import { mkdtemp, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { CodedError, systemCode } from "../../core/errors.ts";
import { unpackTar } from "../../host/files/archive.ts";
import { checkedDigest } from "../../host/files/file-digest.ts";
import { ifExists, makeFolder } from "../../host/files/paths.ts";
import { checkRevision, metaIn, revisionIn } from "./bundle-meta.ts";

/** The cache of unpacked bundles. Each folder is named after the digest of its archive. */
const BUNDLES = ".nomos-run/bundles";

/**
 * Unpacks a bundle of programs and circuits, unless it is already cached.
 * @param revision the node revision that the bundle must contain
 * @returns the folder with the unpacked files
 * @throws CodedError NR-NODE-MISSING, NR-TASK-BUNDLE, NR-HOST-ARCHIVE, NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function unpackBundle(tar: string, revision: string | undefined): Promise<string> {
  if (!(await ifExists(stat(tar)))?.isFile()) {
    throw new CodedError("NR-NODE-MISSING", `the bundle ${tar} doesn't exist or is not a file`, {
      hint: "Set NOMOS_BINARIES_TAR to a bundle created by nomos-run task build-bundle, or unset it.",
    });
  }
  const folder = join(BUNDLES, (await checkedDigest(tar)).slice(0, 16));
  if (!(await ifExists(stat(folder)))) await unpackTo(folder, tar);
  checkRevision(revision, await revisionIn(folder, tar), tar, "Build it from that revision, or unset NOMOS_NODE_REV.");
  return folder;
}

async function unpackTo(folder: string, tar: string): Promise<void> {
  await makeFolder(dirname(folder));
  const scratch = await mkdtemp(`${folder}-`);
  try {
    await unpackTar(tar, scratch, { strip: 1 });
    await metaIn(scratch, tar); // Throws if the archive is not a bundle.
    await rename(scratch, folder);
  } catch (error) {
    await rm(scratch, { recursive: true, force: true });
    // ENOTEMPTY means that a concurrent run unpacked the same bundle first.
    if (systemCode(error) !== "ENOTEMPTY") throw error;
  }
}

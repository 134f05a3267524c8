import { closeSync, mkdirSync, openSync, readSync, statSync } from "node:fs";
import { lstat } from "node:fs/promises";
import { join } from "node:path";
import { create, extract } from "tar";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { orWriteError, type Writer, writeError } from "./disk-errors.ts";
import { extractZip } from "./zip.ts";

/** Limits on what an archive may hold: a small archive could otherwise fill the disk. */
const MAX_BYTES = 64 * 2 ** 30;
const MAX_ENTRIES = 1_000_000;
const GZIP = 0x1f8b;
const FILE_TYPES = ["File", "OldFile", "ContiguousFile"];
const ALLOWED_TYPES = [...FILE_TYPES, "Directory", "SymbolicLink", "Link"];
/** Errors that are caused by the target disk, not by the archive. */
const DISK_ERRORS = ["ENOSPC", "EDQUOT", "EROFS", "EACCES", "EPERM"];

/**
 * Unpacks a tar archive, gzipped or not, into an existing folder. Refuses damaged archives and everything that could
 * touch files outside the folder: names and links that lead out of it, devices and pipes.
 * @param options.strip number of leading path segments to remove from each name; 0 by default
 * @param options.writer selects the hint that is shown if the disk is full
 * @throws CodedError NR-HOST-ARCHIVE, NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function unpackTar(
  path: string,
  folder: string,
  { strip = 0, onEntry, writer = "file" }: { strip?: number; onEntry?: (name: string) => void; writer?: Writer } = {},
): Promise<void> {
  let entries = 0;
  let bytes = 0;
  let problem: string | null = null;
  try {
    await extract({
      file: path,
      cwd: folder,
      strip,
      // Treat warnings as errors, or the tar library would silently skip or rename entries.
      strict: true,
      preserveOwner: false,
      filter: (name, entry) => {
        entries += 1;
        bytes += entry.size;
        if ("type" in entry && !ALLOWED_TYPES.includes(entry.type)) {
          problem ??= `${name} is a ${entry.type}, not a file, folder or link`;
        }
        if (entries > MAX_ENTRIES) problem ??= `it has more than ${MAX_ENTRIES} entries`;
        if (bytes > MAX_BYTES) problem ??= `it unpacks to more than ${MAX_BYTES} bytes`;
        // An error thrown in this callback would go uncaught, so skip the remaining entries instead.
        if (problem !== null) return false;
        onEntry?.(name);
        return true;
      },
    });
  } catch (error) {
    if (error instanceof CodedError) throw error;
    if (DISK_ERRORS.includes(systemCode(error) ?? "")) throw writeError(folder, error, writer);
    const entry = (error as { entry?: { path?: unknown } }).entry?.path;
    const where = typeof entry === "string" ? `${entry}: ` : "";
    throw refused(path, `${where}${errorText(error).replace(/^TAR_\w+: /, "")}`, error);
  }
  if (problem !== null) throw refused(path, problem);
  if (entries === 0) throw refused(path, "it is empty or not a tar archive");
}

/** Tells the format of an archive from its first bytes; null for anything else. */
export function archiveFormat(path: string): "zip" | "tar" | null {
  if (!statSync(path).isFile()) return null;
  const head = Buffer.alloc(512);
  const file = openSync(path, "r");
  try {
    readSync(file, head);
  } finally {
    closeSync(file);
  }
  if (head.toString("latin1", 0, 2) === "PK") return "zip";
  return head.readUInt16BE(0) === GZIP || head.toString("latin1", 257, 262) === "ustar" ? "tar" : null;
}

/**
 * Unpacks only the regular files of a zip or tar archive. The limits of {@link unpackTar} apply.
 * @throws CodedError NR-HOST-ARCHIVE, NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function unpackFiles(path: string, folder: string): Promise<void> {
  let entries = 0;
  let bytes = 0;
  const admit = (size: number) => {
    entries += 1;
    bytes += size;
    if (entries > MAX_ENTRIES) throw new Error(`it has more than ${MAX_ENTRIES} entries`);
    if (bytes > MAX_BYTES) throw new Error(`it unpacks to more than ${MAX_BYTES} bytes`);
    return true;
  };
  try {
    mkdirSync(folder, { recursive: true });
    if (archiveFormat(path) === "zip") return await extractZip(path, folder, admit);
    extract({
      file: path,
      cwd: folder,
      sync: true,
      strict: true,
      preserveOwner: false,
      filter: (_name, entry) => "type" in entry && FILE_TYPES.includes(entry.type) && admit(entry.size),
    });
  } catch (error) {
    if (DISK_ERRORS.includes(systemCode(error) ?? "")) throw writeError(folder, error);
    throw refused(path, errorText(error).replace(/^TAR_\w+: /, ""), error);
  }
}

/**
 * Packs files of a folder into a gzipped tar. The same files always give the same bytes: times and owners are left out.
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function packTar(
  path: string,
  folder: string,
  names: readonly string[],
  writer: Writer = "file",
): Promise<void> {
  for (const name of names) await lstat(join(folder, name));
  const options = { file: path, cwd: folder, gzip: { level: 6 }, portable: true, noMtime: true, strict: true };
  await orWriteError(create(options, [...names]), path, writer);
}

function refused(path: string, why: string, cause?: unknown): CodedError {
  return new CodedError("NR-HOST-ARCHIVE", `${path} can't be unpacked: ${why}`, {
    hint: "Download or create the archive again. None of its contents were used.",
    cause,
  });
}

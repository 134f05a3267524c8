import { posix } from "node:path";
import { Header } from "tar";
import { CodedError } from "../../../core/errors.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";

const BLOCK_BYTES = 512;

/** An entry of a tar that is generated as a stream. */
export interface TarEntry {
  /** The path, without a leading slash. Folder paths end with a slash. */
  readonly path: string;
  readonly mode: number;
  /** User and group id. */
  readonly owner: number;
  readonly size: number;
  readonly bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

/**
 * Returns a folder's entry. If the folder already exists, unpacking the entry changes its mode and owner.
 * @param path ends with a slash
 */
export function folderEntry(path: string, mode: number, owner: number): TarEntry {
  return { path, mode, owner, size: 0, bytes: [] };
}

/** Yields entries for files that everyone can read by default, each after its parent folders. */
export function* fileEntries(files: readonly RenderedFile[], owner: number): Generator<TarEntry> {
  const made = new Set<string>();
  for (const { path, content, mode = 0o644 } of files) {
    for (const folder of parentFolders(path)) {
      if (!made.has(folder)) yield folderEntry(`${folder}/`, 0o755, owner);
      made.add(folder);
    }
    const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
    yield { path, mode, owner, size: bytes.length, bytes: [bytes] };
  }
}

/** Returns `["a", "a/b"]` for `a/b/c`. */
export function parentFolders(path: string): readonly string[] {
  const parts = posix.dirname(path).split("/");
  return parts.map((_, i) => parts.slice(0, i + 1).join("/")).filter((folder) => folder !== ".");
}

/** Yields a tar of these entries. It contains no timestamps, so the same entries always give the same bytes. */
export async function* tarOf(entries: AsyncIterable<TarEntry> | Iterable<TarEntry>): AsyncGenerator<Uint8Array> {
  for await (const { path, mode, owner, size, bytes } of entries) {
    const type = path.endsWith("/") ? "Directory" : "File";
    const header = new Header({ path, mode, uid: owner, gid: owner, size, mtime: new Date(0), type });
    // No name here is longer than 255 bytes or has non-ASCII characters, which would need an extended header.
    if (header.encode() || !header.block)
      throw new CodedError("NR-HOST-ARCHIVE", `the path ${path} is too long for a tar entry, or isn't ASCII`);
    yield header.block;
    yield* bytes;
    if (size % BLOCK_BYTES > 0) yield new Uint8Array(BLOCK_BYTES - (size % BLOCK_BYTES));
  }
  yield new Uint8Array(2 * BLOCK_BYTES);
}

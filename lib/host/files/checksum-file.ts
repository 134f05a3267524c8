import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";

/** A line of a checksum file. */
export interface Checksum {
  /** The digest, in lowercase hexadecimal. */
  readonly sha256: string;
  /** The file name; null if the line contains only a checksum. */
  readonly name: string | null;
}

/** `sha256sum` writes `HEX  NAME`, or `HEX *NAME` on Windows; a backslash in front marks a name with escapes. */
const GNU = /^\\?([0-9a-f]{64})(?: [ *](.+))?$/i;
/** The format of `shasum --tag` and of the BSDs. */
const TAGGED = /^SHA256 \((.+)\) = ([0-9a-f]{64})$/i;

/** Suffixes that mark a duplicate file: `name (1).tgz`, `name(1).tgz`, `name - Copy.tgz`. */
const COPY_MARK = / ?\(\d+\)| - Copy| copy(?: \d+)?/;

/** Common names for a file that lists the checksums of several files. */
const LISTS = ["SHA256SUMS", "SHA256SUMS.txt", "sha256sums.txt"];

/** Returns the checksum files next to a file: first `NAME.sha256`, then lists such as SHA256SUMS. */
export function checksumFilesBeside(path: string): readonly string[] {
  const folder = dirname(path);
  const own = [basename(path), original(basename(path))].map((name) => `${name}.sha256`);
  const present = readdirSync(folder);
  return [...new Set([...own, ...LISTS])].flatMap((wanted) =>
    present
      .filter((name) => name === wanted || original(name) === wanted)
      .sort((a, b) => a.length - b.length)
      .map((name) => join(folder, name)),
  );
}

/** Reads all checksums in the text of a checksum file; ignores other lines. */
export function readChecksums(text: string): readonly Checksum[] {
  return text.split(/[\r\n]+/).flatMap((written): Checksum[] => {
    const line = written.trim();
    const [, taggedName, tagged] = TAGGED.exec(line) ?? [];
    if (taggedName !== undefined && tagged !== undefined) return [{ sha256: tagged.toLowerCase(), name: taggedName }];
    const [, sha256, name = null] = GNU.exec(line) ?? [];
    return sha256 === undefined ? [] : [{ sha256: sha256.toLowerCase(), name }];
  });
}

/** Finds a file's checksum by its name, then by its name without a copy suffix. Falls back to an unnamed checksum. */
export function checksumOf(path: string, checksums: readonly Checksum[]): Checksum | undefined {
  const named = (wanted: string) => checksums.find(({ name }) => name !== null && basename(name) === wanted);
  const name = basename(path);
  return named(name) ?? named(original(name)) ?? checksums.find((each) => each.name === null);
}

function original(name: string): string {
  return name.replace(COPY_MARK, "");
}

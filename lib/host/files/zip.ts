import { closeSync, fstatSync, mkdirSync, openSync, readSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { crc32, inflateRawSync } from "node:zlib";

const END = 0x06054b50;
const END_64 = 0x06064b50;
const LOCATOR_64 = 0x07064b50;
const ENTRY = 0x02014b50;
/** The end record has 22 bytes and a comment of up to 64 KiB, and the locator before it has 20. */
const TAIL_BYTES = 20 + 22 + 0xffff;
/** A field with this value is in the entry's zip64 record. */
const ELSEWHERE = 0xffffffff;
const STORED = 0;
const DEFLATED = 8;
const LINK_MODE = 0o12;

interface Entry {
  readonly name: string;
  readonly method: number;
  readonly isEncrypted: boolean;
  readonly isLink: boolean;
  readonly crc: number;
  readonly size: number;
  readonly packedSize: number;
  readonly offset: number;
}

type Read = (position: number, length: number) => Buffer;

/**
 * Unpacks the files of a zip archive into a folder, and leaves out links.
 * @param admit gets the size of each file, and throws if it must not be unpacked
 * @throws Error if the archive is damaged, or a name leads out of the folder
 */
export function extractZip(path: string, folder: string, admit: (size: number) => void): void {
  const file = openSync(path, "r");
  try {
    const { size } = fstatSync(file);
    const read: Read = (position, length) => {
      if (position + length > size) throw new Error("it is cut off");
      const bytes = Buffer.allocUnsafe(length);
      return bytes.subarray(0, readSync(file, bytes, 0, length, position));
    };
    for (const entry of entriesOf(read, size)) {
      const { name } = entry;
      if (name.endsWith("/") || entry.isLink) continue;
      if (name.startsWith("/") || name.split("/").includes("..")) throw new Error(`${name} leads out of the folder`);
      admit(entry.size);
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), contentOf(entry, read));
    }
  } finally {
    closeSync(file);
  }
}

/** Reads the central directory, which is at the end of the archive. */
function* entriesOf(read: Read, size: number): Generator<Entry> {
  const tail = read(Math.max(0, size - TAIL_BYTES), Math.min(size, TAIL_BYTES));
  let end = tail.length - 22;
  while (end >= 0 && tail.readUInt32LE(end) !== END) end--;
  if (end < 0) throw new Error("it is cut off");
  const isLarge = end >= 20 && tail.readUInt32LE(end - 20) === LOCATOR_64;
  const large = isLarge ? read(Number(tail.readBigUInt64LE(end - 12)), 56) : null;
  const directory =
    large?.readUInt32LE(0) === END_64
      ? read(Number(large.readBigUInt64LE(48)), Number(large.readBigUInt64LE(40)))
      : read(tail.readUInt32LE(end + 16), tail.readUInt32LE(end + 12));
  for (let rest = directory; rest.length > 0; ) {
    if (rest.readUInt32LE(0) !== ENTRY) throw new Error("its list of files is damaged");
    const nameEnd = 46 + rest.readUInt16LE(28);
    const extraEnd = nameEnd + rest.readUInt16LE(30);
    const wide = wideFields(rest.subarray(nameEnd, extraEnd));
    const widened = (value: number) => (value === ELSEWHERE ? (wide.shift() ?? value) : value);
    yield {
      // Some tools on Windows write backslashes.
      name: rest.toString("utf8", 46, nameEnd).replaceAll("\\", "/"),
      method: rest.readUInt16LE(10),
      isEncrypted: (rest.readUInt16LE(8) & 1) === 1,
      isLink: rest.readUInt32LE(38) >>> 28 === LINK_MODE,
      crc: rest.readUInt32LE(16),
      // The zip64 record has these three in this order.
      size: widened(rest.readUInt32LE(24)),
      packedSize: widened(rest.readUInt32LE(20)),
      offset: widened(rest.readUInt32LE(42)),
    };
    rest = rest.subarray(extraEnd + rest.readUInt16LE(32));
  }
}

/** Returns the numbers in the zip64 record among an entry's extra fields. */
function wideFields(extra: Buffer): number[] {
  for (let at = 0; at + 4 <= extra.length; at += 4 + extra.readUInt16LE(at + 2)) {
    if (extra.readUInt16LE(at) !== 1) continue;
    return Array.from({ length: extra.readUInt16LE(at + 2) >> 3 }, (_, i) =>
      Number(extra.readBigUInt64LE(at + 4 + 8 * i)),
    );
  }
  return [];
}

function contentOf({ name, method, isEncrypted, crc, size, packedSize, offset }: Entry, read: Read): Buffer {
  if (isEncrypted) throw new Error(`${name} is encrypted`);
  if (method !== STORED && method !== DEFLATED)
    throw new Error(`${name} uses the unknown compression method ${method}`);
  const header = read(offset, 30);
  const packed = read(offset + 30 + header.readUInt16LE(26) + header.readUInt16LE(28), packedSize);
  const content = method === STORED ? packed : inflateRawSync(packed, { maxOutputLength: Math.max(1, size) });
  if (content.length !== size || crc32(content) !== crc) throw new Error(`${name} doesn't match its checksum`);
  return content;
}

import { createReadStream, createWriteStream, mkdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { crc32 } from "node:zlib";
import yauzl from "yauzl";
import { systemCode } from "../../core/errors.ts";

const LINK_MODE = 0o12;
/** The last record of an archive has this signature and size. Its last two bytes give the length of a comment. */
const END = { signature: "PK\x05\x06", bytes: 22, mostCommentBytes: 0xffff };

/** Opens a zip file without its padding. bsdtar pads an archive that it writes to a pipe, and yauzl refuses that. */
async function openZip(path: string): Promise<yauzl.ZipFile> {
  const tailStart = Math.max(0, statSync(path).size - END.bytes - END.mostCommentBytes);
  const tail = await buffer(createReadStream(path, { start: tailStart }));
  const record = tail.lastIndexOf(END.signature, -END.bytes);
  const recordEnd = record + END.bytes;
  const tailBytes = record < 0 ? tail.length : Math.min(tail.length, recordEnd + tail.readUInt16LE(recordEnd - 2));
  class FileReader extends yauzl.RandomAccessReader {
    override _readStreamForRange(start: number, end: number) {
      return createReadStream(path, { start, end: end - 1 });
    }
  }
  // Many archivers write UTF-8 names without marking them, and yauzl would decode those as CP437.
  return await yauzl.fromRandomAccessReaderPromise(new FileReader(), tailStart + tailBytes, { decodeStrings: false });
}

/**
 * Unpacks the files of a zip archive into a folder, and leaves out links.
 * @param admit gets the size of each file, and throws if it must not be unpacked
 * @throws Error if the archive is damaged, or a name leads out of the folder
 */
export async function extractZip(path: string, folder: string, admit: (size: number) => void): Promise<void> {
  const zip = await openZip(path).catch((cause: unknown) => {
    throw systemCode(cause) ? cause : new Error("it is cut off, or its list of files is damaged", { cause });
  });
  for await (const entry of zip.eachEntry()) {
    // Convert backslashes, which some Windows tools write as path separators.
    const name = entry.fileNameRaw.toString("utf8").replaceAll("\\", "/");
    if (name.endsWith("/") || entry.externalFileAttributes >>> 28 === LINK_MODE) continue;
    if (yauzl.validateFileName(name) !== null) throw new Error(`${name} leads out of the folder`);
    if (entry.isEncrypted()) throw new Error(`${name} is encrypted`);
    admit(entry.uncompressedSize);
    const target = join(folder, name);
    mkdirSync(dirname(target), { recursive: true });
    // Verify the CRC here, because yauzl checks only the size of a file.
    let checksum = 0;
    async function* summed(chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        checksum = crc32(chunk, checksum);
        yield chunk;
      }
    }
    await pipeline(await zip.openReadStreamPromise(entry), summed, createWriteStream(target));
    if (checksum !== entry.crc32) throw new Error(`${name} doesn't match its checksum`);
  }
}

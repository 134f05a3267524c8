import { createHash } from "node:crypto";
import { createReadStream, readSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";

/** Read size for hashing. With Node's default of 64 KiB, a large file takes twice as long. */
const CHUNK_BYTES = 2 ** 20;

/**
 * Returns the SHA-256 of a file in hexadecimal.
 * @param expected the digest that the file must have
 * @throws CodedError NR-HOST-CHECKSUM
 */
export async function checkedDigest(path: string, expected?: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES })) hash.update(chunk as Buffer);
  return verifyDigest(path, hash.digest("hex"), expected);
}

/** Returns the SHA-256 of an open file in hexadecimal. */
export function digestOfOpenFile(file: number): string {
  const hash = createHash("sha256");
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let length = readSync(file, chunk); length > 0; length = readSync(file, chunk)) {
    hash.update(chunk.subarray(0, length));
  }
  return hash.digest("hex");
}

/** Returns the SHA-256 of a file or URL if it is the expected one. @throws CodedError NR-HOST-CHECKSUM */
export function verifyDigest(source: string, sha256: string, expected: string | undefined): string {
  if (expected === undefined || expected.toLowerCase() === sha256) return sha256;
  throw new CodedError("NR-HOST-CHECKSUM", `the SHA-256 of ${source} is ${sha256}, not ${expected} as expected`, {
    hint: "Either the file was modified or the checksum is for a different file. Don't use the file until you know which.",
  });
}

import { readFileSync } from "node:fs";
import { CodedError } from "../../core/errors.ts";
import { codedErrorOf } from "./attempt.ts";

/** Byte-order marks, longest first, since the mark of UTF-32LE begins with that of UTF-16LE. */
const MARKS: readonly (readonly [encoding: string, mark: readonly number[]])[] = [
  ["UTF-32LE", [0xff, 0xfe, 0, 0]],
  ["UTF-32BE", [0, 0, 0xfe, 0xff]],
  ["UTF-8", [0xef, 0xbb, 0xbf]],
  ["UTF-16LE", [0xff, 0xfe]],
  ["UTF-16BE", [0xfe, 0xff]],
];

/** Matches all line endings: CRLF, CR and LF. */
export const LINE_BREAK = /\r\n?|\n/g;

/** Number of bytes to check for UTF-16 in a file without a byte-order mark. */
const SAMPLE_BYTES = 4096;

/** Reads a user's file as text, without its byte-order mark. @throws system errors, and those of {@link decodeText} */
export function readText(path: string): string {
  return decodeText(readFileSync(path), path);
}

/**
 * Decodes UTF-8 or UTF-16, with or without a byte-order mark. Refuses all other encodings: they can't be distinguished,
 * and a wrong guess would change the text.
 * @throws CodedError NR-HOST-ENCODING, which doesn't quote the text
 */
export function decodeText(bytes: Uint8Array, path: string): string {
  const { encoding, markLength } = encodingOf(bytes);
  if (encoding.startsWith("UTF-32")) throw otherEncoding(path, `the file is ${encoding}, which is not supported`);
  const content = bytes.subarray(markLength);
  try {
    const text = new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(content);
    if (encoding === "UTF-8" && isMostlyZero(content)) throw notText(path);
    return text;
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    if (encoding !== "UTF-8") throw otherEncoding(path, `the file is ${encoding}, but damaged or incomplete`);
    throw notUtf8(content, path);
  }
}

/** Returns the error of {@link notPlainUtf8} for the first file that isn't plain UTF-8. */
export function firstNotPlainUtf8(paths: readonly string[]): CodedError | undefined {
  for (const path of paths) {
    const problem = notPlainUtf8(readFileSync(path), path);
    if (problem) return problem;
  }
  return undefined;
}

/**
 * Checks a file that must be plain UTF-8 because another program reads it.
 * @returns the error; undefined for plain UTF-8
 */
export function notPlainUtf8(bytes: Uint8Array, path: string): CodedError | undefined {
  const { encoding, markLength } = encodingOf(bytes);
  const mark = markLength > 0 ? " with a byte-order mark" : "";
  if (encoding !== "UTF-8" || mark !== "")
    return otherEncoding(path, `the file is ${encoding}${mark}, not plain UTF-8`);
  return codedErrorOf(() => decodeText(bytes, path));
}

function encodingOf(bytes: Uint8Array): { readonly encoding: string; readonly markLength: number } {
  const marked = MARKS.find(([, mark]) => mark.every((byte, i) => bytes[i] === byte));
  return marked ? { encoding: marked[0], markLength: marked[1].length } : { encoding: unmarked(bytes), markLength: 0 };
}

/** Detects UTF-16 without a byte-order mark: code and JSON are mostly ASCII, so every other byte is zero. */
function unmarked(bytes: Uint8Array): string {
  const sample = bytes.subarray(0, SAMPLE_BYTES);
  if (!sample.includes(0)) return "UTF-8";
  const zerosAt = (parity: number) => sample.filter((byte, i) => byte === 0 && i % 2 === parity).length;
  const [even, odd] = [zerosAt(0), zerosAt(1)];
  if (Math.max(even, odd) < sample.length / 4) return "UTF-8";
  if (odd > 4 * even) return "UTF-16LE";
  return even > 4 * odd ? "UTF-16BE" : "UTF-8";
}

function notUtf8(content: Uint8Array, path: string): CodedError {
  if (content.includes(0)) return notText(path);
  // In Western European text, non-ASCII letters are isolated; in other scripts they come in runs.
  const isWestern = !/[\x80-\xff]{3}/.test(Buffer.from(content).toString("latin1"));
  const seems = isWestern ? "probably Windows-1252" : "a regional encoding, such as Windows-1251 or Shift JIS";
  const { line, byte } = firstMisread(content);
  return otherEncoding(`${path}:${line}`, `the file is not UTF-8 but ${seems}: it has the byte ${byte}`);
}

/** Returns true if a file is full of NUL bytes, as after a crash or in UTF-32. A few are allowed in source code. */
function isMostlyZero(content: Uint8Array): boolean {
  const sample = content.subarray(0, SAMPLE_BYTES);
  return sample.includes(0) && sample.filter((byte) => byte === 0).length > sample.length / 4;
}

function notText(path: string): CodedError {
  return otherEncoding(path, "the file contains NUL bytes: it is binary, or UTF-16/32 without a byte-order mark");
}

/** Finds the first byte that isn't UTF-8. Returns it in hexadecimal, with its line. */
function firstMisread(content: Uint8Array): { readonly line: number; readonly byte: string } {
  const text = Buffer.from(content).toString();
  for (const { index } of text.matchAll(/\ufffd/g)) {
    const before = text.slice(0, index);
    const found = Buffer.from(content).subarray(Buffer.byteLength(before));
    // Skip a replacement character that the file really contains, because it isn't a decoding error.
    if (found.subarray(0, 3).toString("hex") === "efbfbd") continue;
    return { line: before.split(LINE_BREAK).length, byte: found.toString("hex", 0, 1).toUpperCase() };
  }
  throw new CodedError("NR-CORE-INTERNAL", "UTF-8 decoding failed, but no invalid byte was found");
}

function otherEncoding(at: string, message: string): CodedError {
  return new CodedError("NR-HOST-ENCODING", message, {
    at,
    hint: "Save it as UTF-8, in an editor or with iconv -f ENCODING -t UTF-8 FILE.",
  });
}

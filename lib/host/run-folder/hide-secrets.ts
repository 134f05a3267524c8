import {
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join, relative } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { gunzipSync, gzipSync } from "node:zlib";
import { errorText, systemCode } from "../../core/errors.ts";
import { type Form, SecretMatcher } from "../../core/secret-matcher.ts";
import { PLACEHOLDER, Secrets } from "../../core/secrets.ts";
import { withRegular } from "./regular-file.ts";

const CHUNK_BYTES = 1 << 16;
/** The files that are never redacted. They are written without secrets, and a change would break their digests. */
const SEALED = ["events.ndjson", "plan.lock.json", "run.json", "report.html", "sources"];
/** Snapshot archives aren't redacted, because a change would break their digests and prevent restoring them. */
const SAVED_STATE = /^snapshots\/.*\.tgz$/;
/** The documents that commands read again. All other files are the nodes' own, or only for people. */
const OWN_DOCUMENT = /^(?!nodes\/).*\.json$/;
const MOST_UNPACKED_BYTES = 2 ** 28;

/**
 * Replaces secrets in the files that nodes have read or written: their logs, configuration and state. All other bytes
 * stay as they are. Call it only when the nodes are gone.
 * @returns a warning for each file or folder that may still have a secret
 */
export function hideSecretsIn(runFolder: string, secrets: Secrets): readonly string[] {
  if (secrets.isEmpty) return [];
  const warnings: string[] = [];
  const visit = (path: string, work: () => void) => {
    try {
      work();
    } catch (thrown) {
      if (systemCode(thrown) !== "ENOENT") warnings.push(`${path} may still have secrets: ${errorText(thrown)}`);
    }
  };
  const masksIn = maskFinder(secrets);
  const hideIn = (path: string, file: number): boolean => {
    const place = relative(runFolder, path);
    const replace = (write: (copy: number) => void) => {
      if (SAVED_STATE.test(place)) throw new Error("hiding them would damage the snapshot");
      replaceFile(path, file, write);
      return true;
    };
    if (isGzip(file)) {
      const unpacked = `${path}.${process.pid}.unpacked`;
      const bytes = gunzipSync(readFileSync(file), { maxOutputLength: MOST_UNPACKED_BYTES });
      // Create the file before the cleanup applies, so that a file of this name that was already there stays.
      writeFileSync(unpacked, "", { flag: "wx" });
      try {
        writeFileSync(unpacked, bytes);
        const isChanged = withRegular(unpacked, (inner) => hideIn(unpacked, inner));
        return isChanged && replace((copy) => writeFileSync(copy, gzipSync(readFileSync(unpacked))));
      } finally {
        rmSync(unpacked, { force: true });
      }
    }
    if (!isText(file)) {
      if (masksIn(file).next().done) return false;
      return replace((copy) => {
        for (const chunk of chunksOf(file)) writeFileSync(copy, chunk);
        for (const { at, stars } of masksIn(file)) writeSync(copy, stars, 0, stars.length, at);
      });
    }
    const hide = (text: string) => (OWN_DOCUMENT.test(place) ? secrets.hideInDocument(text) : secrets.hide(text));
    for (const piece of piecesOf(file)) {
      if (hide(piece) === piece) continue;
      return replace((copy) => {
        for (const each of piecesOf(file)) writeFileSync(copy, hide(each));
      });
    }
    return false;
  };
  const walk = (folder: string) => {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (folder === runFolder && SEALED.includes(entry.name)) continue;
      if (entry.isDirectory()) visit(path, () => walk(path));
      if (entry.isFile()) visit(path, () => withRegular(path, (file) => hideIn(path, file)));
    }
  };
  visit(runFolder, () => walk(runFolder));
  return warnings;
}

/**
 * The command `hide-secrets FOLDER VARIABLE...`. The guardian process runs it after removing the nodes of a run that was killed or
 * left running.
 */
export function runHideSecrets(
  [folder, ...names]: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  print: (line: string) => void,
): number {
  const secrets = new Secrets(
    env,
    names.map((name) => [name, env[name] ?? ""]),
  );
  const warnings = folder === undefined ? ["the run folder is missing"] : hideSecretsIn(folder, secrets);
  for (const warning of warnings) print(warning);
  return warnings.length === 0 ? 0 : 1;
}

/** Writes a new file, because the old one may be a hard link to a file outside the run folder. */
function replaceFile(path: string, file: number, write: (copy: number) => void): void {
  const temporary = `${path}.${process.pid}.hidden`;
  const copy = openSync(temporary, "wx", fstatSync(file).mode);
  try {
    write(copy);
    renameSync(temporary, path);
  } finally {
    closeSync(copy);
    rmSync(temporary, { force: true });
  }
}

/** A form of a secret in one character encoding. Its string has one character for each byte. */
interface EncodedForm extends Form {
  readonly star: Buffer;
}

/** UTF-8, Latin-1 and its relatives, and UTF-16 in both byte orders. */
const ENCODINGS: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(text),
  (text) => Buffer.from(text, Buffer.from(text, "latin1").toString("latin1") === text ? "latin1" : "utf8"),
  (text) => Buffer.from(text, "utf16le"),
  (text) => Buffer.from(text, "utf16le").swap16(),
];

/** Returns a function that yields the place of each secret in a file, with stars of the same length and encoding. */
function maskFinder({ forms }: Secrets): (file: number) => Generator<{ at: number; stars: Buffer }> {
  const encoded = forms.flatMap((form) =>
    ENCODINGS.map(
      (encode): EncodedForm => ({ ...form, text: encode(form.text).toString("latin1"), star: encode("*") }),
    ),
  );
  const matcher = new SecretMatcher(encoded, PLACEHOLDER);
  // Chunks overlap, so that each secret fits completely into the chunk in which it begins, even if its lines are
  // wrapped.
  const overlap = 2 * encoded.reduce((most, { text }) => Math.max(most, text.length), 0);
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES + overlap);
  return function* (file) {
    for (let position = 0; ; position += CHUNK_BYTES) {
      const length = readSync(file, chunk, 0, chunk.length, position);
      if (length === 0) return;
      for (const { form, start, end } of matcher.find(chunk.toString("latin1", 0, length))) {
        if (start < CHUNK_BYTES) yield { at: position + start, stars: Buffer.alloc(end - start, form.star) };
      }
    }
  };
}

function isGzip(file: number): boolean {
  const start = Buffer.alloc(3);
  readSync(file, start, 0, start.length, 0);
  return start.toString("hex") === "1f8b08";
}

/** Matches control characters, except the white space and terminal escape codes that occur in logs. */
const CONTROL = /(?![\b\t\n\f\r])\p{Cc}/u;
const ESCAPE = "\u001b";

/**
 * Returns true for plain text in UTF-8. Other files may contain lengths and offsets, so redacting must keep their size.
 */
function isText(file: number): boolean {
  const decoder = new StringDecoder("utf8");
  // The decoder puts U+FFFD in the place of bytes that aren't UTF-8.
  const isPlain = (text: string) => !text.includes("\ufffd") && !CONTROL.test(text.replaceAll(ESCAPE, ""));
  for (const chunk of chunksOf(file)) if (!isPlain(decoder.write(chunk))) return false;
  return isPlain(decoder.end());
}

/** Yields the bytes of a file. Each chunk is valid only until the next one is read. */
function* chunksOf(file: number): Generator<Buffer> {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let position = 0; ; ) {
    const length = readSync(file, chunk, 0, CHUNK_BYTES, position);
    if (length === 0) return;
    position += length;
    yield chunk.subarray(0, length);
  }
}

/** Yields the text of a file in pieces of whole lines. */
function* piecesOf(file: number): Generator<string> {
  const decoder = new StringDecoder("utf8");
  let rest = "";
  for (const chunk of chunksOf(file)) {
    const text = decoder.write(chunk);
    const end = text.lastIndexOf("\n") + 1;
    if (end > 0) yield rest + text.slice(0, end);
    rest = end > 0 ? text.slice(end) : rest + text;
  }
  yield rest + decoder.end();
}

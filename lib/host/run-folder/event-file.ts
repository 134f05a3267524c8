import { createHash } from "node:crypto";
import { fstatSync, readSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { CodedError, systemCode } from "../../core/errors.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { EventReader, RESTORE } from "../../model/evidence/stream/event-reader.ts";
import { attempt, jsonOrNull } from "../files/attempt.ts";
import { quoteWord } from "../programs/command-words.ts";
import { withRegular } from "./regular-file.ts";

/** Larger chunks use more memory but are not faster (measured from 1 to 16 MiB). */
const CHUNK_BYTES = 1 << 20;
/** Enough bytes to contain the first or the last line of any event stream. */
const TAIL_BYTES = 4_096;
const NEWLINE = 10;

/** A complete recorded stream. */
export interface RecordedStream {
  readonly events: readonly RunEvent[];
  readonly ended: EventOf<"run.ended">;
}

/**
 * Reads an `events.ndjson` and checks that it hasn't changed since the run: every line, the order, and the count and
 * SHA-256 in the last line.
 * @throws CodedError NR-EVIDENCE-CUT, NR-EVIDENCE-LINE, NR-EVIDENCE-ORDER, NR-EVIDENCE-ALTERED
 */
export function readEventFile(path: string): RecordedStream {
  try {
    return withRegular(path, (file) => readEvents(file, path, new EventReader(path)));
  } catch (cause) {
    if (systemCode(cause) !== "ENOENT") throw cause;
    throw new CodedError("NR-EVIDENCE-CUT", "the run folder has no events.ndjson", {
      at: path,
      hint: "The run didn't finish, or the folder was copied without this file.",
      cause,
    });
  }
}

/** Returns true if a stream's last line is `run.ended`, which means that its run has finished. Checks nothing else. */
export function isSealed(path: string): boolean {
  const lastLine = (file: number) => {
    const buffer = Buffer.alloc(TAIL_BYTES);
    return buffer.toString("utf8", 0, readSync(file, buffer, 0, buffer.length, lastLineStart(file)));
  };
  const last = jsonOrNull(attempt(() => withRegular(path, lastLine), ["ENOENT"]) ?? "");
  return (last as { type?: unknown } | null)?.type === "run.ended";
}

/**
 * Like {@link readEventFile}, but also reads a stream that is missing or was cut off. It then has no `ended`, and lacks
 * an unfinished last line.
 * @throws CodedError NR-EVIDENCE-LINE, NR-EVIDENCE-ORDER, NR-EVIDENCE-ALTERED
 */
export function readEventsSoFar(path: string): Pick<RecordedStream, "events"> & Partial<RecordedStream> {
  const reader = new EventReader(path);
  try {
    return withRegular(path, (file) => readEvents(file, path, reader));
  } catch (thrown) {
    const isCut =
      systemCode(thrown) === "ENOENT" || (thrown instanceof CodedError && thrown.code === "NR-EVIDENCE-CUT");
    if (!isCut) throw thrown;
    return { events: reader.events };
  }
}

function readEvents(file: number, path: string, reader: EventReader): RecordedStream {
  refuseConverted(file, path);
  const sealed = lastLineStart(file);
  const digest = createHash("sha256");
  const decoder = new StringDecoder("utf8");
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  let rest = "";
  let position = 0;
  for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer)) {
    digest.update(buffer.subarray(0, Math.max(0, Math.min(length, sealed - position))));
    position += length;
    const lines = (rest + decoder.write(buffer.subarray(0, length))).split("\n");
    rest = lines.pop() ?? "";
    reader.take(lines);
  }
  const stream = reader.end(rest + decoder.end());
  checkSeal(stream, digest.digest("hex"), path);
  return stream;
}

/**
 * Reports changes that copying a text file can cause, such as an added byte-order mark. The checksum would only show
 * that something has changed.
 */
function refuseConverted(file: number, at: string): void {
  const buffer = Buffer.alloc(TAIL_BYTES);
  const head = buffer.toString("latin1", 0, readSync(file, buffer, 0, buffer.length, 0));
  if (/^(\xef\xbb\xbf|\xff\xfe)/.test(head)) {
    const message = "the file begins with a byte order mark, so an editor or a shell has saved it again";
    throw new CodedError("NR-EVIDENCE-ALTERED", message, { at, hint: "Copy the run again, as an archive." });
  }
  if (!head.includes("\r\n")) return;
  const message = "the file's line endings were changed to CRLF, as Git and other tools do on Windows";
  const hint = `Copy the run again as an archive, or change them back: perl -pi -e 's/\\r$//' ${quoteWord(at)}`;
  throw new CodedError("NR-EVIDENCE-ALTERED", message, { at, hint });
}

/** Returns the offset of the last line, which contains the checksum of everything before it. */
function lastLineStart(file: number): number {
  const { size } = fstatSync(file);
  const tail = Buffer.alloc(Math.min(size, TAIL_BYTES));
  readSync(file, tail, 0, tail.length, size - tail.length);
  const newline = tail.lastIndexOf(NEWLINE, -2);
  return size - tail.length + newline + 1;
}

function checkSeal({ events, ended }: RecordedStream, sha256: string, at: string): void {
  const before = events.length - 1;
  if (ended.count === before && ended.sha256 === sha256) return;
  const what =
    ended.count === before
      ? `the ${before} lines before it have the SHA-256 ${sha256}, but it says ${ended.sha256}`
      : `${before} lines are before it, but it says ${ended.count}`;
  throw new CodedError("NR-EVIDENCE-ALTERED", `line ${events.length}, run.ended, doesn't seal the stream: ${what}`, {
    at,
    hint: RESTORE,
  });
}

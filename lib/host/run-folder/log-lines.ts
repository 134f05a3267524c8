import { closeSync, readSync } from "node:fs";
import { attempt } from "../files/attempt.ts";
import { openRegular } from "./regular-file.ts";

const CHUNK_BYTES = 256 * 1024;
/** A line with more characters is read in pieces, so that a log without newlines can't exhaust the memory. */
const LONGEST_LINE = 2 ** 20;

/** Splits a text into lines, and overlong lines into pieces. The last item is the unfinished line. */
export function splitLines(text: string, longest = LONGEST_LINE): string[] {
  const lines = text.split("\n");
  if (text.length <= longest) return lines;
  return lines.flatMap((line) =>
    Array.from({ length: Math.ceil(line.length / longest) || 1 }, (_, i) => line.slice(i * longest, (i + 1) * longest)),
  );
}

/** Like {@link logLines}, for a file of events, whose lines must stay whole. */
export function eventLines(path: string): Generator<string> {
  return logLines(path, Infinity);
}

/**
 * Yields the lines of a log file without their newlines; none if the file doesn't exist. Reads synchronously, because
 * virtual time must not pass in between.
 * @param fromByte the bytes before this position are left out
 */
export function* logLines(path: string, longest?: number, fromByte = 0): Generator<string> {
  const file = attempt(() => openRegular(path), ["ENOENT"]);
  if (file === null) return;
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const decoder = new TextDecoder();
    let rest = "";
    let position = fromByte;
    const readNext = () => readSync(file, chunk, 0, CHUNK_BYTES, position);
    for (let read = readNext(); read > 0; read = readNext()) {
      position += read;
      const lines = splitLines(rest + decoder.decode(chunk.subarray(0, read), { stream: true }), longest);
      rest = lines.pop() ?? "";
      yield* lines;
    }
    if (rest !== "") yield rest;
  } finally {
    closeSync(file);
  }
}

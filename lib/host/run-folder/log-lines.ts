import { closeSync, readSync } from "node:fs";
import { attempt } from "../files/attempt.ts";
import { openRegular } from "./regular-file.ts";

const CHUNK_BYTES = 256 * 1024;

/**
 * Yields the lines of a log file without their newlines; none if the file doesn't exist. Reads synchronously, because
 * virtual time must not pass in between.
 */
export function* logLines(path: string): Generator<string> {
  const file = attempt(() => openRegular(path), ["ENOENT"]);
  if (file === null) return;
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const decoder = new TextDecoder();
    let rest = "";
    for (let read = readSync(file, chunk); read > 0; read = readSync(file, chunk)) {
      const lines = (rest + decoder.decode(chunk.subarray(0, read), { stream: true })).split("\n");
      rest = lines.pop() ?? "";
      yield* lines;
    }
    if (rest !== "") yield rest;
  } finally {
    closeSync(file);
  }
}

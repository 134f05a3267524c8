import { closeSync, constants, fstatSync, openSync, readFileSync, readSync } from "node:fs";
import { basename } from "node:path";
import * as v from "valibot";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { RESTORE } from "../../model/evidence/stream/event-reader.ts";
import { jsonOrNull } from "../files/attempt.ts";

/**
 * Opens a file of a run folder for reading. Refuses pipes and devices, which an untrusted folder may contain:
 * reading them might never end.
 * @throws the system's error if the file doesn't exist; CodedError NR-EVIDENCE-ALTERED if it isn't a regular file
 */
export function openRegular(path: string): number {
  let file: number;
  try {
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (cause) {
    const code = systemCode(cause);
    if (code === undefined || code === "ENOENT") throw cause;
    throw new CodedError("NR-EVIDENCE-ALTERED", `${basename(path)} can't be read: ${errorText(cause)}`, {
      at: path,
      hint: RESTORE,
      cause,
    });
  }
  if (fstatSync(file).isFile()) return file;
  closeSync(file);
  throw new CodedError("NR-EVIDENCE-ALTERED", `${basename(path)} is not a regular file`, { at: path, hint: RESTORE });
}

/** Opens a file of a run folder for the duration of `use`. @throws the errors of {@link openRegular} */
export function withRegular<T>(path: string, use: (file: number) => T): T {
  const file = openRegular(path);
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}

/** Returns the text of a file in a run folder. @throws the errors of {@link openRegular} */
export function readRegular(path: string): string {
  return withRegular(path, (file) => readFileSync(file, "utf8"));
}

/** Like {@link withRegular}, but returns null if the file is missing, can't be read or is no regular file. */
export function ifRegular<T>(path: string, use: (file: number) => T): T | null {
  try {
    return withRegular(path, use);
  } catch (thrown) {
    if (thrown instanceof CodedError || systemCode(thrown) !== undefined) return null;
    throw thrown;
  }
}

/** Reads a JSON file. Returns null if the file is missing or doesn't match the schema. */
export function documentIn<T>(path: string, schema: v.GenericSchema<unknown, T>): T | null {
  return parsed(
    schema,
    ifRegular(path, (file) => readFileSync(file, "utf8")),
  );
}

/** Enough bytes to hold the first line of any event stream. */
const HEAD_BYTES = 4_096;

/** Like {@link documentIn}, for the first line of an event stream. */
export function firstLineIn<T>(path: string, schema: v.GenericSchema<unknown, T>): T | null {
  const head = Buffer.alloc(HEAD_BYTES);
  const text = ifRegular(path, (file) => head.toString("utf8", 0, readSync(file, head)));
  return parsed(schema, text?.split("\n")[0] ?? null);
}

function parsed<T>(schema: v.GenericSchema<unknown, T>, text: string | null): T | null {
  const read = v.safeParse(schema, jsonOrNull(text ?? ""));
  return read.success ? read.output : null;
}

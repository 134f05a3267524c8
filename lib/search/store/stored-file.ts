/** A JSON file in the folder of the findings. Searches may share it, so each change locks it and reads it again. */

import { accessSync, constants, readFileSync } from "node:fs";
import { dirname } from "node:path";
import * as v from "valibot";
import { CodedError } from "../../core/errors.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../../host/files/attempt.ts";
import { makePrivateFolder, writeError } from "../../host/files/disk-errors.ts";
import { withFileLock } from "../../host/files/file-lock.ts";
import { foreignError, isTaken } from "../../host/files/own-files.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import type { WrittenDocument } from "../../plan/written.ts";

const pieces = v.array(v.object({ kind: v.string(), name: v.string(), options: v.object({}) }));
const outline = v.object({
  topology: v.object({ stakes: v.object({}), configPatches: v.object({}) }),
  consensus: v.object({}),
  wallets: v.object({}),
  workloads: pieces,
  expectations: pieces,
  without: v.array(v.string()),
  setup: v.array(v.unknown()),
});
/** Checks only the outline of a stored scenario. Its values are validated when it is resolved into a plan. */
export const DocumentSchema = v.custom<WrittenDocument>((value) => v.is(outline, value));

function jsonIn(path: string): unknown {
  return jsonOrNull(attempt(() => readFileSync(path, "utf8"))?.replace(/^\uFEFF/, "") ?? "");
}

/** Returns true if a file belongs to another tool. Invalid JSON counts as our own damaged file. */
export function isForeign(path: string): boolean {
  const json = jsonIn(path);
  return typeof json === "object" && json !== null && !("nomos-run" in json);
}

/**
 * Checks before the first trial that the folder of the findings can be written. It creates nothing.
 * @throws CodedError NR-HOST-WRITE
 */
export function checkWritable(folder: string): void {
  const nearest = [folder, ...foldersAbove(folder)].find((one) => isTaken(one)) ?? folder;
  try {
    accessSync(nearest, constants.W_OK);
  } catch (thrown) {
    throw writeError(folder, thrown, "findings");
  }
}

export interface Format<Content> {
  readonly schema: v.GenericSchema<unknown, Content>;
  empty(): Content;
  /** The consequence of a damaged file, for the error message. */
  readonly loss: string;
}

export class StoredFile<Content> {
  readonly #path: string;
  readonly #format: Format<Content>;

  constructor(path: string, format: Format<Content>) {
    this.#path = path;
    this.#format = format;
  }

  /**
   * Reads the file, or returns empty content if it doesn't exist.
   * @throws CodedError NR-HOST-WRITE
   */
  read(): Content {
    const { schema, empty, loss } = this.#format;
    if (!isTaken(this.#path)) return empty();
    const stored = v.safeParse(schema, jsonIn(this.#path));
    if (stored.success) return stored.output;
    if (attempt(() => readFileSync(this.#path)) === null)
      throw new CodedError("NR-HOST-WRITE", `${this.#path} can't be read, so ${loss}`, {
        hint: "Check that it is a file, and that you may read it.",
      });
    if (isForeign(this.#path)) throw foreignError(this.#path);
    throw new CodedError("NR-HOST-WRITE", `${this.#path} is damaged or from a later version, so ${loss}`, {
      hint: "Restore the file, or resolve its merge conflict. To start afresh, move it away.",
    });
  }

  /**
   * Reads, changes and rewrites the file.
   * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
   */
  change(change: (content: Content) => void): void {
    makePrivateFolder(dirname(this.#path), "findings");
    withFileLock(this.#path, () => {
      const content = this.read();
      change(content);
      writeFileAtomicallySync(this.#path, `${JSON.stringify(content, null, 2)}\n`);
    });
  }
}

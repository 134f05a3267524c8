import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { withoutUrlPasswords } from "../core/redaction.ts";
import { writeFileAtomically } from "../host/files/atomic-files.ts";
import type { Fields } from "../report/summary.ts";
import { unknownRunError } from "./refusals.ts";

const FILE = "last-failed.json";

const schema = v.array(v.object({ again: v.array(v.string()), fields: v.array(v.tuple([v.string(), v.string()])) }));

/** A run that didn't pass: its arguments, and the settings that distinguish it from the command's other runs. */
export interface FailedRun {
  readonly again: readonly string[];
  readonly fields: Fields;
}

/** Saves the runs that didn't pass, for `--last-failed`. @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function writeLastFailed(out: string, runs: readonly FailedRun[]): Promise<void> {
  const kept = runs.map(({ again, fields }) => ({ again, fields }));
  await writeFileAtomically(join(out, FILE), `${withoutUrlPasswords(JSON.stringify(kept))}\n`);
}

/** @throws CodedError NR-CLI-RUN-UNKNOWN */
export function readLastFailed(out: string): readonly FailedRun[] {
  try {
    return v.parse(schema, JSON.parse(readFileSync(join(out, FILE), "utf8")));
  } catch (cause) {
    throw unknownRunError(
      `${out} has no readable record of a previous command`,
      "Run scenario files first; use --out to look in a different folder.",
      cause,
    );
  }
}

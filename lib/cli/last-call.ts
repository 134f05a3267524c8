import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { CodedError } from "../core/errors.ts";
import { withoutUrlPasswords } from "../core/redaction.ts";
import { writeFileAtomically } from "../host/files/atomic-files.ts";

const FILE = "last-failed.json";

const schema = v.array(v.object({ again: v.array(v.string()), fields: v.array(v.tuple([v.string(), v.string()])) }));

/** A run that didn't pass: its arguments, and the settings in which it differed from the others of its call. */
export interface FailedRun {
  readonly again: readonly string[];
  readonly fields: readonly (readonly [name: string, value: string])[];
}

/** Remembers the runs of a call that didn't pass. @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function writeLastFailed(out: string, runs: readonly FailedRun[]): Promise<void> {
  const kept = runs.map(({ again, fields }) => ({ again, fields }));
  await writeFileAtomically(join(out, FILE), `${withoutUrlPasswords(JSON.stringify(kept))}\n`);
}

/** @throws CodedError NR-CLI-RUN-UNKNOWN */
export function readLastFailed(out: string): readonly FailedRun[] {
  try {
    return v.parse(schema, JSON.parse(readFileSync(join(out, FILE), "utf8")));
  } catch (cause) {
    throw new CodedError("NR-CLI-RUN-UNKNOWN", `${out} has no readable record of an earlier call`, {
      hint: "Run scenario files first; --out names another folder.",
      cause,
    });
  }
}

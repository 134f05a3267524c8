import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { withoutUrlPasswords } from "../core/redaction.ts";
import { unknownRunError } from "../core/refusals.ts";
import type { Hide } from "../core/secrets.ts";
import { writeFileAtomicallySync } from "../host/files/atomic-files.ts";
import { jsonOrNull } from "../host/files/attempt.ts";
import { isSummaryPage, type Proof, removeOwnFile, replaceable } from "../host/files/own-files.ts";
import { documentIn } from "../host/run-folder/regular-file.ts";
import type { Fields } from "../report/command-result.ts";
import type { TestIdentity } from "../scenario/suite/identity.ts";
import { besideOthers } from "./shared-entries.ts";

const FILE = "last-failed.json";
export const SUMMARY_FILE = "summary.html";

const round = v.pipe(v.number(), v.integer(), v.minValue(1));
const schema = v.array(
  v.object({
    again: v.array(v.string()),
    fields: v.array(v.tuple([v.string(), v.string()])),
    title: v.optional(v.string()),
    compared: v.optional(v.array(v.string())),
    origin: v.optional(
      v.object({
        file: v.string(),
        name: v.string(),
        title: v.string(),
        digest: v.string(),
        folder: v.string(),
        twins: v.optional(v.number()),
      }),
    ),
    rounds: v.optional(v.tuple([round, round])),
  }),
);

const isList: Proof = (text) => v.is(schema, jsonOrNull(text));

/** A run that hasn't passed: it has another verdict or none, or it fell short of its baseline. */
export interface OwedRun {
  /** The command-line arguments that repeat just this run. */
  readonly again: readonly string[];
  /** The settings that distinguish it from the command's other runs. */
  readonly fields: Fields;
  /** The run's name for CI servers; absent if it is just the plan's name with the fields. */
  readonly title?: string | undefined;
  /** The flags that compare it with the command's baseline again. */
  readonly compared?: readonly string[] | undefined;
  /** Set if this entry covers several repeats. Their seeds derive from the seed in `again`. */
  readonly rounds?: readonly [first: number, last: number] | undefined;
  /** Absent in the records of earlier versions. */
  readonly origin?: Origin | undefined;
}

/** The data needed to find a run's test again. */
export interface Origin extends TestIdentity {
  /** The digest of the test's file and its imports. */
  readonly digest: string;
  /** The working folder of the command, relative to the project's folder. */
  readonly folder: string;
  /** The number of tests in its file that had its title; absent if it was the only one. */
  readonly twins?: number | undefined;
}

/** Saves the runs that haven't passed, for `--last-failed`. @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export function writeLastFailed(out: string, runs: readonly OwedRun[], hide: Hide, begunAt: number): void {
  const path = replaceable(join(out, FILE), isList);
  const all = besideOthers(documentIn(path, v.unknown()), hide(runs), begunAt);
  writeFileAtomicallySync(path, `${withoutUrlPasswords(JSON.stringify(all))}\n`);
}

/** @throws CodedError NR-CLI-RUN-UNKNOWN */
export function readLastFailed(out: string): readonly OwedRun[] {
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

export function forgetLastFailed(out: string): void {
  removeOwnFile(join(out, FILE), isList);
}

/**
 * Removes the files that record an earlier command's success, because the new command may be refused or killed before
 * it replaces them. Keeps a list of failed runs, so that a mistyped command doesn't lose it.
 */
export function forgetLastSuccess(out: string): void {
  removeOwnFile(join(out, SUMMARY_FILE), isSummaryPage);
  removeOwnFile(join(out, FILE), (text) => text === "[]\n");
}

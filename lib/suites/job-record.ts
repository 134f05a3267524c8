/** Stores the parts of a command's result that its run folders don't show, so that `summary` can't overlook them. */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import * as v from "valibot";
import { withoutUrlPasswords } from "../core/redaction.ts";
import { valueError } from "../core/refusals.ts";
import type { Hide } from "../core/secrets.ts";
import { writeFileAtomicallySync } from "../host/files/atomic-files.ts";
import { jsonOrNull } from "../host/files/attempt.ts";
import { isOwnFile, type Proof, removeOwnFile, replaceable } from "../host/files/own-files.ts";
import { documentIn } from "../host/run-folder/regular-file.ts";
import type { Unfinished } from "../report/command-result.ts";
import type { Comparison } from "../report/comparison.ts";
import { readRunFile } from "../runner/record/run-report.ts";
import type { Skipped } from "../scenario/suite/test.ts";
import { besideOthers } from "./shared-entries.ts";

export const JOB_FILE = "last-command.json";

const metric = v.nullable(v.number());
const sides = <Side extends v.GenericSchema>(side: Side) => v.object({ before: side, after: side });
const change = v.object({
  id: v.picklist(["blocks", "throughput", "p50", "p95", "p99", "recovery", "steps"]),
  name: v.string(),
  unit: v.picklist(["ms", "%", "MiB", "slots", "tx/s", "tx/block", ""]),
  better: v.picklist(["higher", "lower"]),
  ...sides(metric).entries,
  percent: metric,
  tolerance: metric,
  chance: metric,
  runsToDecide: v.optional(v.number()),
  outcome: v.picklist(["regressed", "worse", "noise", "tolerated", "same", "better", "new", "neutral"]),
});
const difference = v.pipe(
  v.object({ path: v.string(), ...sides(v.optional(v.unknown())).entries }),
  v.transform(({ path, before, after }) => ({ path, before, after })),
);
const comparison: v.GenericSchema<unknown, Comparison> = v.object({
  title: v.string(),
  runs: sides(v.array(v.string())),
  plan: v.array(difference),
  failed: sides(v.number()),
  changes: v.array(change),
  lacking: v.optional(v.array(v.string())),
  isUnread: v.optional(v.literal(true)),
});

const skippedTest: v.GenericSchema<unknown, Skipped> = v.object({
  id: v.string(),
  title: v.string(),
  tags: v.array(v.string()),
  file: v.string(),
  line: v.optional(v.number()),
  reason: v.string(),
});

export const JOB_ENTRIES = {
  v: v.literal(1),
  unfinished: v.pipe(
    v.array(v.object({ title: v.string(), runs: v.pipe(v.number(), v.integer(), v.minValue(1)) })),
    v.readonly(),
  ),
  comparisons: v.optional(v.nullable(v.pipe(v.array(comparison), v.readonly()))),
  skipped: v.optional(v.pipe(v.array(skippedTest), v.readonly())),
  repeated: v.optional(v.pipe(v.array(v.string()), v.readonly())),
};
const schema = v.strictObject(JOB_ENTRIES);
const isRecord: Proof = (text) => v.is(schema, jsonOrNull(text));

export interface JobRecord {
  readonly v: 1;
  readonly unfinished: readonly Unfinished[];
  /** Absent without a baseline, and null until the command has compared its runs with it. */
  readonly comparisons?: readonly Comparison[] | null | undefined;
  readonly skipped?: readonly Skipped[] | undefined;
  /** The folders in `runs` whose runs `--retries` has repeated. */
  readonly repeated?: readonly string[] | undefined;
}

/** Writes the record of a command without shards, or removes it if it is empty. @throws CodedError NR-HOST-* */
export function saveJobRecord(out: string, record: JobRecord, hide: Hide, begunAt: number): void {
  const path = join(out, JOB_FILE);
  const stored = isOwnFile(path, isRecord) ? documentIn(path, v.record(v.string(), v.unknown())) : null;
  const { comparisons, repeated, ...own } = hide(record);
  const unfinished = besideOthers(stored?.["unfinished"], own.unfinished, begunAt);
  const skipped = besideOthers(stored?.["skipped"], own.skipped ?? [], begunAt);
  if (unfinished.length + skipped.length === 0 && comparisons === undefined && !repeated)
    return removeOwnFile(path, isRecord);
  const all = { v: 1, unfinished, comparisons, ...(skipped.length > 0 && { skipped }), repeated };
  const text = withoutUrlPasswords(JSON.stringify(all, null, 2));
  writeFileAtomicallySync(replaceable(path, isRecord), `${text}\n`);
}

/** Returns the comparisons of earlier commands whose runs are still there, since `summary` counts those runs too. */
export function earlierComparisons(out: string): readonly Comparison[] {
  const isThere = (run: string) => existsSync(join(out, "runs", basename(run)));
  return documentIn(join(out, JOB_FILE), schema)?.comparisons?.filter(({ runs }) => runs.after.some(isThere)) ?? [];
}

/** Returns the repeated runs of earlier commands that are still there. */
export function earlierRepeats(out: string): readonly string[] {
  return documentIn(join(out, JOB_FILE), schema)?.repeated?.filter((run) => existsSync(join(out, "runs", run))) ?? [];
}

/** @throws CodedError NR-CLI-VALUE, NR-EVIDENCE-ALTERED */
export function readJobRecord(path: string): JobRecord {
  const record = v.safeParse(schema, readRunFile(path));
  if (record.success) return record.output;
  throw valueError(`${path} is not the record of a command`, "Copy its folder again, or move the file away.");
}

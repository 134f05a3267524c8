import { join } from "node:path";
import * as v from "valibot";
import { withoutUrlPasswords } from "../core/redaction.ts";
import { valueError } from "../core/refusals.ts";
import type { Hide } from "../core/secrets.ts";
import { writeFileAtomicallySync } from "../host/files/atomic-files.ts";
import { jsonOrNull } from "../host/files/attempt.ts";
import { type Proof, removeOwnFile, replaceable } from "../host/files/own-files.ts";
import { readRunFile } from "../runner/record/run-report.ts";
import { JOB_ENTRIES } from "./job-record.ts";
import type { Shard } from "./shard.ts";

export const smallCount = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(100_000));
const schema = v.object({
  ...JOB_ENTRIES,
  index: smallCount,
  count: smallCount,
  of: v.string(),
  runs: v.array(
    v.object({
      /** The name of its folder in `runs`, beside the record. */
      run: v.pipe(v.string(), v.regex(/^[\w-]+$/)),
      title: v.string(),
      fields: v.array(v.tuple([v.string(), v.string()])),
      command: v.string(),
    }),
  ),
});

/** Lists what a shard has done and what it still owes, so that `summary` can tell if work is missing. */
export type ShardRecord = v.InferOutput<typeof schema>;

const isRecord: Proof = (text) => v.is(schema, jsonOrNull(text));

function pathOf(out: string, { index, count }: Shard): string {
  return join(out, `shard-${index}-of-${count}.json`);
}

/** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export function writeShardRecord(out: string, record: ShardRecord, hide: Hide): void {
  const text = withoutUrlPasswords(JSON.stringify(hide(record), null, 2));
  writeFileAtomicallySync(replaceable(pathOf(out, record), isRecord), `${text}\n`);
}

/** Removes an earlier record, which would stand in for a command that is refused or killed before it writes its own. */
export function forgetShardRecord(out: string, shard: Shard): void {
  removeOwnFile(pathOf(out, shard), isRecord);
}

/** @throws CodedError NR-CLI-VALUE, NR-EVIDENCE-ALTERED */
export function readShardRecord(path: string): ShardRecord {
  const record = v.safeParse(schema, readRunFile(path));
  if (record.success && record.output.index <= record.output.count) return record.output;
  throw valueError(`${path} is not the record of a shard`, "Copy the shard's folder again, or run the shard again.");
}

/**
 * Returns the names of the shards that left no record.
 * @param shards sorted by their index
 * @throws CodedError NR-CLI-VALUE if the shards don't belong together
 */
export function absentShards(
  shards: readonly (Shard & { readonly path: string; readonly of: string })[],
): readonly string[] {
  const [first] = shards;
  for (const [i, { path, index, count, of }] of shards.entries()) {
    if (first && (of !== first.of || count !== first.count)) {
      const hint =
        "Give all shards the same scenarios, flags and variables, and remove the records of earlier commands.";
      throw valueError(`${first.path} and ${path} are shards of different commands`, hint);
    }
    const twin = shards[i - 1];
    if (twin?.index === index) throw valueError(`${twin.path} and ${path} are the same shard`, "Remove one of them.");
  }
  const count = first?.count ?? 0;
  return Array.from({ length: count }, (_, i) => i + 1)
    .filter((index) => !shards.some((shard) => shard.index === index))
    .map((index) => `shard ${index}/${count}`);
}

/** The part of the table of runs that a search's page needs. It is small enough for the record of a shard. */
import { crc32 } from "node:zlib";
import * as v from "valibot";
import { getOrMake } from "../../core/get-or-make.ts";
import { VERDICTS_WORST_FIRST } from "../../model/verdict.ts";
import { count } from "../generate/coverage.ts";
import type { Row } from "../runs/entries.ts";

const counts = v.record(v.string(), v.number());

export const HistorySchema = v.object({
  /** The node kind and the backend, in words. */
  nodes: v.string(),
  isEmbedded: v.boolean(),
  /** Absent until a run has ended. */
  build: v.optional(v.string()),
  startedAt: v.string(),
  /** Each trial's number, end in seconds and verdict, and the checksums of the coverage signals that it reached first. */
  trials: v.array(v.tuple([v.number(), v.number(), v.picklist(VERDICTS_WORST_FIRST), v.array(v.number())])),
  /** Each bug, with the numbers of the trials that showed it. */
  bugs: v.array(v.tuple([v.string(), v.array(v.number())])),
  /** The numbers of judged trials and of failed trials, keyed by `cellOf`. */
  judged: counts,
  failed: counts,
});
export type History = v.InferOutput<typeof HistorySchema>;
type Subject = Pick<History, "nodes" | "isEmbedded" | "build" | "startedAt">;

/** Returns the key for the trials with a theme or kind of fault. With `fault`, only those that also had that kind. */
export function cellOf(sort: "theme" | "fault", name: string, fault = ""): string {
  return `${sort} ${name} + ${fault}`;
}

export function historyOf(rows: readonly Row[], subject: Subject): History {
  const trials = rows.filter(({ purpose }) => purpose === "trial");
  const bugs = new Map<string, number[]>();
  const [judged, failed] = [new Map<string, number>(), new Map<string, number>()];
  for (const row of trials) {
    for (const bug of row.bugs) getOrMake(bugs, bug, (): number[] => []).push(row.trial ?? 0);
    const cells = ["", ...row.faults].flatMap((fault) => [
      ...row.themes.map((theme) => cellOf("theme", theme, fault)),
      ...row.faults.map((other) => cellOf("fault", other, fault)),
    ]);
    for (const cell of cells) {
      if (row.verdict === "passed" || row.verdict === "failed") count(judged, cell);
      if (row.verdict === "failed") count(failed, cell);
    }
  }
  return {
    ...subject,
    trials: trials.map(({ trial = 0, atSeconds, verdict, signals = [] }) => [
      trial,
      atSeconds,
      verdict,
      signals.map((signal) => crc32(signal)),
    ]),
    bugs: [...bugs],
    judged: Object.fromEntries(judged),
    failed: Object.fromEntries(failed),
  };
}

/** Joins shards as if they had begun together. A signal stays new only for the first trial that reached it. */
export function joinHistories(all: readonly History[]): History | undefined {
  const [first] = all.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const reached = new Set<number>();
  const isFirst = (signal: number) => !reached.has(signal) && Boolean(reached.add(signal));
  return (
    first && {
      ...first,
      build: all.find(({ build }) => build)?.build,
      trials: all
        .flatMap(({ trials }) => trials)
        .sort(([, a], [, b]) => a - b)
        .map(([number, atSeconds, verdict, signals]) => [number, atSeconds, verdict, signals.filter(isFirst)]),
      bugs: all.flatMap(({ bugs }) => bugs),
      judged: sumOfCounts(all.map(({ judged }) => judged)),
      failed: sumOfCounts(all.map(({ failed }) => failed)),
    }
  );
}

export function sumOfCounts(all: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const totals = new Map<string, number>();
  for (const [name, more] of all.flatMap((one) => Object.entries(one))) count(totals, name, more);
  return Object.fromEntries(totals);
}

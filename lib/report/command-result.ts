/** The one result of a command. Its exit code and all its outputs come from this value, so they can't disagree. */

import { sumBy } from "../core/statistics/sum.ts";
import { type Verdict, worstVerdict } from "../model/verdict.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { countsAs, type MarkedEnd } from "../scenario/suite/outcome.ts";
import type { Skipped, Test } from "../scenario/suite/test.ts";
import { type Comparison, judgeComparisons } from "./comparison.ts";
import type { Caveats } from "./remarks.ts";

/** The settings that distinguish a run from the other runs of the same command. */
export type Fields = readonly (readonly [name: string, value: string])[];

/** A finished run, as the command's summary lists it. */
export interface Ended extends Pick<RunReport, "name" | "verdict" | "why" | "seed" | "deployer"> {
  /** Absent for a run that is known only by its folder. */
  readonly test?: Test | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly marked?: MarkedEnd | undefined;
  readonly folder: string;
  readonly fields: Fields;
  readonly command: string;
  /** The kind of its nodes and their program, in words. */
  readonly nodes: string;
  /** In ISO 8601. A stored simulation has no date. */
  readonly startedAt: string | undefined;
  /** The run's duration. For a simulation that is read from its folder, only the virtual time is known. */
  readonly took: { readonly ms: number; readonly isVirtual: boolean; readonly isOnFastClock?: boolean };
  readonly headlines: Fields;
  /** The notes beside its verdict: known bugs, warnings, and the checks that examined nothing. */
  readonly caveats: Caveats;
}

/** Runs of one plan that have no verdict. */
export interface Unfinished {
  readonly title: string;
  readonly runs: number;
}

/** A search, joined from its shards. */
export interface Searched extends Pick<RunReport, "name" | "verdict" | "why"> {
  /** Each kind of failure and each unresolved anomaly, with the file that reproduces it. */
  readonly failures: readonly string[];
  /** The name of its own page, which lies beside the summary's. */
  readonly link?: string | undefined;
}

/** Something that a command found, but didn't count. */
export interface LeftOut {
  readonly path: string;
  readonly why: string;
}

/** All that a command did, and failed to do. */
export interface Work {
  readonly ended: readonly Ended[];
  /** Infinite for `--until-failure` without `--repeat`. */
  readonly planned: number;
  readonly unfinished: readonly Unfinished[];
  /** Set if the command skipped its remaining runs on purpose. Otherwise unfinished runs count as an error. */
  readonly stoppedBy?: "signal" | "verdict" | undefined;
  /** The error that ended the command. */
  readonly error?: { readonly code: string; readonly message: string } | undefined;
  /** The names of the shards that left no record. */
  readonly absent: readonly string[];
  /** Empty if the command has no baseline. */
  readonly comparisons: readonly Comparison[];
  readonly searches: readonly Searched[];
  readonly leftOut: readonly LeftOut[];
  readonly skipped: readonly Skipped[];
  /** The inconclusive runs that `--retries` has repeated. They aren't among `ended`. */
  readonly repeated: readonly Ended[];
}

export interface CommandResult extends Work {
  readonly verdict: Verdict;
}

const NO_WORK = {
  unfinished: [],
  absent: [],
  comparisons: [],
  searches: [],
  leftOut: [],
  skipped: [],
  repeated: [],
} as const;

export function commandResult(given: Pick<Work, "ended" | "planned"> & Partial<Work>): CommandResult {
  const work = { ...NO_WORK, ...given };
  const { comparisons, searches } = work;
  const verdict = worstVerdict([
    verdictOfRuns(work),
    ...searches.map((search) => search.verdict),
    comparisons.length > 0 ? judgeComparisons(comparisons).verdict : "passed",
  ]);
  return { ...work, verdict };
}

/** Returns the worst verdict of the runs. Missing runs count as errors, or as interrupted after a signal. */
export function verdictOfRuns({ ended, unfinished, stoppedBy, error, absent }: Work): Verdict {
  const verdicts = ended.map(countsAs);
  const isLost = unfinished.length > 0 && stoppedBy === undefined;
  if (isLost || error || absent.length > 0) verdicts.push("error");
  if (unfinished.length > 0 && stoppedBy === "signal") verdicts.push("interrupted");
  return worstVerdict(verdicts);
}

export function countRuns(unfinished: readonly Unfinished[]): number {
  return sumBy(unfinished, ({ runs }) => runs);
}

/** Adds the fields to a run's name: `chaos [wallets.count=50]`. */
export function labelled(name: string, fields: Fields): string {
  return fields.length === 0 ? name : `${name} [${fieldsText(fields)}]`;
}

export function fieldsText(fields: Fields): string {
  return fields.map((field) => field.join("=")).join(" ");
}

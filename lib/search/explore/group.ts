/** The runs of a search that show one bug. */

import type { WrittenDocument } from "../../plan/written.ts";
import { type FixedFault, faultsOf } from "../generate/document.ts";
import { type FailureFile, isFinished, type PageFacts } from "../store/failure-file.ts";
import type { StoredFinding } from "../store/memory.ts";
import type { BugTable } from "../triage/bugs.ts";
import type { Failure } from "../triage/failure.ts";
import type { Compared } from "../triage/finding-page.ts";
import { type Harm, isPrivate, WORST_FIRST } from "../triage/harm.ts";
import { bugOf, keyOf, restOf, roleOf, troubleOf } from "../triage/identity.ts";
import { type Bundle, distanceOf } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import type { Shrunk } from "./shrinking.ts";

/** A trial that shows a bug. */
export interface Sighting {
  readonly trial: number;
  /** The run of the trial. Its folder is a path for display. */
  readonly run: NonNullable<Trial["run"]>;
}

/** One bug and the runs that show it. `document` and `folder` describe the run from which shrinking starts. */
export interface Group {
  readonly file: FailureFile;
  readonly document: WrittenDocument;
  readonly naturalConflict: number;
  readonly build: string;
  readonly folder: string | null;
  readonly hasOtherCrash: boolean;
  /** The number of the first trial; null for a scenario that an earlier search saved. */
  readonly trial: number | null;
  readonly seconds: number;
  /** True if the search wrote the file, so that it may replace it with a smaller one. */
  readonly mayShrink: boolean;
  /** False if a saved scenario already existed for the bug. */
  readonly isNew: boolean;
  readonly isSimulated: boolean;
  /** The record of the search that saved the file, if that was an earlier one. */
  readonly stored: StoredFinding | undefined;
  /** The other failures with the same cause, by bug name. */
  readonly symptoms: Map<string, Failure>;
  /** For each message that failures of this name have had, the first such failure. */
  readonly byMessage: Map<string, Failure>;
  /** The findings that earlier versions merged into this one, each with the text of its scenario. */
  readonly joined: Readonly<Record<string, string>>;
  /** For each variant of this bug that is named after a logged warning or error, the first trial that showed it. */
  readonly byError: Map<string, { readonly bundle: Bundle; readonly trial: Trial; readonly number: number }>;
  /** The trials whose folders are kept. */
  kept: readonly Sighting[];
  runs: number;
  lastRun?: Trial;
  isShrinking?: true;
  shrunk?: Shrunk;
  compared?: Compared;
  /**
   * The keys of the bugs that the shrunk scenario shows. Absent until shrinking has ended without running out of time.
   */
  companions?: ReadonlySet<string>;
}

const MAX_KEPT = 3;

/** Returns the first few trials. */
export function worthKeeping<T extends Pick<Sighting, "trial">>(all: readonly T[]): T[] {
  return all.toSorted((a, b) => a.trial - b.trial).slice(0, MAX_KEPT);
}

/**
 * Adds a run's failures to the symptoms of a bug.
 * @param isStart true if shrinking starts from this run, whose symptoms then replace those of other runs
 */
export function addSymptoms({ file, symptoms }: Group, bundle: Bundle, isStart: boolean): void {
  for (const symptom of [bundle.main, ...bundle.symptoms]) {
    const bug = bugOf(symptom);
    if (bug !== bugOf(file.failure) && (isStart || !symptoms.has(bug))) symptoms.set(bug, symptom);
  }
}

/** A run that shows a bug. A saved scenario has no number. */
interface Showing extends Pick<Sighting, "run"> {
  readonly bundle: Bundle;
  readonly trial: Trial;
  readonly number: number | undefined;
}

export function addRun(group: Group, { bundle, trial, run, number }: Showing): void {
  const bug = bugOf(bundle.main);
  if (number !== undefined && troubleOf(bundle.main)?.warning && !group.byError.has(bug))
    group.byError.set(bug, { bundle, trial, number });
  // One run can show the same finding under two names, and must count only once.
  if (group.lastRun === trial) return;
  group.lastRun = trial;
  group.runs++;
  if (number !== undefined) group.kept = worthKeeping([...group.kept, { trial: number, run }]);
}

/** Estimates what a run on real nodes costs until it shows a failure. */
function costOf({ topology, durationMs }: WrittenDocument, { trace }: Failure): number {
  const { atMs = 0, driveAtMs = 0 } = trace ?? {};
  return (topology.validators + topology.executors) * Math.max(durationMs ?? Infinity, atMs - driveAtMs);
}

const isCrash = (failure: Failure) => roleOf(failure) === "crash";

/** Returns true if another bug has crashed a node in a run. In a repeat, that crash may come before the failure. */
export function hasOtherCrash(failures: readonly Failure[], own: Failure): boolean {
  return failures.some((one) => isCrash(one) && keyOf(one) !== keyOf(own));
}

/**
 * Returns true if this run is a better starting point for shrinking than the bug's current one. On real nodes, the
 * cheapest run is best, preferably one without an unrelated crash. In a simulation the earliest trial is best, so that
 * a seed gives the same findings with any number of workers.
 */
export function isBetterStart({ run, failures }: Trial, number: number, group: Group): boolean {
  const { file, document, trial, isShrinking } = group;
  if (!run || trial === null || isShrinking) return false;
  const isAlike = hasOtherCrash(failures, file.failure) === group.hasOtherCrash;
  const alike = failures.filter((one) => keyOf(one) === keyOf(file.failure));
  const own = alike.find(isCrash) ?? alike[0] ?? file.failure;
  // A panic does more harm in a running node than at a stop, so the scenario should show it there.
  if (isCrash(own) !== isCrash(file.failure)) return isCrash(own) && !file.isEdited;
  const isCheaper = costOf(run.document, own) < costOf(document, file.failure);
  const [isEarlier, isEasier] = [number < trial, isAlike ? isCheaper : group.hasOtherCrash];
  if ((!isEarlier && !isEasier) || file.isEdited) return false;
  return group.isSimulated ? isEarlier : isEasier;
}

/**
 * Removes and returns the trials that were grouped with this bug but show a different bug: the node logs another error,
 * and the trial lacks a fault that the shrunk scenario needs. A simulation removes none, so that timing can't change
 * its findings.
 */
export function takeStrangers({ file, shrunk, byError, symptoms, kept, isSimulated }: Group) {
  const small = isFinished(shrunk) && file.written?.document;
  if (!small || isSimulated) return [];
  const shown = [file.failure, ...(file.evidence.failures ?? [])].map(bugOf);
  return [...byError].flatMap(([bug, { bundle, trial, number }]) => {
    const { run } = trial;
    const lacks = ({ kind }: FixedFault) => run && !faultsOf(run.document).some((fault) => fault.kind === kind);
    if (!run || shown.includes(bug) || !faultsOf(small).some(lacks)) return [];
    byError.delete(bug);
    symptoms.delete(bug);
    const folder = kept.some((sighting) => sighting.trial === number) ? run.folder : null;
    return { bundle, trial: { ...trial, run: { ...run, folder } }, number };
  });
}

/**
 * Returns the failures that have the same name as a group's bug, but a different message from the one that the group's
 * scenario shows.
 */
export function namesakesOf({ byMessage, file }: Group): Failure[] {
  return [...byMessage.keys()].sort().flatMap((rest) => (rest !== restOf(file.failure) && byMessage.get(rest)) || []);
}

/**
 * Returns the keys of the bugs that occurred in a run of a shrunk scenario. Returns none if the scenario has neither
 * traffic nor faults: its bug then occurs in every run, so occurring together with other bugs proves nothing.
 */
export function companionsIn(small: WrittenDocument, failures: readonly Failure[]): ReadonlySet<string> {
  return new Set(small.workloads.length > 0 ? failures.map(keyOf) : []);
}

/**
 * Maps each finding that is only a symptom to the finding that it belongs to. A security finding heads its group, so
 * that no public page reveals it. Otherwise the finding that is closest to the root cause does.
 */
export function findHeads(all: readonly Group[], table: BugTable, harmOf: (group: Group) => Harm): Map<Group, Group> {
  const symptoms = all.map((group) => {
    const { file, isNew, companions, mayShrink } = group;
    const { failure } = file;
    const harm = harmOf(group);
    const badness = WORST_FIRST.indexOf(harm);
    const rank = WORST_FIRST.length * (isPrivate(harm) ? -1 : distanceOf(failure)) + badness;
    const symptom = { name: keyOf(failure), role: roleOf(failure), isOld: !isNew, companions };
    // Only shrinking can undo a wrong merge, so a finding that will never be shrunk takes no symptoms.
    return { ...symptom, group, rank, mayHead: mayShrink || companions !== undefined };
  });
  const distance = ({ group }: { group: Group }) => distanceOf(group.file.failure);
  const name = ({ group }: { group: Group }) => bugOf(group.file.failure);
  symptoms.sort((a, b) => a.rank - b.rank || distance(a) - distance(b) || (name(a) < name(b) ? -1 : 1));
  return new Map([...table.group(symptoms, (one) => one.mayHead)].map(([one, head]) => [one.group, head.group]));
}

export function messageOf({ trace, summary }: Failure): string {
  return trace?.symptom ?? [summary, ...(trace?.details ?? []).slice(0, 1)].join(": ");
}

export function pageFacts(group: Group): PageFacts {
  const { build, symptoms, joined, kept, shrunk, compared } = group;
  const otherRuns = kept.flatMap(({ run }) => run.folder ?? []);
  return {
    build,
    elsewhere: [...symptoms.keys()].sort(),
    joined,
    otherRuns,
    shrunk,
    compared,
    namesakes: namesakesOf(group),
  };
}

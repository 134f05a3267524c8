/** The runs of a search that show one bug. */

import type { WrittenDocument } from "../../plan/written.ts";
import { type FixedFault, faultsOf } from "../generate/document.ts";
import { resolvedIfValid } from "../generate/planner.ts";
import { type FailureFile, isFinished, type PageFacts } from "../store/failure-file.ts";
import type { Failure } from "../triage/failure.ts";
import { type Harm, WORST_FIRST } from "../triage/harm.ts";
import { bugOf, keyOf, roleOf } from "../triage/identity.ts";
import { type Bundle, distanceOf } from "../triage/symptoms.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";
import type { Means } from "./context.ts";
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
  /** The other failures with the same cause, by bug name. */
  readonly symptoms: Map<string, Failure>;
  /** The findings that earlier versions merged into this one, each with the text of its scenario. */
  readonly joined: Readonly<Record<string, string>>;
  /** The first trial for each bug name that has this group's key and a logged warning or error. */
  readonly byError: Map<string, { readonly bundle: Bundle; readonly trial: Trial; readonly number: number }>;
  /** The trials whose folders are kept. */
  kept: readonly Sighting[];
  runs: number;
  lastRun?: Trial;
  isShrinking?: true;
  shrunk?: Shrunk;
  /** The keys of the bugs that the shrunk scenario shows, except those missing from a trial that showed this bug. */
  companions?: Set<string>;
}

const MAX_KEPT = 3;

/** Returns the first few trials. */
export function worthKeeping<T extends Pick<Sighting, "trial">>(all: readonly T[]): T[] {
  return all.toSorted((a, b) => a.trial - b.trial).slice(0, MAX_KEPT);
}

/** Estimates what a run on real nodes costs until it shows a failure. */
function costOf({ topology, durationMs }: WrittenDocument, { trace }: Failure): number {
  const { atMs = 0, driveAtMs = 0 } = trace ?? {};
  return (topology.validators + topology.executors) * Math.max(durationMs ?? Infinity, atMs - driveAtMs);
}

/** Returns true if another bug has crashed a node in a run. In a repeat, that crash may come before the failure. */
export function hasOtherCrash(failures: readonly Failure[], own: Failure): boolean {
  return failures.some((one) => roleOf(one) === "crash" && keyOf(one) !== keyOf(own));
}

/**
 * Returns true if shrinking should start from this run. Real nodes take the cheapest, if possible one without another
 * crash. A simulation takes the earliest trial, so that a seed gives the same findings with any number of workers.
 */
export function isBetterStart({ run, failures }: Trial, number: number, group: Group, { setting }: Means): boolean {
  const { file, document, trial, isShrinking } = group;
  if (!run || trial === null || isShrinking) return false;
  const isAlike = hasOtherCrash(failures, file.failure) === group.hasOtherCrash;
  const own = failures.find((one) => keyOf(one) === keyOf(file.failure)) ?? file.failure;
  const isCheaper = costOf(run.document, own) < costOf(document, file.failure);
  const [isEarlier, isEasier] = [number < trial, isAlike ? isCheaper : group.hasOtherCrash];
  if ((!isEarlier && !isEasier) || file.isEdited) return false;
  const resolved = resolvedIfValid(run.document, setting.planner);
  return !resolved || setting.isSimulated(resolved.plan) ? isEarlier : isEasier;
}

/**
 * Removes and returns the trials that show a different bug with the same key. In those, the node logs another error,
 * and a fault that the shrunk scenario needs is missing. A simulation keeps them, so timing can't change its findings.
 */
export function takeStrangers({ file, shrunk, byError, symptoms, kept }: Group, { setting }: Means) {
  const small = isFinished(shrunk) && file.written?.document;
  const resolved = small && resolvedIfValid(small, setting.planner);
  if (!small || !resolved || setting.isSimulated(resolved.plan)) return [];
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
 * Returns the keys of the bugs in a shrunk scenario's run. Returns no keys for a bug that needs neither traffic nor
 * faults, because such a bug accompanies every other.
 */
export function companionsIn(small: WrittenDocument, failures: readonly Failure[]): Set<string> {
  return new Set(small.workloads.length > 0 ? failures.map(keyOf) : []);
}

/** Remembers which bugs have always come together, in the trials that ran to their end. */
export class Company {
  readonly #always = new Map<string, ReadonlySet<string>>();

  add(trial: Trial): void {
    const failures = hasEndedEarly(trial) ? [] : trial.failures;
    const keys = new Set(failures.map(keyOf));
    for (const failure of failures) this.#always.set(keyOf(failure), this.steady(failure, keys));
  }

  /** Returns those of `keys` that no trial with this failure has lacked. */
  steady(failure: Failure, keys: ReadonlySet<string>): Set<string> {
    const always = this.#always.get(keyOf(failure));
    return new Set([...keys].filter((key) => always?.has(key) !== false));
  }
}

/**
 * Returns true if each group's shrunk scenario also shows the other's bug. A new bug is never merged into an old one.
 */
function showEachOther(first: Group, second: Group): boolean {
  const shows = (own: Group, other: Group) => own.companions?.has(keyOf(other.file.failure)) === true;
  const differ = keyOf(first.file.failure) !== keyOf(second.file.failure);
  return differ && first.isNew === second.isNew && shows(first, second) && shows(second, first);
}

/** Returns this group's representative: the worst of the groups whose shrunk scenarios show each other's bugs. */
export function headOf(group: Group, all: readonly Group[], harmOf: (group: Group) => Harm): Group {
  const [head = group] = [group, ...all.filter((other) => showEachOther(group, other))].sort(
    (a, b) =>
      WORST_FIRST.indexOf(harmOf(a)) - WORST_FIRST.indexOf(harmOf(b)) ||
      distanceOf(a.file.failure) - distanceOf(b.file.failure) ||
      (bugOf(a.file.failure) < bugOf(b.file.failure) ? -1 : 1),
  );
  return head === group ? group : headOf(head, all, harmOf);
}

export function pageFacts({ build, symptoms, joined, kept, shrunk }: Group): PageFacts {
  const otherRuns = kept.flatMap(({ run }) => run.folder ?? []);
  return { build, elsewhere: [...symptoms.keys()].sort(), joined, otherRuns, shrunk };
}

/** The runs of a search that show one bug. */

import type { WrittenDocument } from "../../plan/written.ts";
import type { FailureFile, PageFacts } from "../store/failure-file.ts";
import type { Failure } from "../triage/failure.ts";
import type { Trial } from "../trial.ts";
import type { Shrunk } from "./shrinking.ts";

/** A trial that shows a bug. */
export interface Sighting {
  readonly trial: number;
  readonly failure: Failure;
  /** All failures of the trial. */
  readonly failures: readonly Failure[];
  /** The run of the trial. Its folder is a path for display. */
  readonly run: NonNullable<Trial["run"]>;
}

/** One bug and the runs that show it. Fields such as `trial` and `folder` describe the first run. */
export interface Group {
  readonly file: FailureFile;
  readonly document: WrittenDocument;
  readonly naturalConflict: number;
  readonly build: string;
  readonly folder: string | null;
  /** The number of the trial; null for a scenario that an earlier search saved. */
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
  /** The trials whose folders are kept. */
  kept: readonly Sighting[];
  runs: number;
  isShrinking?: true;
  shrunk?: Shrunk;
}

const MAX_KEPT = 3;

export function lacksRestart({ trace }: Failure): boolean {
  return trace?.story?.isAfterRestart === false;
}

/** Returns the first few trials, and the first one without a restart, which may show another bug. */
export function worthKeeping<T extends Pick<Sighting, "trial" | "failure">>(all: readonly T[]): T[] {
  const sorted = all.toSorted((a, b) => a.trial - b.trial);
  const plain = sorted.find(({ failure }) => lacksRestart(failure));
  return sorted.filter((one, i) => i < MAX_KEPT || one === plain);
}

export function pageFacts({ build, symptoms, joined, kept, shrunk }: Group): PageFacts {
  const otherRuns = kept.flatMap(({ run }) => run.folder ?? []);
  return { build, elsewhere: [...symptoms.keys()].sort(), joined, otherRuns, shrunk };
}

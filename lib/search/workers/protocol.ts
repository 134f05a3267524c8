/** The messages between a search and its workers. Each is one line of JSON. */

import type { ClockName } from "../../model/plan.ts";
import type { Problem } from "../../plan/problem.ts";
import type { WrittenDocument, WrittenProgram } from "../../plan/written.ts";
import type { SoughtFailure } from "../../runner/run.ts";
import type { TrialSeeds } from "../generate/families.ts";
import type { Space } from "../generate/space.ts";
import type { Part } from "../generate/triggers.ts";
import type { Trial } from "../trial.ts";

export type SearchClock = ClockName | "fast if possible";

/**
 * The proofs of a search. `dev` still allows single runs with real proofs. `only dev` doesn't, because the user gave a
 * test copy of the node or a snapshot.
 */
export type SearchProofs = "real" | "dev" | "only dev";

/** The values that all runs of a search share. */
export interface Setting {
  /** The flags of `run` that choose the backend and the nodes. */
  readonly flags: readonly string[];
  /** The scenario that has the custom code, as `FILE#NAME`; null if the runs need none. */
  readonly original: string | null;
  /** `real` by default. */
  readonly clock?: SearchClock;
  /** If absent, the flags and variables decide, as in `run`. */
  readonly proofs?: SearchProofs;
  /** True if a network that doesn't form fails its run. Otherwise that is an error, as the scenario may be wrong. */
  readonly judgesStart?: boolean;
  /** True if each run also collects the data for a comparison of builds. */
  readonly isCompared?: boolean;
}

export type Job = Work & {
  /** Set for a run that keeps real time, whatever the clock of the search. */
  readonly isInRealTime?: true;
  /** Set for a run of the unchanged executables, in a search with dev proofs. */
  readonly hasRealProofs?: true;
  /** Replaces the builds that the flags and the scenario name. */
  readonly programs?: readonly WrittenProgram[];
  /** Set to divide the scenario's nodes between two builds. */
  readonly both?: BothBuilds;
};

/** Returns the setting that keeps the repeats of a job in real time, if the job is. */
export function timeOf({ isInRealTime }: Job): Pick<Job, "isInRealTime"> {
  return isInRealTime ? { isInRealTime } : {};
}

export interface BothBuilds {
  readonly builds: Readonly<Record<"old" | "new", WrittenProgram>>;
  /** Set to give each build the nodes that the other would get. */
  readonly isSwapped?: boolean;
}

type Work =
  | {
      readonly type: "document";
      readonly document: WrittenDocument;
      readonly endsAt?: SoughtFailure | undefined;
      /**
       * Set to treat the run like a generated trial: it collects coverage signals, and keeps its folder after an
       * anomaly.
       */
      readonly asTrial?: { readonly themes: readonly string[] };
    }
  | {
      readonly type: "draw";
      readonly space: Space;
      readonly seeds: TrialSeeds;
      readonly mix?: readonly string[] | undefined;
      /** The faults and actions to leave out, because they have ended earlier trials. */
      readonly avoid?: readonly Part[];
      /** The folder in which to save a snapshot if the trial finds no failure. */
      readonly snapshotTo?: string;
    }
  /** Runs a scenario file. Each `round` after the first uses another seed. */
  | {
      readonly type: "file";
      readonly file: string;
      readonly round: number;
      readonly endsAt?: SoughtFailure | undefined;
      readonly bisect?: BisectJob;
      /** Set for a file in the folder of findings. */
      readonly saved?: { readonly foundOn: ClockName | undefined };
    };

export type DrawJob = Extract<Job, { type: "draw" }>;

export type TrialJob = Exclude<Job, { type: "file" }>;

interface BisectJob {
  /** The only expectation whose failures count. */
  readonly expectation: string | undefined;
}

export interface Request {
  readonly setting: Setting;
  readonly job: Job;
  /** The folder in which to make the run folder. */
  readonly out: string;
  /** True if the search collects line coverage. */
  readonly countsLines?: boolean | undefined;
}

/** The line that interrupts a worker's run. */
export const CANCEL = "cancel";
/** The line that ends a worker. */
export const END = "end";
/** The line that a worker sends back as a reply, unless it is stuck. */
export const PROBE = "probe";

export type Reply =
  /**
   * The result of a run. `isSpent` is true if the run may have left state in the worker, which must then not be reused.
   */
  | {
      readonly trial: Trial;
      readonly isSpent: boolean;
      /** Set if a cluster has taken away the worker or a node. The run says nothing then, and is made again. */
      readonly isLost?: boolean;
      /** Set to the error's text if the run couldn't use the fast clock. */
      readonly clockRefusal?: string | undefined;
      /** The folder with the line coverage data. The search removes it. */
      readonly counts?: string | undefined;
    }
  | { readonly refused: string; readonly problems: readonly Problem[] };

/** Comes before a reply, because a scenario's code may print too. */
export const REPLY_MARK = "\u001enomos-run reply ";

/** JSON leaves two characters as they are that `readline` takes for line breaks. */
export function asLine(message: Request | Reply): string {
  return JSON.stringify(message).replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");
}

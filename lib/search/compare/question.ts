/** The types with which a comparison tracks a question: is this failure or difference new? See `decider.ts`. */

import type { Disagreement } from "../observed.ts";
import type { Side } from "../runs/entries.ts";
import type { Scenario } from "../runs/table.ts";
import type { Observation } from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import type { Entry, State } from "./entry.ts";

/** A scenario, with the first of its runs that showed the failure or difference in question. */
export interface Case {
  readonly scenario: Scenario;
  readonly first: Trial;
  /** The length of that run. */
  readonly seconds: number;
}

/** The total number of runs of one scenario on one build that are needed to decide a suspected difference. */
export interface Wanted {
  readonly scenario: Scenario;
  readonly side: Side;
  readonly runs: number;
}

/** The runs that are needed next to decide whether a failure or difference is new. */
export interface Round {
  /** The purpose is "confirm" if the verdict depends on these runs. Otherwise they only describe a difference. */
  readonly purpose: "confirm" | "difference";
  readonly wanted: readonly Wanted[];
  /**
   * The duration of one run, which sets the priority. It is 0 for runs that must go first because others wait for them.
   */
  readonly seconds: number;
  /** The estimated total number of runs needed to decide whether the failure or difference is new. */
  readonly proofRuns: number;
  /** Set if the runs wait for the first round of trials, because they will probably confirm nothing. */
  readonly mayWait?: boolean;
}

export interface Ruling {
  /** The state to report if no further run is made. Null if the runs explain all that was seen. */
  readonly state: State | null;
  /** Absent if the question is decided, or if more runs can't help. */
  readonly next?: Round | undefined;
}

/** A ruling's evidence, in words and numbers. */
export interface Description
  extends Pick<Entry, "title" | "counts" | "route" | "what" | "evidence" | "said" | "saidBy" | "isWeak"> {
  /** The case with the strongest evidence, and the side on which it ran. */
  readonly best?: (Case & { readonly side: Side }) | undefined;
  readonly observation?: Observation;
  readonly disagreement?: Disagreement;
}

export interface Question {
  /**
   * The name of this question's entry in the result. The questions about one failure on different builds share a name.
   */
  readonly name: string;
  /** True if the suspected difference is a bug, so that the verdict waits until it is decided. */
  readonly mayFail: boolean;
  /** Reads the table of runs, and changes nothing. */
  rule(): Ruling;
  describe(): Description;
}

export const isSaved = ({ renamed }: Scenario) => renamed !== undefined;

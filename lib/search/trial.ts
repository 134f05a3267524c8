import type { Verdict } from "../model/verdict.ts";
import { RefusedPlan, type WrittenDocument } from "../plan/written.ts";
import type { ExpectedFailure, MarkedEnd } from "../scenario/suite/outcome.ts";
import type { Coverage } from "./generate/coverage.ts";
import type { Observed } from "./observed.ts";
import { type Failure, isSame } from "./triage/failure.ts";
import { roleOf } from "./triage/identity.ts";
import type { Lead } from "./triage/lead.ts";

/** The result of one run of a search. */
export interface Trial {
  readonly verdict: Verdict;
  readonly why: string;
  readonly failures: readonly Failure[];
  /** Suspicious behaviour that fails no check. Absent if no run began. */
  readonly leads?: readonly Lead[];
  /** The failures that the run would have if its scenario forbade the errors that it logs frequently. */
  readonly ifForbidden?: readonly Failure[];
  /** The coverage signals that the run has reached. Only the trials of a search have them. */
  readonly signals?: readonly string[];
  /** Set if the search ended the run. Its broken rules count, but it hasn't tried its themes. */
  readonly isCutOff?: true;
  /** Set if making proofs delayed the nodes, or if the run lowered its load because of slow proofs. */
  readonly hadSlowProver?: true;
  /** Set for a test that is expected to fail. */
  readonly expectedFailure?: ExpectedFailure | undefined;
  readonly marked?: MarkedEnd | undefined;
  /** Set if a saved scenario doesn't suit this search, as `why` says. */
  readonly isSkipped?: true;
  /** The names of the tests in a saved file that didn't run. */
  readonly otherTests?: readonly string[] | undefined;
  /** The message of a setup error that would occur with every commit of the node. Only `bisect` reads it. */
  readonly mistake?: string;
  /** Absent if no run began. */
  readonly run?: {
    /** The scenario that ran, with its schedule fixed. */
    readonly document: WrittenDocument;
    readonly clock?: "fast" | undefined;
    readonly proofs?: "dev" | undefined;
    readonly coverage: Coverage;
    /** The probability that healthy nodes of this plan disagree about a final block. */
    readonly naturalConflict: number;
    /** The nodes that the run tested, in words. */
    readonly build: string;
    /** The programs that the run started. Empty for this program's own embedded nodes. */
    readonly programs?: readonly TestedProgram[];
    /** Set if the search compares two builds. */
    readonly observed?: Observed | undefined;
    /** The run's folder. Null unless the run has a failure or an anomaly, and its folder was kept. */
    readonly folder: string | null;
  };
}

export interface TestedProgram {
  /** Says which program this is, as the subject of a sentence. */
  readonly name: string;
  /** Changes whenever the program does. */
  readonly digest: string;
}

/** Says whether a run shows something. It returns undefined if the run had no chance to. */
export type Symptom = (trial: Trial) => boolean | undefined;

/** A failure rate: `runs` runs had a chance to show a symptom, and `failed` of them showed it. */
export interface Rate {
  readonly failed: number;
  readonly runs: number;
}

/** `tries` also counts the runs that had no chance to show the symptom. */
export interface Tally extends Rate {
  readonly tries: number;
}

/** Returns how many further runs a measurement wants now. They may run side by side. */
export type StoppingRule = (tally: Tally) => number;

export function tallyOf(trials: readonly Trial[], symptom: Symptom): Tally {
  const answers = trials.map(symptom).filter((answer) => answer !== undefined);
  return { failed: answers.filter(Boolean).length, runs: answers.length, tries: trials.length };
}

export function symptomOf(failure: Failure): Symptom {
  return (trial) => shows(trial, failure) || (isDecided(trial) ? false : undefined);
}

export function shows({ failures }: Trial, wanted: Failure): boolean {
  return failures.some((failure) => isSame(failure, wanted));
}

/** Returns true if a run says something about the nodes. */
export function isDecided({ verdict }: Trial): boolean {
  return verdict === "passed" || verdict === "failed";
}

/** Returns true if a failure has cut a run short, so that it may hide other bugs. */
export function hasEndedEarly(trial: Trial): boolean {
  return trial.run?.coverage.isCut === true || hasCrash(trial);
}

/**
 * Returns true if a rule violation ended a single-theme trial after all its faults and traffic had run. A retry would
 * only violate that rule again.
 */
export function isCutByItsTheme(trial: Trial): boolean {
  const { isCutAfterDrive, themes } = trial.run?.coverage ?? {};
  return isCutAfterDrive === true && themes?.length === 1 && !hasCrash(trial);
}

const hasCrash = ({ failures }: Trial) => failures.some((one) => roleOf(one) === "crash");

/** Returns how many runs must pass to rule out a failure that a run shows with probability `rate`. */
export function runsToRuleOut(rate: number, confidence = 0.95): number {
  return Math.max(1, Math.ceil(Math.log(1 - confidence) / Math.log(1 - rate)));
}

/**
 * Turns a refused plan into a trial with an error. The node's program can refuse a plan that has passed all other
 * checks.
 */
export function asError(thrown: unknown): Trial {
  if (thrown instanceof RefusedPlan) return { verdict: "error", why: thrown.message, failures: [] };
  throw thrown;
}

/** Runs `jobs` copies of a loop side by side. */
export async function inParallel(jobs: number, loop: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: jobs }, loop));
}

/** Returns a rate that the true one exceeds with 90 % confidence: the lower end of Wilson's interval. */
export function leastRate({ failed, runs }: Rate): number {
  if (failed === 0) return 0;
  const z = 1.2816;
  return (failed + z ** 2 / 2 - z * Math.sqrt((failed * (runs - failed)) / runs + z ** 2 / 4)) / (runs + z ** 2);
}

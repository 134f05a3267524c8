import type { Verdict } from "../model/verdict.ts";
import type { WrittenDocument } from "../plan/written.ts";
import type { ExpectedFailure, MarkedEnd } from "../scenario/suite/outcome.ts";
import type { Coverage } from "./generate/coverage.ts";
import type { Observed } from "./observed.ts";
import { type Failure, isSame } from "./triage/failure.ts";
import type { Lead } from "./triage/lead.ts";

/** The result of one run of a search. */
export interface Trial {
  readonly verdict: Verdict;
  readonly why: string;
  readonly failures: readonly Failure[];
  /** Suspicious behaviour that fails no check. Absent if no run began. */
  readonly leads?: readonly Lead[];
  /** The coverage signals that the run has reached. Only the trials of a search have them. */
  readonly signals?: readonly string[];
  /** Set for a test that is expected to fail. */
  readonly expectedFailure?: ExpectedFailure | undefined;
  readonly marked?: MarkedEnd | undefined;
  /** Set if a saved scenario doesn't suit this search, as `why` says. */
  readonly isSkipped?: true;
  /** The names of the tests in a saved file that didn't run. */
  readonly otherTests?: readonly string[] | undefined;
  /** The text of an error that no other commit can cure. Only `bisect` asks for it. */
  readonly mistake?: string;
  /** Absent if no run began. */
  readonly run?: {
    /** The scenario that ran, with its schedule fixed. */
    readonly document: WrittenDocument;
    readonly clock?: "fast" | undefined;
    readonly coverage: Coverage;
    /** The probability that healthy nodes of this plan disagree about a final block. */
    readonly naturalConflict: number;
    /** The nodes that it tested, in words. */
    readonly build: string;
    /** Set if the search compares two builds. */
    readonly observed?: Observed | undefined;
    /** Null unless the run has a failure or a lead, and its folder was kept. */
    readonly folder: string | null;
  };
}

export function shows({ failures }: Trial, wanted: Failure): boolean {
  return failures.some((failure) => isSame(failure, wanted));
}

export function showsLead({ leads = [] }: Trial, { id }: Pick<Lead, "id">): boolean {
  return leads.some((lead) => lead.id === id);
}

/** Returns true if a run says something about the nodes. */
export function isDecided({ verdict }: Trial): boolean {
  return verdict === "passed" || verdict === "failed";
}

/** Returns true if a failure has cut a run short, so that it may hide other bugs. */
export function hasEndedEarly({ failures, run }: Trial): boolean {
  return run?.coverage.isCut === true || failures.some(({ trace }) => trace?.role === "crash");
}

/** Returns how many runs must pass to rule out a failure that a run shows with probability `rate`. */
export function runsToRuleOut(rate: number, confidence = 0.95): number {
  return Math.max(1, Math.ceil(Math.log(1 - confidence) / Math.log(1 - rate)));
}

/** Runs `jobs` copies of a loop side by side. */
export async function inParallel(jobs: number, loop: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: jobs }, loop));
}

/** Returns a rate that the true one exceeds with 90 % confidence: the lower end of Wilson's interval. */
export function leastRate({ failed, runs }: { readonly failed: number; readonly runs: number }): number {
  if (failed === 0) return 0;
  const z = 1.2816;
  return (failed + z ** 2 / 2 - z * Math.sqrt((failed * (runs - failed)) / runs + z ** 2 / 4)) / (runs + z ** 2);
}

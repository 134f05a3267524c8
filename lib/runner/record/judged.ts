import type { Judgement, Verdict } from "../../model/verdict.ts";
import type { Place } from "../../plan/call-site.ts";

/** An expectation's judgement, as `run.json` holds it. */
export interface JudgedExpectation extends Judgement {
  readonly expectation: string;
  readonly kind: string;
  /** The place in the user's file at which the judgement threw. */
  readonly source?: Place | undefined;
  /** The summary without the source location. */
  readonly unplaced?: string | undefined;
}

/** Result of the stages up to the judgement. */
export interface Conducted {
  readonly verdict: Verdict;
  readonly why: string;
  readonly expectations: readonly JudgedExpectation[];
}

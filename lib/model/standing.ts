import type { Judgement, Outcome } from "./verdict.ts";

/** The status that reports show for a judgement. A check that examined nothing neither fails nor passes. */
export type Standing = Outcome | "not judged";

export function standingOf({ outcome, notJudged }: Pick<Judgement, "outcome" | "notJudged">): Standing {
  return outcome === "passed" && notJudged ? "not judged" : outcome;
}

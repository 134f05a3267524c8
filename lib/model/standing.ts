import type { Judgement, Outcome } from "./verdict.ts";

/** What outputs show for a judgement. A check that examined nothing fails nothing, but it hasn't passed either. */
export type Standing = Outcome | "not judged";

export function standingOf({ outcome, notJudged }: Pick<Judgement, "outcome" | "notJudged">): Standing {
  return outcome === "passed" && notJudged ? "not judged" : outcome;
}

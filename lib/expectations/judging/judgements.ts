import { findWindow, type Window } from "../../model/evidence/folds/window.ts";
import type { Evidence, Suspicion } from "../../model/expectation.ts";
import type { Judgement, Outcome } from "../../model/verdict.ts";

export const MAX_FINDINGS = 20;

/** Returns at most 20 findings. If there are more, the last line says how many. */
export function listed(findings: readonly string[]): readonly string[] {
  if (findings.length <= MAX_FINDINGS) return findings;
  const shown = findings.slice(0, MAX_FINDINGS - 1);
  return [...shown, `and ${findings.length - shown.length} more`];
}

export function undecided(why: string): Judgement {
  return { outcome: "inconclusive", summary: why, figures: {}, limits: {}, findings: [] };
}

/** Returns the judgement of a check that had nothing to examine. Unlike {@link undecided}, it leaves the verdict alone. */
export function notJudged(why: string, figures: Judgement["figures"] = {}): Judgement {
  return { outcome: "passed", notJudged: true, summary: why, figures, limits: {}, findings: [] };
}

/** Passes the run's judged time window to `judge`. If the run has none, the result is inconclusive and says why. */
export function inWindow<Options, Given extends Evidence = Evidence>(
  judge: (evidence: Given, window: Window, options: Options) => Judgement,
): (evidence: Given, options: Options) => Judgement {
  return (evidence, options) => {
    const search = findWindow(evidence.events);
    return "window" in search
      ? judge(evidence, search.window, options)
      : undecided(`nothing to judge: ${search.missing}`);
  };
}

/** Like {@link inWindow}, for an expectation's `suspects`. */
export function suspectsIn<Options>(
  suspects: (evidence: Evidence, window: Window, options: Options) => Suspicion | null,
): (evidence: Evidence, options: Options) => Suspicion | null {
  return (evidence, options) => {
    const search = findWindow(evidence.events);
    return "window" in search ? suspects(evidence, search.window, options) : null;
  };
}

/** Returns a hint on how to switch this expectation off, for users of versions that didn't have it. */
export function switchedOffBy(expectation: string): string {
  return `.without("${expectation}") switches this check off`;
}

/** Returns `part` as a percentage of `whole`. If `whole` is 0, the result is 100, because nothing is missing. */
export function percentOf(part: number, whole: number): number {
  return whole === 0 ? 100 : (100 * part) / whole;
}

/** Formats a percentage: `98.5 %`. Rounds down, so that 99.999 never becomes 100. */
export function percentText(percent: number): string {
  return `${Math.floor(percent * 100) / 100} %`;
}

/** Returns the worst outcome of several checks. */
export function worstOutcome(checks: readonly { readonly outcome: Outcome }[]): Outcome {
  return (["failed", "inconclusive"] as const).find((bad) => checks.some(({ outcome }) => outcome === bad)) ?? "passed";
}

/**
 * Returns the outcome and summary of a judgement. A failure takes precedence over any doubt.
 * @param doubt why the evidence is not enough to pass; null if it is
 */
export function conclude(
  failed: boolean,
  doubt: string | null,
  facts: string,
): Pick<Judgement, "outcome" | "summary" | "doubt"> {
  if (failed) return { outcome: "failed", summary: facts };
  if (doubt === null) return { outcome: "passed", summary: facts };
  return { outcome: "inconclusive", summary: `${doubt}; ${facts}`, doubt };
}

/**
 * Returns a function that adds an outcome and a summary to a judgement. The summary is the reason, then any `facts`.
 */
export function resultWith(rest: Omit<Judgement, "outcome" | "summary">) {
  return (outcome: Outcome, why: string, facts?: string): Judgement => ({
    ...summarise(outcome, facts === undefined ? [why] : [why, facts]),
    ...rest,
  });
}

/** Joins the parts of a summary. The first is the reason for the outcome. */
export function summarise(
  outcome: Outcome,
  parts: readonly string[],
): Pick<Judgement, "outcome" | "summary" | "doubt"> {
  const hasDoubt = outcome === "inconclusive" && parts.length > 1;
  return { outcome, summary: parts.join("; "), ...(hasDoubt && { doubt: parts[0] }) };
}

import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import { type Bound, comparisonMargins, marginsOf } from "../../expectations/judging/margins.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { type ShownLimit, showLimit } from "../metrics.ts";

/**
 * Pairs the metrics of a failed custom check with its limits by name. Only the page uses this guessed pairing: the
 * terminal keeps the author's summary, and a search keeps the names of its findings.
 */
export function ownLimitsOf(judged: JudgedExpectation): readonly ShownLimit[] {
  if (judged.outcome !== "failed" || BUILT_IN_EXPECTATIONS.has(judged.kind)) return [];
  const names = Object.keys(judged.limits);
  const bounds = names.map((name): Bound => {
    // If there is only one limit, it must be the broken one. So it is a minimum if the metric is below it, and
    // otherwise a maximum.
    const isMinimum = names.length === 1 && Number(judged.figures[name]) < Number(judged.limits[name]);
    return [name, isMinimum ? "at least" : "at most", name];
  });
  return [...marginsOf(bounds)(judged), ...comparisonMargins(judged)].map((margin) => showLimit(margin, judged));
}

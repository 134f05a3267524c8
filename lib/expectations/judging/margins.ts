import type { Judgement, Margin, Topic } from "../../model/verdict.ts";

/** A margin, with the value that a healthy run is expected to have if the check knows it. */
export type Allowance = Margin & { readonly expected?: number };

/** Pairs a metric with its limit, both by name. `expected` names the metric with the value of a healthy run. */
export type Bound = readonly [
  figure: string,
  side: Margin["side"],
  limit: string,
  topic?: Topic | undefined,
  expected?: string,
];

/** Returns an expectation's `margins` function. It skips bounds whose metric or limit isn't a number. */
export function marginsOf(bounds: readonly Bound[]): (judgement: Judgement) => readonly Allowance[] {
  return ({ figures, limits }) =>
    bounds.flatMap(([figure, side, name, topic, usual = ""]) => {
      const [value, limit, expected] = [figures[figure], limits[name], figures[usual]];
      if (typeof value !== "number" || typeof limit !== "number") return [];
      return [{ figure, value, side, limit, topic, ...(typeof expected === "number" && { expected }) }];
    });
}

/** Returns the margins of limits that are named `FIGURE OP`. An `==` limit has no margin. */
export function comparisonMargins(
  judgement: Judgement,
  topicOf?: (figure: string) => Topic | undefined,
): readonly Margin[] {
  const bounds = Object.keys(judgement.limits).flatMap((name): Bound[] => {
    const [, figure, op] = /^(.*) ([<>])=?$/s.exec(name) ?? [];
    return figure === undefined ? [] : [[figure, op === "<" ? "at most" : "at least", name, topicOf?.(figure)]];
  });
  return marginsOf(bounds)(judgement);
}

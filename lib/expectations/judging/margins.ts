import type { Judgement, Margin, Topic } from "../../model/verdict.ts";

/** Pairs a metric with its limit, both by name. */
export type Bound = readonly [figure: string, side: Margin["side"], limit: string, topic?: Topic | undefined];

/** Returns an expectation's `margins` function. It skips bounds whose metric or limit isn't a number. */
export function marginsOf(bounds: readonly Bound[]): (judgement: Judgement) => readonly Margin[] {
  return ({ figures, limits }) =>
    bounds.flatMap(([figure, side, name, topic]) => {
      const [value, limit] = [figures[figure], limits[name]];
      return typeof value === "number" && typeof limit === "number" ? [{ figure, value, side, limit, topic }] : [];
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

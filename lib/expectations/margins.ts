import type { Judgement, Margin, Topic } from "../model/verdict.ts";

/** The names of a figure and of its limit. */
export type Bound = readonly [figure: string, side: Margin["side"], limit: string, topic?: Topic | undefined];

/** Returns the margins of those bounds whose figure and limit a judgement has. */
export function marginsOf({ figures, limits }: Judgement, bounds: readonly Bound[]): readonly Margin[] {
  return bounds.flatMap(([figure, side, name, topic]) => {
    const [value, limit] = [figures[figure], limits[name]];
    return typeof value === "number" && typeof limit === "number" ? [{ figure, value, side, limit, topic }] : [];
  });
}

/** Returns the margins of limits that are named `FIGURE OP`; none for `==`, which nothing comes near to. */
export function comparisonMargins(
  judgement: Judgement,
  topicOf?: (figure: string) => Topic | undefined,
): readonly Margin[] {
  const bounds = Object.keys(judgement.limits).flatMap((name): Bound[] => {
    const [, figure, op] = /^(.*) ([<>])=?$/s.exec(name) ?? [];
    return figure === undefined ? [] : [[figure, op === "<" ? "at most" : "at least", name, topicOf?.(figure)]];
  });
  return marginsOf(judgement, bounds);
}

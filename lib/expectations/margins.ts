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

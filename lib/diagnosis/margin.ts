import type { Margin } from "../model/verdict.ts";

/** A figure that uses up this share of its allowance nearly misses its limit. */
const NEAR = 0.9;

/** Returns the share of its allowance that a figure uses up. Above 1, it misses its limit. */
export function usedBy({ figure, value, side, limit }: Margin): number {
  // A percentage that must be high has the distance to 100 as its allowance.
  const [used, allowed] =
    side === "at most" ? [value, limit] : figure.endsWith("Percent") ? [100 - value, 100 - limit] : [limit, value];
  if (allowed > 0) return Math.max(0, used / allowed);
  return used > allowed ? Number.POSITIVE_INFINITY : 0;
}

/** Returns the margins that miss their limits or nearly do, the worst first. */
export function tight(margins: readonly Margin[]): readonly Margin[] {
  return margins.filter((margin) => usedBy(margin) >= NEAR).sort((a, b) => usedBy(b) - usedBy(a) || 0);
}

export function marginText({ figure, value, side, limit }: Margin): string {
  return `${figure} is ${Number(value.toPrecision(6))}, and must be ${side} ${Number(limit.toPrecision(6))}`;
}

import type { Margin } from "../../model/verdict.ts";

/** A metric is close to its limit once it uses up this fraction of its allowance. */
const NEAR = 0.9;

/** Returns the fraction of its allowance that a metric uses up. A result above 1 means that it violates its limit. */
export function usedBy({ figure, value, side, limit }: Margin): number {
  // For a minimum percentage, the allowance is the distance from the limit to 100.
  const [used, allowed] =
    side === "at most" ? [value, limit] : figure.endsWith("Percent") ? [100 - value, 100 - limit] : [limit, value];
  if (allowed > 0) return Math.max(0, used / allowed);
  return used > allowed ? Number.POSITIVE_INFINITY : 0;
}

/** Returns the margins that violate their limits or come close, worst first. */
export function tight(margins: readonly Margin[]): readonly Margin[] {
  return margins.filter((margin) => usedBy(margin) >= NEAR).sort((a, b) => usedBy(b) - usedBy(a) || 0);
}

export function marginText({ figure, value, side, limit }: Margin): string {
  return `${figure} is ${Number(value.toPrecision(6))}, and must be ${side} ${Number(limit.toPrecision(6))}`;
}

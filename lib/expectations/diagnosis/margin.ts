import type { Margin } from "../../model/verdict.ts";
import type { Allowance } from "../judging/margins.ts";

/** A metric is close to its limit once it uses up this fraction of its allowance. */
const NEAR = 0.9;

/** Returns the fraction of its allowance that a metric uses up. A result above 1 means that it violates its limit. */
export function usedBy({ figure, value, side, limit, expected }: Allowance): number {
  // The allowance of a minimum is its distance from the value that a healthy run has, if that is known.
  const healthy = expected ?? (figure.endsWith("Percent") ? 100 : undefined);
  const [used, allowed] =
    side === "at most" ? [value, limit] : healthy === undefined ? [limit, value] : [healthy - value, healthy - limit];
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

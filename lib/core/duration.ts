import { CodedError } from "./errors.ts";

/** A duration as scenarios write it: `"90s"`, `"1500ms"`, `"1m30s"`, `"1h"`, or a number of milliseconds. */
export type Duration =
  | `${number}${"ms" | "s" | "m" | "h"}`
  | `${number}s${number}ms`
  | `${number}m${Seconds}`
  | `${number}h${`${number}m${"" | Seconds}` | Seconds}`
  | number;
type Seconds = `${number}${"ms" | "s"}` | `${number}s${number}ms`;

/** The parts of a duration, from the largest unit to the smallest. Each is optional. */
const PARTS = /^(?:(\d+(?:\.\d+)?)h)?(?:(\d+(?:\.\d+)?)m)?(?:(\d+(?:\.\d+)?)s)?(?:(\d+(?:\.\d+)?)ms)?$/;
const PART_MS = [3_600_000, 60_000, 1_000, 1];
const QUANTITY = /^(\d+(?:\.\d+)?)([A-Za-z]+)$/;

export const DURATION_HINT = 'Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.';

/** Converts a duration to milliseconds. Returns undefined if it is malformed, negative or not finite. */
export function parseDuration(written: unknown): number | undefined {
  if (typeof written === "number") return Number.isFinite(written) && written >= 0 ? written : undefined;
  const parts = typeof written === "string" && written !== "" ? PARTS.exec(written) : null;
  return parts ? PART_MS.reduce((sum, ms, i) => sum + Number(parts[i + 1] ?? 0) * ms, 0) : undefined;
}

/** Converts text such as `"1.5GiB"` to a number, given each unit's factor. Returns undefined if it is malformed. */
export function parseQuantity(written: unknown, units: Readonly<Record<string, number>>): number | undefined {
  const [, amount, unit = ""] = (typeof written === "string" && QUANTITY.exec(written)) || [];
  return Object.hasOwn(units, unit) ? Number(amount) * (units[unit] as number) : undefined;
}

/**
 * Converts a duration to milliseconds.
 * @throws CodedError NR-CORE-DURATION if it is malformed, negative or not finite
 */
export function durationMs(written: Duration | string): number {
  const ms = parseDuration(written);
  if (ms !== undefined) return ms;
  throw new CodedError("NR-CORE-DURATION", `${JSON.stringify(written)} is not a duration`, { hint: DURATION_HINT });
}

/** Formats a duration for display: `90s`, `1.5s`, `250ms`, `12m`. */
export function formatDuration(ms: number): string {
  if (ms >= 120_000 && ms % 60_000 === 0) return `${ms / 60_000}m`;
  if (ms >= 1_000) return `${Number((ms / 1_000).toFixed(2))}s`;
  return `${Number(ms.toFixed(1))}ms`;
}

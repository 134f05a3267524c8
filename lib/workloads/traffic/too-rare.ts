import { formatDuration } from "../../core/duration.ts";
import { duration } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { durationToWrite, longerDrive } from "../../plan/fit.ts";

/** Refuses a rate so low that the run ends before the second send. @param rate the rate in words, for the message */
export function tooRare(
  path: string,
  rate: string,
  distanceMs: number,
  { durationMs, timeScale }: Plan,
): ValidationError[] {
  if (durationMs >= distanceMs) return [];
  const message = `at ${rate}, the second one is due after ${duration(distanceMs)}, but the run duration is only ${formatDuration(durationMs)}`;
  const hint = `Use a higher rate, or a run of at least ${durationToWrite(Math.ceil(distanceMs / 1_000) * 1_000, timeScale)}.`;
  return [{ code: "NR-PLAN-IMPOSSIBLE", path, message, hint, fits: [longerDrive(distanceMs)] }];
}

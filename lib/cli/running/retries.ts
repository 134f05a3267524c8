import type { RunReport } from "../../runner/record/run-report.ts";
import { notes } from "../notes.ts";

/** Returns true if `--retries` may repeat a run. A run that found a problem is not repeated, as that could hide it. */
export function mayBeRepeated({ verdict, errors, kept, runId }: RunReport): boolean {
  if (verdict !== "inconclusive" || errors.length > 0) return false;
  if (kept) notes.warn(`run ${runId} is inconclusive, but it isn't repeated, because its nodes are kept`);
  return !kept;
}

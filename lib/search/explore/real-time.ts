/** Repeats a finding of the fast clock in real time, to show that the clock didn't cause it. */
import type { FailureFile } from "../store/failure-file.ts";
import type { RealTimeOutcome } from "../triage/finding-page.ts";
import { hasEndedEarly, isDecided, shows } from "../trial.ts";
import { asError, type Means, type Shrunk } from "./shrinking.ts";

/** A shrunk scenario usually takes this long in real time, with its start and its wait for finality. */
const USUAL_MS = 180_000;

/** Returns the part of a budget that shrinking may use. A short budget goes to shrinking alone. */
export function beforeRealTime(budgetMs: number, { workers }: Means["session"]): number {
  return workers.clock === "fast" && budgetMs >= 2 * USUAL_MS ? budgetMs - USUAL_MS : budgetMs;
}

/** Adds the outcome of one run in real time, if that fits into the budget. */
export async function withRealTime(shrunk: Shrunk, file: FailureFile, means: Means): Promise<Shrunk> {
  return file.clock === "fast" ? { ...shrunk, inRealTime: await outcomeOf(file, means) } : shrunk;
}

async function outcomeOf({ written, failure }: FailureFile, means: Means): Promise<RealTimeOutcome> {
  const { session, setting, budgetMs } = means;
  if (!written || setting.planner.resolve(written.document).plan.durationMs > budgetMs) return "no time";
  const job = { type: "document", document: written.document, isInRealTime: true } as const;
  const trial = await session.workers.run(job, session.within(budgetMs)).catch(asError);
  if (shows(trial, failure)) return "shown";
  if (trial.verdict === "interrupted") return "no time";
  return isDecided(trial) && !hasEndedEarly(trial) ? "not shown" : "undecided";
}

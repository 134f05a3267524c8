/**
 * Makes a fault wait for the first final block. Many bugs need just one final block, and blocks come at random, so
 * waiting reproduces them more reliably than a fixed time.
 */

import { hasSteps } from "../../model/steps.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { kindOf } from "../../workloads/faults/kinds.ts";
import { FIRST_WAIT_MS } from "../../workloads/faults/moments.ts";
import type { Candidate } from "../shrink/candidate.ts";
import { type FixedFault, faultsOf, withFaults } from "./document.ts";

/** The first final block seldom comes later than this many standard deviations after its usual time. */
const DEVIATIONS = 2.5;

/** Returns the usual time of the first final block, and a time by which it has nearly always come. */
function firstFinalBlock({ plan, forecast }: ResolvedPlan) {
  const blocks = plan.consensus.k + 1;
  const latestMs = (blocks + DEVIATIONS * Math.sqrt(blocks)) * forecast.blockIntervalMs;
  return { usualMs: blocks * forecast.blockIntervalMs, latestMs: 1_000 * Math.ceil(latestMs / 1_000) };
}

/** Returns a fault with its latest likely start time, so that the drive can leave room for it. */
export function atLatest(fault: FixedFault, resolved: ResolvedPlan): FixedFault {
  if (fault.when !== "finalized") return fault;
  return { ...fault, atMs: Math.max(fault.atMs, firstFinalBlock(resolved).latestMs) };
}

/** Makes a scenario's only fault wait for the first final block instead of a time. The time after the fault is kept. */
export function* afterFinality(document: WrittenDocument, resolved: ResolvedPlan): Generator<Candidate> {
  const [fault, second] = faultsOf(document);
  if (!fault || second || fault.when || kindOf(fault).joins || hasSteps(document)) return;
  const { usualMs, latestMs } = firstFinalBlock(resolved);
  if (fault.atMs < usualMs / 2) return;
  const afterMs = (document.durationMs ?? resolved.plan.durationMs) - fault.atMs;
  const durationMs = latestMs + 1_000 * Math.ceil(afterMs / 1_000);
  yield ["finalized", withFaults({ ...document, durationMs }, [{ ...fault, atMs: FIRST_WAIT_MS, when: "finalized" }])];
}

/** Varies the scenario of an earlier trial. Every variation must give a valid plan. */
import { hasSteps } from "../../model/steps.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { RefusedPlan, type WrittenDocument } from "../../plan/written.ts";
import { kindOf } from "../../workloads/faults/kinds.ts";
import { actionsOf, type Listed, withActions } from "./actions.ts";
import { type FixedFault, faultsOf, withFaults } from "./document.ts";
import { driveFor } from "./episodes.ts";
import { checked, type Planner, resolvedIfValid } from "./planner.ts";

/** Actions and faults within this many ms before an anomaly are treated as its possible causes. */
const JUST_BEFORE_MS = 30_000;

/** Returns the first candidate that resolves to a valid plan without a new warning. */
export function firstValid(
  candidates: Iterable<WrittenDocument>,
  before: ResolvedPlan,
  planner: Planner,
): WrittenDocument | undefined {
  for (const candidate of candidates)
    if (!(checked(() => planner.resolve(candidate), before) instanceof RefusedPlan)) return candidate;
  return undefined;
}

/** Gives a scenario a new seed, unless it starts from a snapshot, whose keys derive from the old seed. */
export function withSeed(document: WrittenDocument, seed: string): WrittenDocument {
  return document.snapshot === undefined ? { ...document, seed } : document;
}

/**
 * Extends a scenario by repeating the actions and faults just before these times. An undefined time means the whole
 * drive. Returns the scenario unchanged if no extension is valid.
 */
export function withMoreBefore(
  document: WrittenDocument,
  times: readonly (number | undefined)[],
  planner: Planner,
): WrittenDocument {
  const before = resolvedIfValid(document, planner);
  return (before && firstValid(longer(document, times, before), before, planner)) ?? document;
}

/** Yields the scenario with copies of a part of its drive: first with that part's faults, then without them. */
function* longer(document: WrittenDocument, times: readonly (number | undefined)[], { plan }: ResolvedPlan) {
  if (hasSteps(plan)) return;
  const { durationMs } = plan;
  const within = (ms: number) => Math.max(0, Math.min(durationMs, ms));
  const to = Math.max(...times.map((ms = durationMs) => within(Math.max(ms, JUST_BEFORE_MS))));
  const near = Math.min(...times.map((ms = 0) => within(within(ms) - JUST_BEFORE_MS)));
  const faults = faultsOf(document);
  // A node joins only once.
  const nearFaults = faults.filter((fault) => !kindOf(fault).joins && fault.atMs <= to && endOf(fault) >= near);
  const from = Math.min(near, ...nearFaults.map(({ atMs }) => atMs));
  const periodMs = 1_000 * Math.ceil((Math.max(to, ...nearFaults.map(endOf)) - from) / 1_000);
  const copies = 2 * periodMs > durationMs ? 1 : 2;
  const shifts = Array.from({ length: copies }, (_, i) => durationMs - from + i * periodMs);
  const actions = actionsOf(document);
  const nearActions = actions.filter(({ action: { atMs = -1 } }) => from <= atMs && atMs < to);
  const again = shifts.flatMap((ms) => nearActions.map((one) => moved(one, ms)));
  const busy = withActions({ ...document, durationMs: durationMs + copies * periodMs }, [...actions, ...again]);
  const all = [...faults, ...shifts.flatMap((ms) => nearFaults.map((fault) => later(fault, ms)))];
  if (nearFaults.length > 0)
    yield withFaults({ ...busy, durationMs: Math.max(durationMs + copies * periodMs, driveFor(all, plan)) }, all);
  yield busy;
}

function endOf(fault: FixedFault): number {
  return fault.atMs + ("forMs" in fault ? Number(fault.forMs) : 0);
}

function later(fault: FixedFault, ms: number): FixedFault {
  return { ...fault, atMs: fault.atMs + ms };
}

function moved({ workload, action }: Listed, ms: number): Listed {
  return { workload, action: { ...action, atMs: (action.atMs ?? 0) + ms } };
}

/** Decides which plans can use the fast clock, and how often their runs poll the nodes. */

import { CodedError } from "../core/errors.ts";
import type { ClockName, Plan } from "../model/plan.ts";
import { runsIn } from "../model/traits.ts";
import type { ValidationError } from "../model/validation-error.ts";

/** The maximum total time that calls of the control API can fast-forward in one run, in ms. */
export const MOST_SKIPPED_MS = 168 * 3_600_000;

export function withClock(given: Plan, clock: ClockName | undefined): Plan {
  const { clock: _, ...plan } = given;
  return clock === "fast" ? { ...plan, clock } : plan;
}

/** Returns why a plan can't run on the fast clock on any machine, or null if it can. */
export function clockObstacle({ deployer, observability }: Plan): string | null {
  if (runsIn(deployer, "virtual time")) return "the simulation has a clock of its own";
  if (!runsIn(deployer, "processes")) return `the nodes of the backend ${deployer} aren't local processes`;
  const hasServer = observability?.metricsQueryUrl ?? observability?.metricsOtlpIngestUrl;
  return hasServer ? "the scenario's metrics server keeps real time" : null;
}

export function noFastClock(why: string, hint = "Use --clock real."): CodedError {
  return new CodedError("NR-CLOCK-UNSUPPORTED", `the fast clock can't be used, because ${why}`, { hint });
}

export function checkClock(plan: Plan): readonly ValidationError[] {
  const obstacle = plan.clock && clockObstacle(plan);
  if (!obstacle) return [];
  const { code, message } = noFastClock(obstacle);
  return [{ code, path: "clock", message, hint: "Leave out --clock fast." }];
}

/**
 * Returns the time unit for polling the nodes, normally a slot. Polling slows a fast clock down, so on that clock the
 * unit is a fifth of the block interval, but at least a slot. Each block then gets as many polls as usual.
 */
export function pollUnitMs({ clock, consensus: { slotMs, f } }: Plan): number {
  return clock ? slotMs * Math.max(1, Math.round(0.2 / f)) : slotMs;
}

import * as v from "valibot";
import { formatDuration } from "../../../core/duration.ts";
import type { Plan } from "../../../model/plan.ts";
import { aNodeOf, isWorkloadThat } from "../../../model/traits.ts";
import type { Fit, ValidationError } from "../../../model/validation-error.ts";
import { longerDrive } from "../../../plan/fit.ts";
import { within } from "../../../plan/problem.ts";
import { kindOf } from "../kinds.ts";
import { hitsServices, writtenNames } from "../members.ts";
import { ChaosOptionsSchema, type FaultOptions, type RandomRestarts } from "../options.ts";
import { faultSchedule, type PlannedFault, stopsNodes } from "../schedule.ts";
import { healAllowanceMs } from "../span.ts";
import { heldMs } from "./faults.ts";

/**
 * Suggests longer intervals for restarts that follow each other faster than real nodes can recover. Otherwise the run
 * would skip most of these restarts, and be inconclusive.
 * @param restartMs the usual time from the stop of a node until it follows the chain again
 */
export function spaceRestarts(plan: Plan, restartMs: number): ValidationError[] {
  const workload = plan.workloads.find(isWorkloadThat("injectsFaults"));
  const read = v.safeParse(ChaosOptionsSchema, workload?.options);
  if (!workload || !read.success) return [];
  const { restart, faults, maxUnavailable } = read.output;
  // A scenario that lets several nodes be down at once wants its outages to overlap, so don't space them out.
  if (maxUnavailable > 1) return [];
  const room = new Room(plan, restartMs);
  const close = [
    ...(restart ? within("options.restart", room.forRandom(restart)) : []),
    ...faults.flatMap((fault, i) =>
      within(`options.faults.${i}`, restartsNodes(fault, plan) ? room.forRepeated(fault) : []),
    ),
    ...room.forSingle(faults),
  ];
  const found = close.length > 0 ? close : room.inDrive(restart, faultSchedule(plan, read.output));
  return within(`workloads.${workload.name}`, found);
}

function restartsNodes(fault: FaultOptions, { topology }: Plan): boolean {
  return stopsNodes(fault) && !hitsServices({ targets: writtenNames(fault) }, topology.nodes);
}

/** Computes how much time a plan's restarts need, and suggests changes that give them that time. */
class Room {
  readonly #plan: Plan;
  readonly #restartMs: number;

  constructor(plan: Plan, restartMs: number) {
    this.#plan = plan;
    this.#restartMs = restartMs;
  }

  forRandom({ minDelayMs, maxDelayMs, targetCooldownMs }: RandomRestarts): ValidationError[] {
    const needed = this.#restartMs;
    if (minDelayMs >= needed || maxDelayMs < minDelayMs) return [];
    const cooldown = targetCooldownMs < needed ? [{ path: "targetCooldownMs", to: needed }] : [];
    return [this.#tooClose(minDelayMs, needed, [...delays(minDelayMs, maxDelayMs, needed), ...cooldown])];
  }

  forRepeated(fault: FaultOptions): ValidationError[] {
    const { everyMs, minDelayMs, maxDelayMs } = fault;
    const needed = this.#cycleMs(fault);
    if (minDelayMs !== null && maxDelayMs !== null) {
      const isClose = minDelayMs < needed && minDelayMs <= maxDelayMs;
      return isClose ? [this.#tooClose(minDelayMs, needed, delays(minDelayMs, maxDelayMs, needed))] : [];
    }
    if (everyMs === null || everyMs >= needed) return [];
    return [this.#tooClose(everyMs, needed, [{ path: "everyMs", to: needed }])];
  }

  /** Suggests a later time for the first one-off fault that is due before an earlier fault's node has recovered. */
  forSingle(faults: readonly FaultOptions[]): ValidationError[] {
    if (this.#plan.topology.restMs === undefined) return [];
    const single = faults
      .flatMap((fault, index) => {
        const isSingle = fault.everyMs === null && fault.minDelayMs === null && !kindOf(fault).inTurn?.(fault);
        return isSingle && restartsNodes(fault, this.#plan) && fault.atMs !== null
          ? [{ fault, index, at: fault.atMs }]
          : [];
      })
      .toSorted((a, b) => a.at - b.at);
    for (const [place, { at, index }] of single.entries()) {
      const before = single[place - 1];
      const needed = before ? this.#cycleMs(before.fault) : 0;
      if (!before || at >= before.at + needed) continue;
      const validationError = this.#tooClose(at - before.at, needed, [{ path: "atMs", to: before.at + needed }]);
      return within(`options.faults.${index}`, [validationError]);
    }
    return [];
  }

  /**
   * Suggests a run duration that is long enough for at least one random restart, whatever the seed, and for every
   * restart of a sequence.
   */
  inDrive(restart: RandomRestarts | null, schedule: readonly PlannedFault[]): ValidationError[] {
    const { consensus, durationMs, nodeKind, topology } = this.#plan;
    const lastMs = (topology.restMs ?? 0) + healAllowanceMs(consensus.slotMs);
    const starts = new Map<string, number>();
    for (const { fault, at, follows, options } of schedule) {
      if (follows) starts.set(fault, (starts.get(follows.fault) ?? at) + this.#restartMs + follows.pauseMs);
      // Ignore repeating faults. A longer run would only add more repetitions, so no duration would ever be enough.
      if (options && (options.everyMs !== null || options.minDelayMs !== null)) starts.delete(fault);
    }
    const needed = Math.max(restart?.maxDelayMs ?? 0, ...starts.values()) + lastMs;
    if ((!restart && starts.size === 0) || durationMs >= needed) return [];
    const fit = longerDrive(needed);
    const message = `the restarts need ${formatDuration(needed)}, because ${aNodeOf(nodeKind)} takes up to ${formatDuration(this.#restartMs)} to come back`;
    const hint = `Use --duration ${formatDuration(Number(fit.to))} or more.`;
    return [{ code: "NR-PLAN-DELAYS", path: "", message, hint, fits: [fit] }];
  }

  /** Returns the time from the start of a fault until its node follows the chain again. */
  #cycleMs(fault: FaultOptions): number {
    return this.#restartMs + Math.max(0, heldMs(fault) - (this.#plan.topology.restMs ?? 0));
  }

  #tooClose(gapMs: number, neededMs: number, fits: readonly Fit[]): ValidationError {
    const { nodeKind } = this.#plan;
    const message = `restarts can be ${formatDuration(gapMs)} apart, but ${aNodeOf(nodeKind)} takes up to ${formatDuration(neededMs)} to come back`;
    const hint = `Leave at least ${formatDuration(neededMs)} between them.`;
    return { code: "NR-PLAN-DELAYS", path: fits[0]?.path ?? "", message, hint, fits };
  }
}

/** Moves a range of delays up, and keeps its width. */
function delays(minDelayMs: number, maxDelayMs: number, neededMs: number): Fit[] {
  return [
    { path: "minDelayMs", to: neededMs },
    { path: "maxDelayMs", to: neededMs + maxDelayMs - minDelayMs },
  ];
}

import { formatDuration } from "../../core/duration.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import { lastsMs } from "./checks/cuts.ts";
import { missingFor, whyUnfit } from "./fit.ts";
import { kindOf } from "./kinds.ts";
import { awaitedBy } from "./moments.ts";
import type { ChaosOptions } from "./options.ts";
import { absentAt, faultSchedule, joinTimes, type PlannedFault } from "./schedule.ts";
import { spanMs } from "./span.ts";

/** A scheduled fault, with a prediction of whether the run will skip it. */
export interface ForeseenFault extends PlannedFault {
  /** Why the run is certain to skip this fault. Absent if the fault may happen. */
  readonly skipped?: string;
  /** Earlier faults that must heal first, or this one is skipped. Their recovery time isn't known in advance. */
  readonly ifHealed?: readonly string[];
}

/** A fault with its times, in ms from the start of the workloads. */
interface Timed {
  readonly fault: PlannedFault;
  /** The fault's earliest start (`from`) and latest end (`until`). */
  readonly from: number;
  readonly until: number;
  /** Once started, the fault is certain to last until this time. */
  readonly holds: number;
  /** True if the fault is certain to start on schedule. */
  readonly sure: boolean;
}

/**
 * Returns a run's faults in chronological order, including those that will be skipped. Both `plan` and the run use this
 * list. A randomly timed fault is dropped if it has no time to heal, but an explicitly timed one stays and is marked as
 * skipped.
 */
function foreseeFaults(
  plan: Plan,
  { options, joins, schedule }: Omit<PlannedChaos, "foreseen">,
): readonly ForeseenFault[] {
  const { durationMs, consensus } = plan;
  const timings = new Map<string, Timed>();
  const foreseen: ForeseenFault[] = [];
  const rounds = optionalRounds(schedule);
  const cut = new Set<string | undefined>();
  let earlier: readonly Timed[] = [];
  for (const fault of schedule) {
    const timed = timesOf(fault, consensus.slotMs, timings);
    timings.set(fault.fault, timed);
    // A fault in a sequence waits for the previous one to heal, so allow one slot of delay, as the run does.
    const grace = fault.follows ? consensus.slotMs : 0;
    const span = spanMs(fault, consensus.slotMs);
    if (timed.from + span > durationMs + grace) {
      if (rounds.has(fault.fault)) cut.add(rounds.get(fault.fault));
      else if (!isAtRandom(fault)) foreseen.push({ ...fault, skipped: tooLate(durationMs - timed.from, span) });
      continue;
    }
    earlier = earlier.filter(({ until }) => until > fault.at);
    const against = (open: readonly Timed[]) => whyNot(fault, open, absentAt(joins, fault.at), plan, options);
    const skipped =
      fault.targets.length > 0 ? against(earlier.filter(({ sure, holds }) => sure && holds > fault.at)) : null;
    if (skipped !== null) {
      foreseen.push({ ...fault, skipped });
      continue;
    }
    const inTheWay = earlier.filter((one) => against([one]) !== null);
    // Several faults can make this one impossible together, even if none of them does alone.
    const doubtful = inTheWay.length > 0 || against(earlier) === null ? inTheWay : earlier;
    earlier = [...earlier, { ...timed, sure: timed.sure && doubtful.length === 0 }];
    foreseen.push(doubtful.length === 0 ? fault : { ...fault, ifHealed: doubtful.map((one) => one.fault.fault) });
  }
  // If the run would end in the middle of an upgrade's round, leave out that whole round.
  return foreseen.filter(({ fault }) => !cut.has(rounds.get(fault)));
}

/**
 * Finds the upgrades whose rounds may be omitted: those at random times, and those that are rolled back and repeated
 * indefinitely. A round is one upgrade of all targets, including its rollback. The result maps each fault to the first
 * fault of its round.
 */
export function optionalRounds(schedule: readonly PlannedFault[]): ReadonlyMap<string, string> {
  const rounds = new Map<string, string>();
  for (const planned of schedule) {
    const { fault, follows, options, program } = planned;
    const isEndless = options && options.everyMs !== null && "rollback" in options && options.rollback !== false;
    if (program === undefined || !(isEndless || isAtRandom(planned))) continue;
    rounds.set(fault, (follows && rounds.get(follows.fault)) ?? fault);
  }
  return rounds;
}

function timesOf(fault: PlannedFault, slotMs: number, timings: ReadonlyMap<string, Timed>): Timed {
  const span = spanMs(fault, slotMs);
  const held = lastsMs(fault);
  const before = fault.follows && timings.get(fault.follows.fault);
  const pause = fault.follows?.pauseMs ?? 0;
  const from = before ? before.from + pause : fault.at;
  const until = before ? before.until + pause + span : fault.at + span;
  // Hold for at least 1 ms, so that a fault scheduled at the same time sees this one as active.
  return {
    fault,
    from,
    until,
    holds: from + Math.max(held, 1),
    sure: !before && fault.targets.length > 0 && !awaitedBy(fault.options),
  };
}

/** Returns why a fault can't happen while these earlier ones last; null if it can. */
function whyNot(
  fault: PlannedFault,
  earlier: readonly Timed[],
  toJoin: ReadonlySet<string>,
  { topology: { nodes } }: Plan,
  limits: ChaosOptions,
): string | null {
  if (fault.follows || awaitedBy(fault.options) || earlier.length === 0) return null;
  const [current, ...open] = atWorst([fault, ...earlier.map((one) => one.fault)], nodes);
  if (!current) return null;
  const down = open.filter((one, i) => hasNoProcess(one) && (earlier[i]?.holds ?? 0) > fault.at);
  const stopped = new Set(down.flatMap(({ targets }) => targets));
  const missing = missingFor(current, { stopped, toJoin }, nodes);
  if (missing === null) return whyUnfit(current, { open, stopped, toJoin }, nodes, limits);
  return missing.length > 0 ? `${missing.join(" and ")} is down at that time` : "none of its links is up at that time";
}

/** Returns true if the targets of a fault have no process while it lasts. */
function hasNoProcess(fault: PlannedFault): boolean {
  return kindOf(fault).takesDown === "stopped" && lastsMs(fault) > 0;
}

/** Replaces each run-time target with the worst case: the node with the most stake that no other fault affects. */
function atWorst(faults: readonly PlannedFault[], nodes: readonly PlannedNode[]): readonly PlannedFault[] {
  if (faults.every(({ targets }) => targets.length > 0)) return faults;
  const taken = new Set(faults.flatMap(({ targets }) => targets));
  const left = nodes.filter(({ name }) => !taken.has(name)).sort((a, b) => b.stake - a.stake);
  return faults.map((fault) => {
    const another = fault.targets.length > 0 ? undefined : left.shift();
    return another ? { ...fault, targets: [another.name] } : fault;
  });
}

/** Explains why a fault is skipped when too little of the run's duration is left. */
export function tooLate(leftMs: number, spanMs: number): string {
  const left = formatDuration(Math.max(0, Math.round(leftMs)));
  return `only ${left} of the drive is left, but recovery can take ${formatDuration(spanMs)}`;
}

/** Returns true if the seed chose the time, not the scenario. */
function isAtRandom({ options }: PlannedFault): boolean {
  return options === undefined || options.minDelayMs !== null;
}

/** The fault schedule that a plan's seed produces. */
export interface PlannedChaos {
  readonly options: ChaosOptions;
  /** When each late node joins, in ms from the start of the workloads. */
  readonly joins: ReadonlyMap<string, number>;
  readonly schedule: readonly PlannedFault[];
  /** The faults that the run will try, including those that can't happen. */
  readonly foreseen: readonly ForeseenFault[];
}

const cache = new WeakMap<Plan, PlannedChaos>();

/** Returns the fault schedule of a plan. The result is cached, because many checks need it. */
export function chaosIn(plan: Plan, options: ChaosOptions): PlannedChaos {
  return getOrMake(cache, plan, () => {
    const drawn = { options, joins: joinTimes(plan, options), schedule: faultSchedule(plan, options) };
    return { ...drawn, foreseen: foreseeFaults(plan, drawn) };
  });
}

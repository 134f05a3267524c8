import * as v from "valibot";
import { formatDuration } from "../../core/duration.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { isExpectationThat, isWorkloadThat } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { durationToWrite } from "../../plan/fit.ts";
import { WrongParts, within } from "../../plan/problem.ts";
import { delaysOverHops } from "./checks/delays.ts";
import { heldMs, stopsAll } from "./checks/faults.ts";
import { checkFaultMetrics } from "./checks/metrics.ts";
import { missedShares } from "./checks/missed-shares.ts";
import { briefUpgrades } from "./checks/mixed-time.ts";
import { checkChaos } from "./checks/restarts.ts";
import { unheardRestarts } from "./checks/unheard.ts";
import { chaosIn, type ForeseenFault, type PlannedChaos } from "./foresee.ts";
import { FAULT_KINDS, kindOf } from "./kinds.ts";
import { awaitedBy, MOMENT_TEXTS } from "./moments.ts";
import { type ChaosOptions, ChaosOptionsSchema } from "./options.ts";
import { ChaosWorkload } from "./run/workload.ts";
import { checkFaultCount, type PlannedFault } from "./schedule.ts";
import { healAllowanceMs } from "./span.ts";

/** The maximum number of faults that `plan` lists. It covers an hour with one fault every 20 s. */
const LISTED = 200;

/** The workload that injects faults. The plan's seed determines their schedule. */
export const chaos: WorkloadKind<ChaosOptions> = {
  kind: "chaos",
  options: ChaosOptionsSchema,
  controlsNodes: "chaos adds faults",
  reads: ["workloads.chaos", "topology"],

  needs({ restart, faults }) {
    const kinds = [...(restart ? (["restart"] as const) : []), ...faults.map(({ kind }) => kind)];
    return [...new Set(kinds.flatMap((kind) => FAULT_KINDS[kind].needs))];
  },

  joinsLate: ({ faults }) =>
    faults.flatMap(({ kind, targets }) => (FAULT_KINDS[kind].joins && Array.isArray(targets) ? targets : [])),

  usesChain: (options) => leaderTargets(options).map((path) => ({ path, message: "leaders() needs" })),

  checkWritten: (options, { nodes, services }) => checkChaos(options, nodes, services),

  check(options, plan, nodeKind) {
    const found = checkChaos(options, plan.topology.nodes, plan.services);
    const ofKind = checkStopsAll(options, plan, nodeKind);
    const usable = usablePart(options, found);
    const tooMany = checkFaultCount(plan, options).filter(({ path }) => !found.some((one) => one.path === path));
    if (tooMany.length > 0) return [...found, ...ofKind, ...tooMany];
    // `chaosIn` caches the schedule for each plan object. Pass a copy of the plan when some faults are left out, so
    // that the partial schedule isn't cached for the real plan.
    const planned = usable === options ? chaosIn(plan, options) : chaosIn({ ...plan }, usable);
    const metrics = checkFaultMetrics(planned, options, plan, nodeKind);
    return [...found, ...ofKind, ...metrics, ...checkFirstRestart(usable, plan)];
  },

  warn(options, plan, nodeKind) {
    const planned = chaosIn(plan, options);
    const specific = options.faults.flatMap((fault, i) =>
      within(`options.faults.${i}`, kindOf(fault).warn?.(fault, plan, nodeKind)),
    );
    const restarts = unheardRestarts(planned.schedule, plan, nodeKind);
    const late = delaysOverHops(planned, plan, nodeKind);
    const brief = briefUpgrades(planned, plan, nodeKind);
    return [...specific, ...brief, ...restarts, ...late, ...lostBlobs(planned, plan), ...skippedFaults(planned, plan)];
  },

  describe(options, plan) {
    const { foreseen } = chaosIn(plan, options);
    const listed = foreseen.slice(0, LISTED).map((fault) => plannedText(fault, foreseen, plan));
    const more = foreseen.length > LISTED ? [`and ${foreseen.length - LISTED} more`] : [];
    return [
      ...(options.restart ? [describeRestarts(options.restart)] : []),
      `at most ${options.maxUnavailable} down at a time${options.allowsQuorumLoss ? ", with any share of the stake" : ""}`,
      `faults with this seed: ${[...listed, ...more].join(", ") || "none"}`,
    ];
  },

  timetable: (options, plan) => chaosIn(plan, options).foreseen,
  expectations: () => [{ kind: "fault-recovery", name: "fault-recovery", options: {} }],
  create: ({ name, options }) => new ChaosWorkload(name, v.parse(ChaosOptionsSchema, options)),
};

/**
 * Returns the options without the faults that have validation errors and so can't be scheduled. A fault whose only
 * error is that it takes down too many nodes is kept.
 */
function usablePart(options: ChaosOptions, found: readonly ValidationError[]): ChaosOptions {
  const wrong = new WrongParts(found.filter(({ code }) => code !== "NR-PLAN-QUORUM").map(({ path }) => path));
  if (wrong.isEmpty) return options;
  const faults = options.faults.filter((_, i) => wrong.sound(`options.faults.${i}`));
  // If a `join` fault is invalid, drop all other faults too, because they may depend on the node that it starts.
  const lacksJoin = options.faults.some((fault) => kindOf(fault).joins && !faults.includes(fault));
  return {
    ...options,
    restart: wrong.sound("options.restart") ? options.restart : null,
    faults: lacksJoin ? [] : faults,
  };
}

/** Returns the option paths of all `leaders()` targets. */
function leaderTargets({ faults }: ChaosOptions): readonly string[] {
  return faults.flatMap(({ targets }, i) =>
    !Array.isArray(targets) && targets.pick === "leaders" ? [`options.faults.${i}.targets`] : [],
  );
}

function checkStopsAll(
  { faults }: ChaosOptions,
  { topology, chain }: Plan,
  { name, program }: NodeKind,
): readonly ValidationError[] {
  if (!program.forgetsChain && !chain?.settings?.initialDownload) return [];
  const harm = program.forgetsChain
    ? `would lose the chain: ${name} nodes start again at the genesis, and fetch their blocks from a peer`
    : "would stop the chain: with initialDownload, each node waits for a peer that is online";
  return faults.flatMap((fault, i) => {
    if (!stopsAll(fault, topology.nodes)) return [];
    const message = `${fault.kind} of all nodes at once ${harm}`;
    const hint = "Use rollingRestart(), or choose fewer nodes, such as one().";
    return [{ code: "NR-PLAN-NODE-KIND", path: `options.faults.${i}.targets`, message, hint }];
  });
}

function describeRestarts({ minDelayMs, maxDelayMs, targetCooldownMs }: NonNullable<ChaosOptions["restart"]>): string {
  return (
    `restart every ${formatDuration(minDelayMs)} to ${formatDuration(maxDelayMs)}, each node at most once in ` +
    formatDuration(targetCooldownMs)
  );
}

/** Checks that the run is long enough for one random restart. */
function checkFirstRestart(
  { restart }: ChaosOptions,
  { durationMs, consensus, timeScale }: Plan,
): readonly ValidationError[] {
  if (!restart) return [];
  const { minDelayMs } = restart;
  const allowance = healAllowanceMs(consensus.slotMs);
  if (minDelayMs + allowance <= durationMs) return [];
  const message =
    `no restart fits into ${formatDuration(durationMs)}: the first starts after ${formatDuration(minDelayMs)} at the earliest, ` +
    `and needs up to ${formatDuration(allowance)} to heal`;
  const hint = `Use a withRunDuration of at least ${durationToWrite(minDelayMs + allowance, timeScale)}, or a shorter minDelay.`;
  return [{ code: "NR-PLAN-IMPOSSIBLE", path: "options.restart.minDelayMs", message, hint }];
}

/** Warns if so many faults will be skipped that the run will be inconclusive. */
function skippedFaults({ foreseen }: PlannedChaos, plan: Plan): ValidationError[] {
  const judged = plan.expectations.find(isExpectationThat("countsSkippedFaults"));
  if (!judged) return [];
  const maxSkippedPercent = Number(judged.options["maxSkippedPercent"]);
  const skipped = foreseen.flatMap((fault) => fault.skipped ?? []);
  const [why] = skipped;
  if (why === undefined || (100 * skipped.length) / foreseen.length <= maxSkippedPercent) return [];
  const message =
    `the run will be inconclusive: ${skipped.length} of its ${foreseen.length} faults can't happen, but at most ${maxSkippedPercent} % ` +
    `may be skipped; the first: ${why}`;
  const hint = 'Use a longer run, or fewer faults; or allow it: .expect("coverage", { maxSkippedPercent: 100 }).';
  return [{ code: "NR-PLAN-DELAYS", path: "", message, hint }];
}

/** Warns if disk wipes destroy so many shares that blobs from early in the run can't be recovered. */
function lostBlobs({ schedule }: PlannedChaos, plan: Plan): ValidationError[] {
  const { da, expectations, workloads } = plan;
  const judged = expectations.find(isExpectationThat("judgesBlobs"));
  if (!da || !judged || !workloads.some(isWorkloadThat("sendsBlobs"))) return [];
  if (Number(judged.options["minReadPercent"]) < 100) return [];
  const wipes = schedule.filter((fault) => kindOf(fault).needs.includes("disk.wipe"));
  // A blob loses a share if it was sent before the last holder of that share lost its disk.
  const lastWipe = (node: string) =>
    wipes.reduce((last, { targets, at }) => (targets.includes(node) ? Math.max(last, at) : last), 0);
  const lostBefore = da.members.map((names) => Math.min(...names.map(lastWipe))).toSorted((a, b) => b - a);
  const copiesLost = lostBefore.filter((at) => at > 0).length;
  const blobsLostBefore = lostBefore[da.shares - da.needed] ?? 0;
  if (blobsLostBefore === 0) return missedShares(schedule, wipes, plan);
  const wiped = [...new Set(wipes.flatMap(({ targets }) => targets))].toSorted().join(", ");
  const message =
    `wipes of ${wiped} destroy every copy of ${copiesLost} of the ${da.shares} shares of early blobs, but each blob needs ${da.needed}: ` +
    `blobs sent in the first ${formatDuration(blobsLostBefore)} of the drive can't be read back, so ${judged.name} fails`;
  const hint = 'Wipe fewer nodes, or allow the loss: expect("data-availability", { minReadPercent: 50 }).';
  return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint }];
}

/**
 * Describes a scheduled fault for the command `plan`, such as `delay (300ms, one way) of validator-1 at 20s for 5s`,
 * and says if the run will or may skip it.
 */
function plannedText(fault: ForeseenFault, schedule: readonly ForeseenFault[], plan: Plan): string {
  const { skipped, ifHealed = [] } = fault;
  const what = faultText(fault, plan);
  if (skipped !== undefined) return `${what} (skipped: ${skipped})`;
  const before = schedule.filter(({ fault: name }) => ifHealed.includes(name));
  const first = before.map(({ kind, at }) => `the ${kind} at ${formatDuration(at)}`).join(" and ");
  return first === "" ? what : `${what} (skipped unless ${first} ${before.length === 1 ? "has" : "have"} healed)`;
}

function faultText(fault: PlannedFault, plan: Plan): string {
  const { at, kind, options, follows, program } = fault;
  const whom = targetsText(fault, plan) + (program === undefined ? "" : ` to ${program}`);
  if (follows) return `then of ${whom}, ${formatDuration(follows.pauseMs)} after that has recovered`;
  const held = heldMs(options);
  const moment = options?.when ? ` ${MOMENT_TEXTS[options.when]}` : "";
  return `${kind}${detailsText(fault)} of ${whom}${moment} ${awaitedBy(options) ? "after" : "at"} ${formatDuration(at)}${held > 0 ? ` for ${formatDuration(held)}` : ""}`;
}

function targetsText(fault: PlannedFault, { topology }: Plan): string {
  const { options, targets } = fault;
  if (targets.length === 0) return "the newest leader";
  const whom = options && kindOf(fault).whom?.(options, targets, topology.nodes);
  if (whom) return whom;
  if (!options || !("links" in options) || !options.links) return targets.join(" and ");
  return options.links.map((ends) => ends.join(options.oneWay ? " > " : " <> ")).join(" and ");
}

/** Returns the size and direction of a fault in parentheses; an empty string if it has neither. */
function detailsText(fault: PlannedFault): string {
  const { options } = fault;
  const size = options && kindOf(fault).size?.(options);
  const parts = [...(size ? [size] : []), ...(options && "oneWay" in options && options.oneWay ? ["one way"] : [])];
  return parts.length === 0 ? "" : ` (${parts.join(", ")})`;
}

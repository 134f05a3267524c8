import { formatDuration } from "../../../core/duration.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import { stakeOf } from "../../../model/stake.ts";
import { isExpectationThat, isWorkloadThat } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { durationToWrite, longerDrive } from "../../../plan/fit.ts";
import { WrongParts, within } from "../../../plan/problem.ts";
import type { PlannedChaos } from "../foresee.ts";
import { kindOf } from "../kinds.ts";
import { hitsServices, writtenNames } from "../members.ts";
import { awaitedBy } from "../moments.ts";
import type { ChaosOptions } from "../options.ts";
import { absentAt, type PlannedFault } from "../schedule.ts";
import { checkServiceLinks } from "../services.ts";
import { spanMs } from "../span.ts";
import { keepsQuorum, stakePercent } from "../targets.ts";
import { checkCuts, checkSilence } from "./cuts.ts";
import { checkOverlappingDelays } from "./delays.ts";
import { checkMoment } from "./moments.ts";
import { checkUpgrades } from "./upgrades.ts";

/** The maximum number of peers that a hint lists. */
const LISTED_PEERS = 5;

/**
 * Finds the problems of faults in this plan: cuts that outlast finality, delays of a slot or more, faults that don't
 * fit into the run, and faults that need nodes before they join.
 * @param planned the schedule of those faults of `written` that can be scheduled
 */
export function checkFaultMetrics(
  planned: PlannedChaos,
  written: ChaosOptions,
  plan: Plan,
  nodeKind: NodeKind,
): ValidationError[] {
  const { options, schedule, joins } = planned;
  const diverges = plan.expectations.some(isExpectationThat("expectsForks"));
  const cuts = (faults: readonly PlannedFault[]) =>
    diverges ? [] : [...checkSilence(faults, plan, nodeKind), ...checkCuts(faults, plan, nodeKind)];
  const random = schedule.filter((fault) => fault.options === undefined);
  const validationErrors = options.faults.flatMap((entry) => {
    const occurrences = schedule.filter((fault) => fault.options === entry);
    const isService = hitsServices({ targets: writtenNames(entry) }, plan.topology.nodes);
    return within(`options.faults.${written.faults.indexOf(entry)}`, [
      ...checkMoment(entry, { isService, joins: kindOf(entry).joins === true }, plan, nodeKind),
      ...checkFits(entry.kind, occurrences, plan),
      ...(kindOf(entry).check?.(entry, plan) ?? []),
      ...cuts(occurrences),
      ...(isService ? checkServiceLinks(entry, plan) : checkLinks(entry, plan)),
      ...checkEarly(occurrences, joins, plan),
    ]);
  });
  // Check faults for conflicts with each other only if no fault of the same kind has a validation error of its own.
  const wrong = new WrongParts(validationErrors.map(({ path }) => path));
  const areSound = (is: (entry: ChaosOptions["faults"][number]) => unknown) =>
    options === written && options.faults.every((entry, i) => !is(entry) || wrong.sound(`options.faults.${i}`));
  const together = [
    ...(areSound((entry) => "delayMs" in entry) ? checkOverlappingDelays(planned, plan) : []),
    ...(areSound((entry) => kindOf(entry).installs) ? checkUpgrades(planned, plan) : []),
  ];
  return [...within("options.restart", cuts(random)), ...validationErrors, ...together, ...checkHolders(plan)];
}

function checkFits(kind: string, occurrences: readonly PlannedFault[], plan: Plan): ValidationError[] {
  const code = "NR-PLAN-IMPOSSIBLE";
  const drive = formatDuration(plan.durationMs);
  const [first] = occurrences;
  if (!first) {
    const message = `${kind} starts after the end of the drive, which lasts ${drive}`;
    return [{ code, path: "", message, hint: "Start it earlier." }];
  }
  const span = spanMs(first, plan.consensus.slotMs);
  if (first.at + span <= plan.durationMs) return [];
  const message = `${kind} at ${formatDuration(first.at)} doesn't fit into ${drive}: it needs ${formatDuration(span)}, including recovery`;
  const hint = `Use a withRunDuration of at least ${durationToWrite(first.at + span, plan.timeScale)} with this profile.`;
  return [{ code, path: "", message, hint, fits: [longerDrive(first.at + span)] }];
}

/** Checks that every link named by a fault exists in the layout. */
function checkLinks(entry: ChaosOptions["faults"][number], plan: Plan): ValidationError[] {
  const pairs = "links" in entry ? (entry.links ?? []) : [];
  const { layout, nodes } = plan.topology;
  const neighbours = new Map(nodes.map((node) => [node.name, node.neighbours]));
  const missing = pairs.find(([from, to]) => !neighbours.get(from)?.includes(to));
  if (!missing) return [];
  const [from, to] = missing;
  const peers = neighbours.get(from) ?? [];
  const message = `there is no link between ${from} and ${to} in a ${layout} network`;
  const hint = `${from} has links to ${peers.slice(0, LISTED_PEERS).join(", ")}${peers.length > LISTED_PEERS ? ", ..." : ""}.`;
  return [{ code: "NR-PLAN-IMPOSSIBLE", path: "links", message, hint }];
}

/** Finds faults that depend on a node that hasn't joined yet, either as a target or for the quorum. */
function checkEarly(occurrences: readonly PlannedFault[], joins: PlannedChaos["joins"], plan: Plan): ValidationError[] {
  const { nodes } = plan.topology;
  for (const fault of occurrences) {
    const absent = absentAt(joins, fault.at);
    const { joins: isJoin, takesDown } = kindOf(fault);
    // A fault that waits for its target to download the chain can't start too early, because the download begins only
    // after the target has joined.
    if (isJoin || absent.size === 0 || awaitedBy(fault.options) === "downloading") continue;
    const code = "NR-PLAN-IMPOSSIBLE";
    const begins = `${fault.kind} at ${formatDuration(fault.at)}`;
    const toJoin = [...absent].join(" and ");
    const latest = formatDuration(Math.max(...[...absent].map((name) => joins.get(name) ?? 0)));
    const named = Array.isArray(fault.options?.targets) ? fault.targets.find((name) => absent.has(name)) : undefined;
    if (named !== undefined) {
      const joinsAt = formatDuration(joins.get(named) ?? 0);
      const message = `${fault.kind} names ${named} at ${formatDuration(fault.at)}, but ${named} joins at ${joinsAt}`;
      return [{ code, path: "", message, hint: `Start it after ${joinsAt}, or choose another node.` }];
    }
    if (hasNoTarget(fault)) {
      const message = `${begins} has no possible target: ${toJoin} must join first`;
      return [{ code, path: "", message, hint: `Start it after ${latest}, or choose from other nodes.` }];
    }
    const up = nodes.filter(({ name }) => !absent.has(name) && !fault.targets.includes(name));
    if (!takesDown || keepsQuorum(stakeOf(up), stakeOf(nodes))) continue;
    const message =
      `${begins} leaves ${stakePercent(up, nodes)} of the stake up with ${toJoin} yet to join, ` +
      "but more than half must stay up";
    return [{ code: "NR-PLAN-QUORUM", path: "", message, hint: `Start it after ${latest}, or add nodes.` }];
  }
  return [];
}

/** Returns true if no node qualified as a target. `leaders()` is exempt, because it is resolved at run time. */
function hasNoTarget({ options, targets }: PlannedFault): boolean {
  return (
    targets.length === 0 && options !== undefined && "pick" in options.targets && options.targets.pick !== "leaders"
  );
}

/** Checks that an executor and one member of each subnetwork run from the start, so blobs can be dispersed. */
function checkHolders(plan: Plan): ValidationError[] {
  const { da, topology, workloads } = plan;
  const late = new Set(topology.nodes.flatMap(({ name, joinsLate }) => (joinsLate ? [name] : [])));
  if (!da || late.size === 0 || !workloads.some(isWorkloadThat("sendsBlobs"))) return [];
  const code = "NR-PLAN-IMPOSSIBLE";
  const executors = topology.nodes.filter(({ role }) => role === "executor");
  if (executors.length > 0 && executors.every(({ name }) => late.has(name))) {
    const names = executors.map(({ name }) => name).join(" and ");
    const message = `blobs are dispersed from the start of the drive, but every executor joins late: ${names}`;
    return [{ code, path: "", message, hint: "Start one executor with the other nodes." }];
  }
  const empty = da.members.flatMap((members, i) => (members.every((name) => late.has(name)) ? [i] : []));
  if (empty.length === 0) return [];
  const missing = [...new Set(empty.flatMap((i) => da.members[i] ?? []))].join(" and ");
  const message =
    `blobs are dispersed from the start of the drive, but ${empty.length} of ${da.members.length} subnetworks have no member ` +
    `until ${missing} join, so no blob could be written`;
  const hint = "Choose late joiners from different subnetworks, remove daWith, or add nodes.";
  return [{ code, path: "", message, hint }];
}

/** The ways to make a scenario smaller. Each lists its largest changes first. */

import type { Plan } from "../../model/plan.ts";
import { hasSteps } from "../../model/steps.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RETURN_MS } from "../../workloads/faults/checks/cuts.ts";
import { faultHas, kindOf } from "../../workloads/faults/kinds.ts";
import { FIRST_WAIT_MS } from "../../workloads/faults/moments.ts";
import { actionsOf, withActions } from "../generate/actions.ts";
import { afterFinality, atLatest } from "../generate/after-finality.ts";
import {
  automaticExpectations,
  type FixedFault,
  faultsOf,
  fixedFault,
  isChaos,
  reliesOnNodes,
  withFaults,
  withNodes,
  withoutWorkload,
} from "../generate/document.ts";
import { CALM_BLOCKS, driveFor, endOf } from "../generate/episodes.ts";
import { TRIAL_FALSE_ALARM } from "../generate/false-alarms.ts";
import { THEMES } from "../generate/themes/themes.ts";
import { ownOptions, searched } from "../generate/workloads.ts";
import type { Failure } from "../triage/failure.ts";
import {
  drivesFor,
  FEW_ACTIONS,
  fewerActions,
  simplerActions,
  tellingActions,
  without,
  withoutPeriod,
} from "./action-cuts.ts";
import { type Candidate, type Cut, partsOf, unitOf } from "./candidate.ts";

/**
 * The shrinking steps, in order. Unrelated checks go first, because some of them need a long run. Traffic goes early,
 * because less of it makes all later runs cheaper.
 */
export const CUTS: readonly Cut[] = [
  fewerExpectations,
  tellingActions,
  earlierEnd,
  lessTraffic,
  fewerFaults,
  fewerActions,
  simplerActions,
  lessWaiting,
  simplerFaults,
  simplerTraffic,
  ...THEMES.flatMap(({ cut }) => cut ?? []),
  fewerNodes,
  plainerNetwork,
  fewerPatches,
  rounderTimes,
  afterFinality,
  usualNodeWallets,
];

/**
 * The order of shrinking steps for real nodes. A run's cost is its length there, so steps that shorten it come first.
 */
export const CHEAPEST_FIRST: readonly Cut[] = [
  ...new Set([quicker, fewerExpectations, tellingActions, soundDisks, lessWaiting, ...CUTS]),
];

/** The shrinking steps that remove whole parts of a scenario. Other steps may only make a failure rarer. */
export const CUTS_OF_PARTS: readonly Cut[] = [lessTraffic, fewerFaults, fewerActions, fewerNodes];

/** The steps of quick shrinking, for a search that has only a few runs for each finding. */
export const ROUGH_CUTS: readonly Cut[] = [tellingActions, soundDisks, quicker, ...CUTS_OF_PARTS, earlierEnd];

/** The shrinking steps that remove enough to be worth trying with many seeds. */
export const BOLD_CUTS: readonly Cut[] = [fewerFaults, lessTraffic, lessWaiting];

export function* fewerExpectations(document: WrittenDocument, _: ResolvedPlan, failure: Failure): Generator<Candidate> {
  const automatic = automaticExpectations(document).map(({ name }) => name);
  const usual = document.expectations.flatMap((component) => {
    const { falseAlarm, ...options } = component.options;
    if (component.custom || falseAlarm !== TRIAL_FALSE_ALARM) return [component];
    return automatic.includes(component.name) && Object.keys(options).length === 0 ? [] : [{ ...component, options }];
  });
  // Never remove the check `divergence`, because it changes what the other checks demand.
  const needed = [...automatic, failure.expectation, "divergence"];
  for (const part of partsOf(usual.filter(({ name, custom }) => !custom && !needed.includes(name)))) {
    yield [JSON.stringify(part), { ...document, expectations: usual.filter((component) => !part.includes(component)) }];
  }
  yield ["usual false alarms", { ...document, expectations: usual }];
}

/** Ends the drive earlier, without the faults and actions that no longer fit. */
function* earlierEnd(document: WrittenDocument, resolved: ResolvedPlan): Generator<Candidate> {
  const { plan } = resolved;
  if (hasSteps(plan)) return;
  const faults = faultsOf(document);
  const actions = actionsOf(document);
  const drives = drivesFor(actions, resolved);
  const step = 5 * unitOf(plan);
  const driveOf = (some: readonly FixedFault[]) =>
    driveFor(
      some.map((fault) => atLatest(fault, resolved)),
      plan,
    );
  const leastMs = drives.reduce((most, ms) => Math.max(most, ms), driveOf(faults));
  const ends = { half: plan.durationMs / 2, least: leastMs, "three quarters": (3 * plan.durationMs) / 4 };
  for (const [end, ms] of Object.entries(ends)) {
    const durationMs = step * Math.ceil(ms / step);
    if (durationMs >= plan.durationMs) continue;
    const kept = faults.filter((fault) => driveOf([fault]) <= durationMs);
    const change = kept.length < faults.length ? `keep ${kept.length} faults` : `end at ${end}`;
    const fitting = actions.filter((_, i) => (drives[i] ?? 0) <= durationMs);
    yield [change, withActions(withFaults({ ...document, durationMs }, kept), fitting)];
  }
}

export function* lessTraffic(document: WrittenDocument): Generator<Candidate> {
  for (const { name } of document.workloads.filter((one) => !one.custom && !isChaos(one))) {
    yield [name, withoutWorkload(document, name)];
  }
}

/** Lists a scenario's workloads and kinds of fault, under the names that `fewerKinds` uses for removing them. */
export function kindsIn(document: WrittenDocument): readonly string[] {
  const traffic = document.workloads.filter((one) => !isChaos(one)).map(({ name }) => `workload ${name}`);
  return [...traffic, ...faultsOf(document).map(({ kind }) => `fault ${kind}`)];
}

/** Removes a whole workload, or all faults of one kind. */
export const fewerKinds: Cut = function* (document) {
  for (const [name, smaller] of lessTraffic(document)) yield [`workload ${name}`, smaller];
  const faults = faultsOf(document);
  for (const gone of new Set(faults.map(({ kind }) => kind))) {
    const kept = faults.filter(({ kind }) => kind !== gone);
    yield [`fault ${gone}`, withFaults(document, kept)];
  }
};

/**
 * Compresses the times of all faults at once. That takes one run, where the other shrinking steps would need a dozen.
 */
function* quicker(document: WrittenDocument, resolved: ResolvedPlan): Generator<Candidate> {
  const { plan } = resolved;
  if (hasSteps(plan) || faultsOf(document).length === 0) return;
  for (const factor of [4, 2]) {
    const shorter = (ms: number) => Math.min(ms, unitOf(plan) * Math.ceil(ms / factor / unitOf(plan)));
    const faults = faultsOf(document).map((fault) => ({
      ...fault,
      atMs: shorter(fault.atMs),
      ...("forMs" in fault && { forMs: Math.max(plan.consensus.slotMs, shorter(fault.forMs)) }),
    }));
    const actions = actionsOf(document).map(({ workload, action }) => ({
      workload,
      action: { ...action, ...(action.atMs !== undefined && { atMs: shorter(action.atMs) }) },
    }));
    const latest = faults.map((fault) => atLatest(fault, resolved));
    const durationMs = Math.max(shorter(plan.durationMs), driveFor(latest, plan), ...drivesFor(actions, resolved));
    // A small gain isn't worth the run.
    if (4 * durationMs <= 3 * plan.durationMs)
      yield [`${factor} times as quick`, withActions(withFaults({ ...document, durationMs }, faults), actions)];
  }
}

function* simplerTraffic(document: WrittenDocument): Generator<Candidate> {
  for (const [i, workload] of document.workloads.entries()) {
    for (const [change, options] of workload.custom ? [] : searched(workload).cut(ownOptions(workload))) {
      const workloads = document.workloads.with(i, { ...workload, options });
      yield [`${workload.name} ${change}`, { ...document, workloads }];
    }
  }
}

function* fewerFaults(document: WrittenDocument): Generator<Candidate> {
  const faults = faultsOf(document);
  for (const part of partsOf(faults)) {
    yield [
      JSON.stringify(part),
      withFaults(
        document,
        faults.filter((fault) => !part.includes(fault)),
      ),
    ];
  }
}

/** Shortens the idle time before each fault and action, and after the last one, without making any of them overlap. */
export function* lessWaiting(document: WrittenDocument, resolved: ResolvedPlan): Generator<Candidate> {
  const { plan, forecast } = resolved;
  const faults = faultsOf(document);
  const step = 5 * unitOf(plan);
  const blocksMs = CALM_BLOCKS * Math.max(forecast.blockIntervalMs, plan.consensus.slotMs);
  // Treat a long list of actions like steady traffic: reserve no time for them, and drop those in a removed period.
  const actions = actionsOf(document).length > FEW_ACTIONS ? [] : actionsOf(document);
  for (const [change, shorter] of earlierEnd(document, resolved)) {
    if (faultsOf(shorter).length === faults.length && actionsOf(shorter).length >= actions.length)
      yield [change, shorter];
  }
  const periods = [
    ...faults.map((fault) => ({ atMs: fault.atMs, calmFromMs: endOf(fault, plan) + RETURN_MS + blocksMs })),
    ...actions.flatMap(({ action: { atMs } }) => (atMs === undefined ? [] : { atMs, calmFromMs: atMs + blocksMs })),
  ].toSorted((a, b) => a.atMs - b.atMs);
  for (const [i, { atMs }] of periods.entries()) {
    const earliest = Math.max(step, ...periods.slice(0, i).map(({ calmFromMs }) => calmFromMs));
    const steps = Math.floor((atMs - earliest) / step);
    for (const saved of [steps, steps >> 1].filter((count) => count > 0)) {
      const moved = faults.map((fault) => (fault.atMs < atMs ? fault : { ...fault, atMs: fault.atMs - saved * step }));
      const durationMs = plan.durationMs - (hasSteps(plan) ? 0 : saved * step);
      const shorter = withoutPeriod({ ...document, durationMs }, atMs - saved * step, atMs);
      yield [`wait ${steps - saved} before ${i}`, withFaults(shorter, moved)];
    }
  }
}

/** Replaces disk faults with plain kills. If the restart alone shows the bug, its title shouldn't blame the disk. */
function* soundDisks(document: WrittenDocument): Generator<Candidate> {
  const faults = faultsOf(document);
  const sound = faults.map((fault) =>
    "forMs" in fault && (faultHas(fault.kind, "fillsDisk") || faultHas(fault.kind, "erasesState"))
      ? { ...fixedFault({ kind: "kill", targets: fault.targets, forMs: fault.forMs }, fault.atMs), ...momentOf(fault) }
      : fault,
  );
  if (sound.some((fault, i) => fault !== faults[i])) yield ["sound disks", withFaults(document, sound)];
}

const momentOf = (fault: FixedFault) => "when" in fault && fault.when !== undefined && { when: fault.when };

function* simplerFaults(document: WrittenDocument, { plan }: ResolvedPlan): Generator<Candidate> {
  const faults = faultsOf(document);
  for (const [i, fault] of faults.entries()) {
    for (const [change, simpler] of simplerForms(fault, plan))
      yield [`${i} ${change}`, withFaults(document, faults.with(i, simpler))];
  }
}

function* simplerForms(fault: FixedFault, plan: Plan): Generator<readonly [string, FixedFault]> {
  const { targets, atMs } = fault;
  const names = Array.isArray(targets) ? targets : [];
  for (const part of [...partsOf(names)].slice(1)) {
    yield [part.join(), { ...fault, targets: names.filter((name) => !part.includes(name)) }];
  }
  const [turn, second] = kindOf(fault).turns?.(fault, names, new Map()) ?? [];
  if (turn?.kind && !second) yield ["alone", fixedFault({ kind: turn.kind, targets }, atMs)];
  if ("rollback" in fault && fault.rollback) yield ["no rollback", { ...fault, rollback: false }];
  if ("oneWay" in fault && fault.oneWay) yield ["both ways", { ...fault, oneWay: false }];
  if (!("forMs" in fault)) return;
  const forMs = unitOf(plan) * Math.ceil(fault.forMs / 2 / unitOf(plan));
  if (forMs < fault.forMs && forMs >= plan.consensus.slotMs) yield [`for ${forMs}`, { ...fault, forMs }];
}

/**
 * Removes nodes that no fault targets. The remaining nodes are renumbered, and faults and actions get the new names.
 * The actions of removed nodes go to the first node.
 */
export function* fewerNodes(document: WrittenDocument): Generator<Candidate> {
  // Steps take their nodes by position, so with fewer nodes the same line can fail for another reason.
  if (hasSteps(document)) return;
  const nodes = roster(document.topology);
  const faults = JSON.stringify(faultsOf(document));
  for (const part of partsOf(nodes.filter(({ name }) => !faults.includes(`"${name}"`)))) {
    const kept = nodes.filter((node) => !part.includes(node));
    const indexes = (wanted: string) => kept.filter(({ role }) => role === wanted).map(({ index }) => index);
    const topology = withNodes(document.topology, indexes("validator"), indexes("executor"));
    const names = new Map<unknown, string>(roster(topology).map(({ name }, i) => [kept[i]?.name, name]));
    if (kept.length === 0 || (reliesOnNodes(document) && [...names].some(([old, name]) => old !== name))) continue;
    const renamed: FixedFault[] = JSON.parse(faults, (_, value: unknown) => names.get(value) ?? value);
    const moved = actionsOf(document).map(({ workload, action }) => {
      const node = names.get(action.node);
      return { workload, action: node ? { ...action, node } : without(action, "node") };
    });
    const smaller = withActions(withFaults({ ...document, topology }, renamed), moved);
    yield [`${part.map(({ name }) => name).join()} of ${nodes.length}`, smaller];
  }
}

export function* plainerNetwork(document: WrittenDocument): Generator<Candidate> {
  const { topology, workloads, expectations } = document;
  const { sharedStake, ...unshared } = topology;
  if (sharedStake) yield ["no shared stake", { ...document, topology: unshared }];
  yield ["equal stakes", { ...document, topology: { ...topology, stakes: {} } }];
  yield ["one down", withFaults(document, faultsOf(document), 1)];
  if (workloads.every(isChaos) && !expectations.some(({ custom }) => custom)) {
    const { ofNodes } = document.wallets;
    yield ["no wallets", { ...document, wallets: { count: 0, totalFunds: 0, ...(ofNodes && { ofNodes }) } }];
  }
}

/**
 * Gives the nodes their default wallets again. This step comes last, because the extra notes cost a third more CPU
 * time.
 */
function* usualNodeWallets(document: WrittenDocument): Generator<Candidate> {
  const { ofNodes, ...wallets } = document.wallets;
  if (ofNodes) yield ["usual node wallets", { ...document, wallets }];
}

/** Gives one node at a time the usual configuration. */
function* fewerPatches(document: WrittenDocument): Generator<Candidate> {
  const { topology } = document;
  for (const index of Object.keys(topology.configPatches)) {
    const configPatches = Object.fromEntries(
      Object.entries(topology.configPatches).filter(([other]) => other !== index),
    );
    yield [`no patch ${index}`, { ...document, topology: { ...topology, configPatches } }];
  }
}

function* rounderTimes(document: WrittenDocument, { plan }: ResolvedPlan): Generator<Candidate> {
  const faults = faultsOf(document);
  for (const step of [5 * unitOf(plan), unitOf(plan)]) {
    for (const part of partsOf(faults.filter(({ atMs }) => atMs % step !== 0 && atMs !== FIRST_WAIT_MS))) {
      for (const round of [Math.floor, Math.ceil]) {
        const rounded = faults.map((fault) =>
          part.includes(fault) ? { ...fault, atMs: step * Math.max(1, round(fault.atMs / step)) } : fault,
        );
        yield [`${round.name} ${step} ${JSON.stringify(part)}`, withFaults(document, rounded)];
      }
    }
  }
}

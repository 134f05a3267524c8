/** Turns a plan back into a scenario's document, which is what a search changes, runs and prints. */

import * as v from "valibot";
import { canonicalJson } from "../../core/canonical-json.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Plan, PlannedComponent } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { DEFAULT_STAKE } from "../../plan/bounds.ts";
import { defaultConsensus } from "../../plan/choose.ts";
import { ComponentResolver } from "../../plan/components.ts";
import type { JsonObject, WrittenComponent, WrittenDocument } from "../../plan/written.ts";
import { BUILT_IN } from "../../scenario/builder/check-document.ts";
import { borrowedSettings } from "../../scenario/builder/parts-of.ts";
import { chaosIn, type ForeseenFault } from "../../workloads/faults/foresee.ts";
import {
  type ChaosOptions,
  ChaosOptionsSchema,
  type FaultOptions,
  FaultSchema,
} from "../../workloads/faults/options.ts";

/** A fault that happens once, at a fixed time. */
export type FixedFault = FaultOptions & { readonly atMs: number };

/**
 * Returns a document that gives this plan without flags, variables or a profile.
 * @param original the scenario that has the plan's custom code
 */
export function documentOf(plan: Plan, original: WrittenDocument | undefined, registry: Registry): WrittenDocument {
  const nodeKind = registry.nodeKinds.get(plan.nodeKind);
  const bare: WrittenDocument = {
    observability: {},
    setup: [],
    ...(original && borrowedSettings(original)),
    name: plan.name,
    seed: plan.seed,
    durationMs: plan.durationMs,
    topology: topologyOf(plan),
    consensus: changed(plan.consensus, nodeKind ? defaultConsensus(nodeKind) : {}),
    ...(plan.chain && { chain: plan.chain }),
    ...(plan.nodeEnv && { nodeEnv: plan.nodeEnv }),
    ...(plan.snapshot && { snapshot: plan.snapshot.path }),
    ...(plan.failOnKnownFaults && { failOnKnownFaults: true }),
    ...(plan.proofs === "real" && { proofs: plan.proofs }),
    wallets: plan.wallets,
    nodeControl: original?.nodeControl || plan.workloads.some(isChaos),
    workloads: customLast(plan.workloads),
    expectations: [],
    without: [],
  };
  const automatic = automaticExpectations(bare, !plan.customNodeKind);
  const written = plan.expectations.flatMap(({ requested, written: limit, ...component }) => {
    const kind = registry.expectations.get(component.kind);
    if (component.custom || !kind) return [component];
    const given = automatic.find(({ name }) => name === component.name);
    const ofChain = nodeKind && kind.planning?.defaults?.(plan, nodeKind);
    const usual = Object.entries({ ...defaultsOf(kind.options), ...given?.options, ...ofChain });
    const options = changed(component.options, Object.fromEntries(usual.filter(([name]) => name !== limit)));
    return given && !requested && Object.keys(options).length === 0 ? [] : [{ ...component, options }];
  });
  const without = automatic
    .map(({ name }) => name)
    .filter((name) => !plan.expectations.some((one) => one.name === name));
  return { ...bare, expectations: customLast(written), without };
}

function topologyOf({
  topology: { layout, nodes, limits = {}, startedBySteps, sharedStake },
}: Plan): WrittenDocument["topology"] {
  const validators = nodes.filter(({ role, writtenRole = role }) => writtenRole === "validator").length;
  return {
    layout,
    validators,
    executors: nodes.length - validators,
    stakes: byIndex(nodes.map(({ stake }) => (stake === DEFAULT_STAKE ? undefined : stake))),
    configPatches: byIndex(nodes.map(({ configPatch }) => configPatch)),
    limits,
    ...(startedBySteps && { startedBySteps }),
    ...(sharedStake && { sharedStake }),
  };
}

/** Returns the defined values of a list, keyed by their index. */
export function byIndex<T>(values: readonly (T | undefined)[]): Record<number, T> {
  return Object.fromEntries(values.flatMap((value, index) => (value === undefined ? [] : [[index, value]])));
}

/** Sorts custom workloads and checks last, as a printed scenario has them. Their order can change a simulated run. */
function customLast(components: readonly PlannedComponent[]): WrittenComponent[] {
  return components
    .toSorted((a, b) => Number(a.custom) - Number(b.custom))
    .map(({ metrics, ...component }) => ({ ...component, ...(metrics && { metrics }) }));
}

/** Returns the expectations that a scenario gets without asking for them. */
export function automaticExpectations(document: WrittenDocument, hasChain = true): readonly PlannedComponent[] {
  const components = new ComponentResolver(BUILT_IN, 1);
  return components.expectations(
    { ...document, expectations: [], without: [] },
    components.workloads(document),
    hasChain,
  );
}

/** Returns the default values of a schema's options. */
export function defaultsOf(schema: v.GenericSchema): JsonObject {
  return v.safeParse(schema, {}).output as JsonObject;
}

/** Returns the options that differ from their defaults. */
export function changed(options: JsonObject, defaults: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(options).filter(([key, value]) => !isEqual(value, defaults[key])));
}

export function isEqual(a: unknown, b: unknown): boolean {
  return canonicalJson({ value: a }) === canonicalJson({ value: b });
}

export function isChaos({ kind, custom }: Pick<WrittenComponent, "kind" | "custom">): boolean {
  return isWorkloadThat("injectsFaults")({ kind, custom });
}

export function chaosOf({ workloads }: WrittenDocument | Plan): ChaosOptions {
  return v.parse(ChaosOptionsSchema, workloads.find(isChaos)?.options ?? {});
}

/** Returns the faults of a document whose schedule is fixed. */
export function faultsOf(document: WrittenDocument): readonly FixedFault[] {
  return chaosOf(document).faults.filter((fault): fault is FixedFault => fault.atMs !== null);
}

/** Returns a fault that happens once, at `atMs`, with its defaults filled in. */
export function fixedFault(options: object, atMs: number): FixedFault {
  return { ...v.parse(FaultSchema, { ...options, everyMs: null, minDelayMs: null, maxDelayMs: null }), atMs };
}

/** Returns the faults that a run had, each with its time and targets. Removing one then leaves the others as they are. */
export function fixedSchedule(plan: Plan, events: readonly RunEvent[]): readonly FixedFault[] {
  const { foreseen } = chaosIn(plan, chaosOf(plan));
  const started = new Map(events.filter((event) => event.type === "fault.started").map((one) => [one.fault, one]));
  const successors = new Map(foreseen.map((fault) => [fault.follows?.fault, fault]));
  const sequence = (fault: ForeseenFault | undefined): readonly ForeseenFault[] =>
    fault ? [fault, ...sequence(successors.get(fault.fault))] : [];
  const hit = ({ fault, targets }: ForeseenFault) =>
    targets.length > 0 ? targets : (started.get(fault)?.targets ?? []);
  return foreseen.flatMap((fault) => {
    const { kind, options, at, follows } = fault;
    if (follows || !sequence(fault).some((turn) => started.has(turn.fault))) return [];
    const targets = [...new Set(sequence(fault).flatMap(hit))];
    const namesOthers = options && (("groups" in options && options.groups) || ("links" in options && options.links));
    return [fixedFault({ kind, ...options, ...(!namesOthers && { targets }) }, at)];
  });
}

/** Replaces the faults of a document. */
export function withFaults(
  document: WrittenDocument,
  faults: readonly FixedFault[],
  maxUnavailable = chaosOf(document).maxUnavailable,
  allowsQuorumLoss = chaosOf(document).allowsQuorumLoss === true,
): WrittenDocument {
  const { workloads } = document;
  if (faults.length === 0) return withoutWorkload(document, "chaos");
  const limits = { maxUnavailable, ...(allowsQuorumLoss && { allowsQuorumLoss }) };
  const options = { faults: faults.toSorted((a, b) => a.atMs - b.atMs), ...limits } as unknown as JsonObject;
  const chaos = { kind: "chaos", name: "chaos", options, custom: false };
  const all = workloads.some(isChaos) ? workloads.map((one) => (isChaos(one) ? chaos : one)) : [...workloads, chaos];
  return { ...document, nodeControl: true, workloads: customLast(all) };
}

/** Returns the named wallets that these workloads add by themselves. */
export function walletsOfWorkloads(workloads: readonly WrittenComponent[]): NonNullable<Plan["wallets"]["named"]> {
  return workloads.flatMap(({ kind, custom }) => (custom ? [] : (BUILT_IN.workloads.get(kind)?.wallets ?? [])));
}

/** Removes a built-in workload with its wallets, and the settings of the expectations that came with it. */
export function withoutWorkload(document: WrittenDocument, name: string): WrittenDocument {
  const workloads = document.workloads.filter((one) => one.custom || one.name !== name);
  const own = walletsOfWorkloads(document.workloads.filter((one) => !workloads.includes(one)));
  const { named = [], ...unnamed } = document.wallets;
  // Keep all wallets if the scenario starts from a snapshot, because they are part of the snapshot's genesis.
  const others = named.filter(
    (wallet) => document.snapshot !== undefined || !own.some((one) => one.name === wallet.name),
  );
  const smaller = { ...document, workloads, wallets: { ...unnamed, ...(others.length > 0 && { named: others }) } };
  const left = automaticExpectations(smaller).map((one) => one.name);
  const stays = (kind: string) => left.includes(kind) || BUILT_IN.expectations.get(kind)?.comes !== "with-workload";
  const expectations = document.expectations.filter(({ kind }) => stays(kind));
  return { ...smaller, expectations, without: document.without.filter(stays) };
}

/** Returns true if the number and names of the nodes may matter to code or data that a search can't change. */
export function reliesOnNodes(document: WrittenDocument): boolean {
  const { workloads, expectations, snapshot } = document;
  const namesNode = /\b(validator|executor)-\d/.test(JSON.stringify([expectations, borrowedSettings(document)]));
  return (
    namesNode ||
    (snapshot ?? document.services) !== undefined ||
    [...workloads, ...expectations].some(({ custom }) => custom)
  );
}

/** Returns a topology with a new list of nodes. Each node takes the settings of the old node at the given index. */
export function withNodes(
  topology: WrittenDocument["topology"],
  validators: readonly number[],
  executors: readonly number[],
): WrittenDocument["topology"] {
  const moved = <T>(settings: Readonly<Record<number, T>>) =>
    byIndex([...validators, ...executors].map((i) => settings[i]));
  return {
    ...topology,
    validators: validators.length,
    executors: executors.length,
    stakes: moved(topology.stakes),
    configPatches: moved(topology.configPatches),
  };
}

import { randomStream } from "../../core/random.ts";
import type { BuildPart } from "../../model/node/build-parts.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import { LAYOUTS } from "../../model/plan.ts";
import { hasSteps } from "../../model/steps.ts";
import { isExpectationThat, kindName } from "../../model/traits.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { chance } from "../../plan/shown.ts";
import type { SearchBounds, WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { FAULT_KINDS, type FaultName, faultMethod, kindOf } from "../../workloads/faults/kinds.ts";
import { isChaos, reliesOnNodes } from "./document.ts";
import { SEARCH_FALSE_ALARM, withRareFalseAlarms } from "./false-alarms.ts";

/** The plans that `explore` can draw. */
export interface Space extends Required<Omit<SearchBounds, "stakes" | "faults">> {
  /** The scenario that each trial varies. */
  readonly base: WrittenDocument;
  /** Null keeps the scenario's stakes. */
  readonly stakes: NonNullable<SearchBounds["stakes"]> | null;
  readonly faults: readonly FaultName[];
  /** True if a drive may become longer to make room for its faults. */
  readonly lengthens: boolean;
  readonly isSimulated: boolean;
  readonly isOnFastClock?: boolean;
  /** Set if the base starts from a long chain that the search has grown. */
  readonly isGrown?: true;
  /** Set for a trial of the first round, in which each theme has its smallest form. */
  readonly isSmallest?: true;
  /** Absent if the search can't look at the build before its first trial. */
  readonly build?: BuildLimits;
}

export interface BuildLimits {
  /** The node settings that this build refuses, although other builds take them. */
  readonly refusedSettings: readonly string[];
  readonly lacks: readonly BuildPart[];
}

/** Most builds have no eras, and each trial with an era would end with an error on them. */
export const UNSEEN: BuildLimits = { refusedSettings: [], lacks: ["eras"] };

/** Returns a node kind with only the settings and parts that the build under test has. */
export function asBuilt(nodeKind: NodeKind, { build: { refusedSettings, lacks } = UNSEEN }: Space): NodeKind {
  if (!nodeKind.chain) return nodeKind;
  const { variedSettings = {}, chainSettings = [] } = nodeKind;
  return {
    ...nodeKind,
    variedSettings: Object.fromEntries(
      Object.entries(variedSettings).filter(([name]) => !refusedSettings.includes(name)),
    ),
    chainSettings: chainSettings.filter((name) => name !== "eras" || !lacks.includes(name)),
  };
}

/**
 * Completes the bounds of a scenario with defaults.
 * @throws RefusedPlan if the scenario can't be explored with these nodes on this backend
 */
export function spaceOf(
  document: WrittenDocument,
  resolved: ResolvedPlan,
  bounds: SearchBounds,
  isSimulated: boolean,
): Space {
  const { plan, sources } = resolved;
  const { nodes, layout, startedBySteps } = plan.topology;
  const size = nodes.length;
  const isFixed = plan.snapshot || plan.nodeFiles || plan.customNodeKind || hasSteps(plan);
  const keepsSize = isFixed || reliesOnNodes(document) || sources.overrideOf("topology") !== undefined;
  const keepsStakes = isFixed || Object.keys(document.topology.stakes).length > 0;
  const keepsLayout = isFixed || startedBySteps || sources.overrideOf("topology.layout") !== undefined;
  // Drop a k that was chosen automatically, so that each trial gets the k that fits its own nodes.
  const { k: _, ...unfitted } = document.consensus;
  const base = plan.fitted?.some(({ path }) => path === "consensus.k")
    ? { ...document, consensus: unfitted }
    : document;
  checkAgreement(resolved);
  const isCalm = !bounds.faults && !plan.workloads.some(isChaos) && controlsNodes(resolved);
  const faultCount = bounds.faultCount ?? (isCalm ? [0, 0] : [1, isSimulated ? 12 : 4]);
  return {
    // Make the statistical tests stricter only in a simulation. A search in real time has few trials, and stricter
    // tests would make each longer.
    base: isSimulated ? withRareFalseAlarms(base, plan) : base,
    nodes: keepsSize ? [size, size] : [Math.max(3, size - 2), Math.max(3, size + (isSimulated ? 2 : 0))],
    layouts: keepsLayout ? [layout] : LAYOUTS,
    stakes: keepsStakes ? null : [500, 2_000],
    load: [0.25, 1.5],
    faultCount,
    ...bounds,
    faults: faultCount[1] === 0 ? [] : faultKinds(resolved, bounds),
    lengthens: sources.overrideOf("durationMs") === undefined,
    isSimulated,
  };
}

/** Returns true if the scenario's own code may stop or start nodes. Drawn faults would get in its way. */
function controlsNodes({ plan, customs }: ResolvedPlan): boolean {
  return hasSteps(plan) || [...customs.workloads.values()].some(({ needs = [] }) => needs.length > 0);
}

/** @throws RefusedPlan if a few trials would use up the probability of a false alarm */
function checkAgreement({ plan, sources, forecast: { naturalConflict } }: ResolvedPlan): void {
  if (naturalConflict <= SEARCH_FALSE_ALARM / 10 || !plan.expectations.some(isExpectationThat("forbidsForks"))) return;
  const message = `healthy nodes disagree about a final block in ${chance(naturalConflict)} of these runs, so a search would find just that`;
  const hint = "Use a larger securityParam.";
  throw new RefusedPlan("the search", [sources.locate({ code: "NR-PLAN-FORKS", path: "consensus.k", message, hint })]);
}

/** Returns the kinds of fault that can be drawn for a plan. */
export function possibleFaults({ plan, capabilities }: ResolvedPlan): readonly FaultName[] {
  const able = capabilities.filter(({ backend, nodeKind }) => backend && nodeKind).map(({ capability }) => capability);
  const targets = plan.topology.nodes.slice(-1).map(({ name }) => name);
  const room = { random: randomStream(plan.seed), plan, targets, forMs: plan.consensus.slotMs };
  return (Object.keys(FAULT_KINDS) as FaultName[]).filter(
    (kind) => FAULT_KINDS[kind].needs.every((need) => able.includes(need)) && FAULT_KINDS[kind].draw(room) !== null,
  );
}

function faultKinds(resolved: ResolvedPlan, { faults }: SearchBounds): readonly FaultName[] {
  const { plan, sources } = resolved;
  const possible = possibleFaults(resolved);
  const methods: readonly string[] = possible.map(faultMethod);
  const problems = (faults ?? [])
    .filter((method) => !methods.includes(method))
    .map((method) => {
      const message = `${method} can't be drawn for these ${kindName(plan.nodeKind)} nodes on the backend ${plan.deployer}`;
      const hint = `Available: ${methods.join(", ")}.`;
      return sources.locate({ code: "NR-PLAN-CAPABILITY", path: "explore.faults", message, hint });
    });
  if (problems.length > 0) throw new RefusedPlan("the search", problems);
  // By default, don't let a node join late in a scenario with steps, because the steps expect all nodes to be running.
  return possible.filter((kind) => faults?.includes(faultMethod(kind)) ?? !(hasSteps(plan) && kindOf({ kind }).joins));
}

import { randomStream } from "../core/random.ts";
import { FAULT_KINDS, type FaultName, faultMethod } from "../faults/kinds.ts";
import { LAYOUTS } from "../model/plan.ts";
import { hasSteps } from "../model/steps.ts";
import { RefusedPlan } from "../plan/problem.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { chance } from "../plan/shown.ts";
import type { SearchBounds, WrittenDocument } from "../plan/written.ts";
import { reliesOnNodes } from "./document.ts";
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
  const isFixed = plan.snapshot !== undefined || plan.customNodeKind || hasSteps(plan);
  const keepsSize = isFixed || reliesOnNodes(document) || sources.overrideOf("topology") !== undefined;
  const keepsStakes = isFixed || Object.keys(document.topology.stakes).length > 0;
  const keepsLayout = isFixed || startedBySteps || sources.overrideOf("topology.layout") !== undefined;
  // Each trial needs the security parameter that fits its own nodes.
  const { k: _, ...unfitted } = document.consensus;
  const base = plan.fitted?.some(({ path }) => path === "consensus.k")
    ? { ...document, consensus: unfitted }
    : document;
  if (
    plan.expectations.some(({ kind }) => kind === "agreement") &&
    resolved.forecast.naturalConflict > SEARCH_FALSE_ALARM / 10
  ) {
    const message = `healthy nodes disagree about a final block in ${chance(resolved.forecast.naturalConflict)} of these runs, so a search would find just that`;
    const objection = {
      code: "NR-PLAN-FORKS",
      path: "consensus.k",
      message,
      hint: "Use a larger securityParam.",
    } as const;
    throw new RefusedPlan("the search", [sources.locate(objection)]);
  }
  return {
    // Few trials fit into real time, and stricter tests would make each of them longer.
    base: isSimulated ? withRareFalseAlarms(base, plan) : base,
    nodes: keepsSize ? [size, size] : [Math.max(3, size - 2), Math.max(3, size + (isSimulated ? 2 : 0))],
    layouts: keepsLayout ? [layout] : LAYOUTS,
    stakes: keepsStakes ? null : [500, 2_000],
    load: [0.25, 1.5],
    faultCount: [1, isSimulated ? 12 : 4],
    ...bounds,
    faults: faultKinds(resolved, bounds),
    lengthens: sources.overrideOf("durationMs") === undefined,
  };
}

function faultKinds({ plan, capabilities, sources }: ResolvedPlan, { faults }: SearchBounds): readonly FaultName[] {
  const able = capabilities.filter(({ backend, nodeKind }) => backend && nodeKind).map(({ capability }) => capability);
  const targets = plan.topology.nodes.slice(-1).map(({ name }) => name);
  const room = { random: randomStream(plan.seed), plan, targets, forMs: plan.consensus.slotMs };
  const possible = (Object.keys(FAULT_KINDS) as FaultName[]).filter(
    (kind) => FAULT_KINDS[kind].needs.every((need) => able.includes(need)) && FAULT_KINDS[kind].draw(room) !== null,
  );
  const methods: readonly string[] = possible.map(faultMethod);
  const problems = (faults ?? [])
    .filter((method) => !methods.includes(method))
    .map((method) => {
      const message = `${method} can't be drawn for these ${plan.nodeKind} nodes on the backend ${plan.deployer}`;
      const hint = `Available: ${methods.join(", ")}.`;
      return sources.locate({ code: "NR-PLAN-CAPABILITY", path: "explore.faults", message, hint });
    });
  if (problems.length > 0) throw new RefusedPlan("the search", problems);
  return possible.filter((kind) => faults?.includes(faultMethod(kind)) ?? true);
}

import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import { kindName, runsIn } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { faultHas } from "../kinds.ts";
import { MOMENTS, type Moment, type Timed } from "../moments.ts";

/** The properties of a fault's targets that decide which values of `when` the fault can have. */
interface Hit {
  readonly isService: boolean;
  /** True if the targets don't run until the fault starts them. */
  readonly joins: boolean;
}

/**
 * Returns the values of `when` (the node states that trigger a fault) that this kind of fault supports for these nodes
 * on this backend.
 */
export function momentsFor(kind: string, hit: Hit, plan: Plan, nodeKind: NodeKind): readonly Moment[] {
  return MOMENTS.filter((moment) => whyNever({ kind, when: moment }, hit, plan, nodeKind) === null);
}

export function checkMoment(fault: Timed, hit: Hit, plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const why = fault.when && whyNever(fault, hit, plan, nodeKind);
  if (!why) return [];
  const others = momentsFor(fault.kind, hit, plan, nodeKind);
  const hint = `Remove when${others.length === 0 ? "" : `, or use one of ${others.join(", ")}`}.`;
  return [
    {
      code: "NR-PLAN-IMPOSSIBLE",
      path: "when",
      message: `${fault.kind} can't start when "${fault.when}": ${why}`,
      hint,
    },
  ];
}

function whyNever({ kind, when }: Timed, { isService, joins }: Hit, plan: Plan, nodeKind: NodeKind): string | null {
  if (isService || !nodeKind.chain) return "its targets have no chain";
  if (when === "epoch-change") {
    return nodeKind.chainSettings?.includes("epoch") ? null : `${kindName(nodeKind.name)} nodes have no epochs`;
  }
  if (joins) return "its targets don't run yet";
  if (when === "proposed") {
    return (nodeKind.chain.leaders ?? nodeKind.chain.proposalIn) ? null : "these nodes don't show who made a block";
  }
  if (when === "downloading" || when === "finalized") return null;
  if (!faultHas(kind, "kills")) return "only kill can fall there";
  return when === "stopping" || runsIn(plan.deployer, "virtual time")
    ? null
    : "only --backend sim sees a node's writes";
}

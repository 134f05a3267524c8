import { digestOf } from "../core/canonical-json.ts";
import type { PlannedNode } from "../model/plan.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { withNeighbours } from "../plan/topology/topology.ts";

/** Reduces a plan to its network: without workloads and expectations, and with every node up from the start. */
export function networkOnly<Resolved extends Pick<ResolvedPlan, "plan">>(resolved: Resolved): Resolved {
  const { fitted: allFitted = [], ...plan } = resolved.plan;
  const fitted = allFitted.filter(({ path }) => /^(topology|consensus|wallets)\./.test(path));
  const { startedBySteps: _, ...topology } = plan.topology;
  const { layout, nodes } = topology;
  const plain = {
    ...plan,
    topology: { ...topology, nodes: withNeighbours(layout, nodes.map(fromTheStart)) },
    workloads: [],
    expectations: [],
    ...(fitted.length > 0 && { fitted }),
  };
  return { ...resolved, plan: plain, digest: digestOf(plain) };
}

function fromTheStart(planned: PlannedNode): PlannedNode {
  const { joinsLate: _, ...node } = planned;
  return node;
}

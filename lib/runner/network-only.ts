import { digestOf } from "../core/canonical-json.ts";
import type { Node } from "../model/backend/cluster.ts";
import type { PlannedNode } from "../model/plan.ts";
import { serviceNames } from "../model/service.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { withNeighbours } from "../plan/topology/topology.ts";
import { boot } from "./conduct.ts";
import type { Conducted } from "./record/judged.ts";
import type { Run } from "./run.ts";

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

/**
 * Boots a network that stays up.
 * @param onUp called with the nodes once they all share a first block
 */
export async function bootToStay(run: Run, onUp: (nodes: readonly Node[]) => void): Promise<Conducted> {
  const { cluster } = await boot(run);
  const nodes = cluster.nodes();
  onUp([...nodes, ...serviceNames(run.plan).map((name) => cluster.node(name))]);
  const count = nodes.length === 1 ? "1 node is" : `${nodes.length} nodes are`;
  return { verdict: "passed", why: `${count} up; nothing was judged`, expectations: [] };
}

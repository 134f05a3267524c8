/** The addresses and wallets of a network, which `up` offers to other programs. */

import type { Node } from "../../model/backend/cluster.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import { namedWalletsOf, numberedWalletsOf } from "../../model/node/offered-wallets.ts";
import type { Plan } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import type { RunPlace } from "../../runner/start.ts";

export type NetworkDocument = ReturnType<typeof describeNetwork>;

export function describeNetwork(plan: Plan, kind: NodeKind, { runId, folder }: RunPlace, nodes: readonly Node[]) {
  return {
    run: runId,
    name: plan.name,
    seed: plan.seed,
    folder,
    slotMs: plan.consensus.slotMs,
    nodes: nodes.map((node) => addresses(node, kind.program.hasTestingApi)),
    wallets: [...namedWalletsOf(plan, kind), ...numberedWalletsOf(plan, kind)],
  };
}

function addresses(node: Node, hasTestingApi = true) {
  const { planned, bound } = node;
  const place = bound.reach ?? bound;
  const host = place.host.includes(":") ? `[${place.host}]` : place.host;
  return {
    name: planned.name,
    role: isService(planned) ? "service" : planned.role,
    api: `http://${host}:${place.apiPort}`,
    /** Null if the node kind has no testing API. */
    testing: hasTestingApi && !isService(planned) ? `http://${host}:${place.testingPort}` : null,
    /** The backend's handle, such as `pid 4711` or `container 3f2a9c...`; null if the node isn't running. */
    handle: node.state === "running" ? node.handle : null,
    pid: node.state === "running" && node.process?.kind === "pid" ? Number(node.process.id) : null,
  };
}

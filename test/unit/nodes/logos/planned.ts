import assert from "node:assert/strict";
import { createKubernetesDeployer } from "../../../../lib/deployers/kubernetes/kubernetes.ts";
import { createLocalDeployer } from "../../../../lib/deployers/local/local.ts";
import type { Plan } from "../../../../lib/model/plan.ts";
import { createLogosKind } from "../../../../lib/nodes/logos/kind.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import type { WrittenPlan } from "../../../../lib/plan/written.ts";
import { setupNode } from "../../../../lib/tasks/node/setup-node.ts";
import { registryOf } from "../../../support/simulate.ts";

const kind = createLogosKind({});
const options = { env: {}, openTransport: () => assert.fail("nothing is started") };
const builtIn = registryOf([createLocalDeployer(options), createKubernetesDeployer(options)]);
const tasks = () => new Map([[setupNode.name, setupNode]]);
const registry = { ...builtIn, tasks, nodeKinds: new Map([...builtIn.nodeKinds, [kind.name, kind]]) };

/** Returns `message | hint` of each warning about a run of real nodes. */
export function warningsForRealNodes(written: WrittenPlan, deployer = "local"): string[] {
  const { warnings } = resolve(written, { drawnSeed: "1", nodeKind: kind.name, deployer }, registry);
  return warnings.map(({ message, hint }) => `${message} | ${hint}`);
}

/**
 * Plans a run of real nodes as written, without adjusting it to the nodes' limits. Nothing is started, and no program
 * is needed.
 */
export function plannedForRealNodes(written: WrittenPlan): Plan {
  return resolve(written, { strict: true, drawnSeed: "1", nodeKind: kind.name }, registry).plan;
}

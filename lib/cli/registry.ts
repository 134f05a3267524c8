import { errorText } from "../core/errors.ts";
import { createComposeDeployer } from "../deployers/compose/compose.ts";
import { createKubernetesDeployer } from "../deployers/kubernetes/kubernetes.ts";
import { createLocalDeployer } from "../deployers/local/local.ts";
import { createSimulationDeployer } from "../deployers/simulation/simulation.ts";
import { BUILT_IN_EXPECTATIONS } from "../expectations/built-in.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import { readSnapshot } from "../host/snapshots/read-snapshot.ts";
import type { BoundNode } from "../model/backend/binding.ts";
import { createUndiciTransport } from "../nodes/client/undici-transport.ts";
import { referenceKind } from "../nodes/embedded/kind.ts";
import { createLogosKind } from "../nodes/logos/kind.ts";
import { createNomosKind } from "../nodes/nomos/kind.ts";
import type { Variables } from "../nodes/real/ask-program.ts";
import { readEnvironment } from "../plan/environment.ts";
import type { Parts } from "../runner/start.ts";
import { BUILT_IN_WORKLOADS } from "../scenario/builder/workloads.ts";
import { BUILT_IN_TASKS } from "../tasks/built-in.ts";
import { copyTools } from "./node-doctor/copy-tools.ts";
import { ownSecrets } from "./own-secrets.ts";
import { taskVariables } from "./setup/task-variables.ts";

/**
 * Returns the built-in backends, node kinds, workloads, expectations and tasks.
 * @param nodeBinary path of the binary for real nodes; by default it comes from the environment
 * @param env the variables that real nodes and tasks read
 */
export function builtIn(nodeBinary?: string, env: Variables = process.env): Parts {
  const openTransport = (node: BoundNode, clock = systemClock, token?: string) =>
    createUndiciTransport(node, clock, token);
  const backends = [
    createLocalDeployer({ openTransport }),
    createComposeDeployer({
      env: process.env,
      // Read only when needed: the command that runs the plan reports errors in the environment once.
      host: () => readEnvironment(process.env).values.composeHost,
      openTransport,
    }),
    createKubernetesDeployer({ env: process.env, openTransport }),
    createSimulationDeployer(),
  ];
  const realKinds = [createLogosKind(env, nodeBinary, copyTools(env)), createNomosKind(env, nodeBinary)];
  const deployers = new Map(backends.map((deployer) => [deployer.name, deployer]));
  const parts: Parts = {
    deployers,
    env,
    secrets: () => ownSecrets(env),
    warn: async (text) => (await import("./notes.ts")).notes.warn(text),
    async writePage(record) {
      try {
        const { writePage } = await import("../report/page/write.ts");
        await writePage([record], parts.registry);
      } catch (thrown) {
        // The HTML report is only a view of the evidence, so a failure here doesn't change the verdict.
        await parts.warn?.(`the HTML report couldn't be written: ${errorText(thrown)}`);
      }
    },
    place: () => ({
      folder: process.cwd(),
      env,
      variables: taskVariables(readEnvironment(env)),
    }),
    registry: {
      nodeKinds: new Map([referenceKind, ...realKinds].map((kind) => [kind.name, kind])),
      deployers,
      workloads: BUILT_IN_WORKLOADS,
      expectations: BUILT_IN_EXPECTATIONS,
      tasks: () => BUILT_IN_TASKS,
      readSnapshot: (path) => readSnapshot(path),
    },
  };
  return parts;
}

import { must } from "../../core/errors.ts";
import type { PreparedNodes, PrepareRequest } from "../../model/node-program.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Variables } from "../real/ask-program.ts";
import { tracingOf } from "../real/tracing.ts";
import { bindNomos } from "./bind.ts";
import { findInstallation } from "./program.ts";

/**
 * Finds `nomos-node`, `nomos-executor` and their circuits for a plan.
 * @param path the `nomos-node` that the user named with a flag, which beats the environment
 */
export async function prepareNomos(
  { plan, runId, runInImage: run }: PrepareRequest,
  env: Variables,
  path: string | undefined,
): Promise<PreparedNodes> {
  const environment = readEnvironment(env);
  const tracing = tracingOf(environment, plan);
  const { testnetImage: name, ...values } = environment.values;
  const settings = {
    validator: path ?? values.validatorBinary,
    executor: values.executorBinary,
    circuits: values.circuitsFolder,
    kzgFile: values.kzgFile,
    bundle: values.binariesTar,
    revision: values.nodeRevision,
    image: plan.deployer === "local" || path !== undefined || name === undefined ? undefined : { name, runId, run },
  };
  const roles = new Set(plan.topology.nodes.map(({ role }) => role));
  const installation = await findInstallation(settings, env, roles);
  const executableOf = (node: PlannedNode) => must(installation.programs.get(node.role), `the program of ${node.name}`);
  return {
    executableOf,
    bind: (binding, context) => bindNomos({ plan, installation, executableOf, tracing }, binding, context),
  };
}

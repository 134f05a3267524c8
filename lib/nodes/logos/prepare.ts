import type { PreparedNodes, PrepareRequest } from "../../model/node-program.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Variables } from "../real/ask-program.ts";
import { tracingOf } from "../real/tracing.ts";
import { bindLogos } from "./bind.ts";
import { findProgram } from "./program.ts";

/**
 * Finds `logos-blockchain-node` for a plan.
 * @param path the program that the user named with a flag, which beats the environment
 */
export async function prepareLogos(
  { plan, runId, runInImage: run }: PrepareRequest,
  env: Variables,
  path: string | undefined,
): Promise<PreparedNodes> {
  const environment = readEnvironment(env);
  const tracing = tracingOf(environment, plan);
  const { nodeBinary, nodeImage: name, nodeVersion: version } = environment.values;
  const image =
    plan.deployer === "local" || path !== undefined || name === undefined ? undefined : { name, runId, run };
  const program = await findProgram({ path: path ?? nodeBinary, image, version }, env);
  const executable = { path: program.path, ...(program.image !== undefined && { image: program.image }) };
  return {
    executableOf: () => executable,
    bind: (binding, context) => bindLogos({ plan, program, executable, tracing }, binding, context),
  };
}

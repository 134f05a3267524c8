import { CodedError } from "../../core/errors.ts";
import type { PreparedNodes, PrepareRequest, ProgramSource } from "../../model/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { askProgram, type Variables } from "../real/ask-program.ts";
import { programSource } from "../real/source.ts";
import { tracingOf } from "../real/tracing.ts";
import { bindLogos } from "./bind.ts";
import { logosChainObjections, logosPatchObjections } from "./patches.ts";
import { findProgram } from "./program.ts";
import { releaseLimits } from "./release-limits.ts";

export function logosSource(plan: Plan, env: Variables, path: string | undefined): ProgramSource {
  const { nodeBinary, nodeImage } = readEnvironment(env).values;
  return programSource(plan, { flag: path, file: nodeBinary, image: nodeImage });
}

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
  const tracing = tracingOf(environment, plan, env["OTEL_EXPORTER_OTLP_PROTOCOL"]);
  const { nodeBinary, nodeVersion: version } = environment.values;
  const source = logosSource(plan, env, path);
  const image = source.type === "image" ? { name: source.name, runId, run } : undefined;
  const program = await findProgram({ path: path ?? nodeBinary, image, version }, env);
  const executable = { path: program.path, ...(program.image !== undefined && { image: program.image }) };
  const ask = askProgram(program.path, image, env);
  const patches = await logosPatchObjections(plan.topology.nodes, { program, ask, tracing });
  const chain = await logosChainObjections(plan, { program, ask });
  const limits = releaseLimits(plan, program, tracing);
  return {
    found: { program: program.image ?? program.path, version: program.version },
    objections: [...limits.objections, ...patches, ...chain],
    warnings: limits.warnings,
    executableOf: () => executable,
    bind: (binding, context) => bindLogos({ plan, program, executable, tracing }, binding, context),
  };
}

/** Returns the task that downloads a release, if the user named no program and this machine has none. */
export async function logosTasks(plan: Plan, env: Variables, path: string | undefined): Promise<string[]> {
  if (logosSource(plan, env, path).type !== "search") return [];
  return await findProgram({ path, image: undefined, version: undefined }, env).then(
    () => [],
    (thrown: unknown) => (thrown instanceof CodedError && thrown.code === "NR-NODE-MISSING" ? ["setup-node"] : []),
  );
}

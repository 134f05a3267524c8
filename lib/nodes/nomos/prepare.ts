import { must } from "../../core/errors.ts";
import type { PreparedNodes, PrepareRequest, ProgramSource } from "../../model/node/node-program.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { askProgram, type Variables } from "../real/ask-program.ts";
import { programSource } from "../real/source.ts";
import { tracingOf } from "../real/tracing.ts";
import { bindNomos } from "./bind.ts";
import { findInstallation, missingTasks, type NomosSettings, nomosPatchValidationErrors } from "./program.ts";

export function nomosSource(plan: Plan, env: Variables, path: string | undefined): ProgramSource {
  const { validatorBinary, binariesTar, testnetImage } = readEnvironment(env).values;
  return programSource(plan, { flag: path, file: validatorBinary ?? binariesTar, image: testnetImage });
}

/**
 * Finds `nomos-node`, `nomos-executor` and their circuits for a plan.
 * @param path the `nomos-node` that the user named with a flag, which beats the environment
 */
export async function prepareNomos(
  request: PrepareRequest,
  env: Variables,
  path: string | undefined,
): Promise<PreparedNodes> {
  const { plan } = request;
  const environment = readEnvironment(env);
  const tracing = tracingOf(environment, plan);
  const samplingDelayMs = environment.values.sdpTriggerDelayMs;
  const roles = new Set(plan.topology.nodes.map(({ role }) => role));
  const settings = settingsOf(request, env, path);
  const installation = await findInstallation(settings, env, roles);
  const executableOf = (node: PlannedNode) => must(installation.programs.get(node.role), `the program of ${node.name}`);
  const askAt = (program: string) => askProgram(program, settings.image, env);
  return {
    found: installation.found,
    validationErrors: await nomosPatchValidationErrors(plan.topology.nodes, tracing, executableOf, askAt),
    executableOf,
    bind: (binding, context) =>
      bindNomos({ plan, installation, executableOf, tracing, samplingDelayMs }, binding, context),
  };
}

export function nomosTasks(plan: Plan, env: Variables, path: string | undefined): Promise<string[]> {
  return missingTasks(settingsOf({ plan, runId: "" }, env, path), env);
}

function settingsOf(
  { plan, runId, runInImage: run }: PrepareRequest,
  env: Variables,
  path: string | undefined,
): NomosSettings {
  const { values } = readEnvironment(env);
  const source = nomosSource(plan, env, path);
  return {
    validator: path ?? values.validatorBinary,
    executor: values.executorBinary,
    circuits: values.circuitsFolder,
    kzgFile: values.kzgFile,
    bundle: values.binariesTar,
    revision: values.nodeRevision,
    image: source.type === "image" ? { name: source.name, runId, run } : undefined,
  };
}

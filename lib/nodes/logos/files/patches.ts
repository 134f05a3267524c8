import { boundNode } from "../../../model/backend/binding.ts";
import type { ChainDefinition } from "../../../model/node/chain-definition.ts";
import type { Json, Plan } from "../../../model/plan.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { merge } from "../../merge.ts";
import { sampleNetwork } from "../../real/network.ts";
import { defectOf, patchValidationErrors, SAMPLE_METRICS_URL } from "../../real/patches.ts";
import { refusalOf } from "../../real/program.ts";
import { unsupported } from "../../real/restrictions.ts";
import type { Tracing } from "../../real/tracing.ts";
import { type Build, labelOf } from "../builds.ts";
import { PROGRAM, SAMPLE } from "../program.ts";
import { machineConfig } from "./config.ts";
import { START } from "./files.ts";
import { returnConfig, timersConfig } from "./settings.ts";

const NAME = "validator-0";
const HINT =
  "Correct the key or its value. A patch changes the node's own file, user.yaml; " +
  "chainWith({ deploymentPatch }) changes the settings that all nodes share.";

const nameOf = (build: Build) => (build.named ? labelOf(build) : PROGRAM);

/**
 * Asks a program whether it accepts the configuration patches: the program's own patch, and the patch of each node that
 * starts with that program.
 */
export async function logosPatchValidationErrors(
  plan: Plan,
  build: Build,
  tracing: Tracing,
): Promise<readonly ValidationError[]> {
  const { ask, metricsForm, named, sample } = build;
  const pushed = { ...tracing, ...(metricsForm && { metricsUrl: SAMPLE_METRICS_URL }) };
  const machine = machineConfig(boundNode(SAMPLE.binding, NAME), null, pushed, build);
  const files = (patch: Json) => sample.filesOf(NAME, merge(machine, patch));
  const trial = { program: nameOf(build), ask, args: START, files };
  const nodes = plan.topology.nodes.filter(({ program }) => program === named?.name);
  const ofNodes = [
    ...(await patchValidationErrors(nodes, () => trial, HINT)),
    ...(await settingsRefusal(plan, build, trial)),
  ];
  const own = plan.programs?.find(({ name }) => name === named?.name);
  const defect = own?.configPatch && (await defectOf(own.configPatch, trial));
  if (!defect) return ofNodes;
  const message = `the patch of the program ${own.name}: ${defect}`;
  return [...ofNodes, { code: "NR-PLAN-VALUE", path: `programs.${own.name}`, message, hint: HINT }];
}

/** Checks whether the build accepts the plan's node settings, because a release may lack one of them. */
async function settingsRefusal(
  { chain }: Plan,
  build: Build,
  trial: Parameters<typeof defectOf>[1],
): Promise<ValidationError[]> {
  if (!chain?.settings) return [];
  const patch = merge(timersConfig(chain.settings, build.dialect), returnConfig(chain.settings, build.dialect, []));
  const refusal = await refusalOf(build.ask, START, await trial.files(patch));
  if (refusal === null) return [];
  const message = `${labelOf(build)} refuses the settings of chainWith: ${refusal}`;
  return [unsupported("chain.settings", message, "Remove that setting, or use another release.")];
}

/**
 * Asks `logos-blockchain-node` whether it accepts the plan's deployment file. The file's values constrain each other,
 * so they are checked together. Without this check, an invalid file would make every node exit at startup, which looks
 * like a bug of the node.
 */
export async function logosChainValidationErrors(plan: Plan, build: Build): Promise<readonly ValidationError[]> {
  if (plan.nodeFiles !== undefined) return [];
  const { consensus, chain: { deploymentPatch, blend, ...plain } = {} } = plan;
  const { ask } = build;
  // Render the files for the sample network instead of the plan's nodes. Pass a copy of the sample's addresses, because
  // files are cached for each such object and each variant needs its own.
  const filesOf = async (chain: ChainDefinition) =>
    (await build.define({ ...SAMPLE.plan, consensus, chain }, { ...SAMPLE.binding })).filesOf(NAME);
  const files = (patch: Json) =>
    filesOf({ ...plain, ...(blend && { blend: { ...blend, providers: null } }), deploymentPatch: patch });
  // This also fails if a checkout's template lacks a key for one of the options.
  const refusal = await refusalOf(ask, START, await files({}));
  if (refusal !== null) {
    // Accept the plan if its `deploymentPatch` corrects the value that the program refuses.
    if (deploymentPatch && (await refusalOf(ask, START, await files(deploymentPatch))) === null) return [];
    const accepts = async (chain: ChainDefinition) => (await refusalOf(ask, START, await filesOf(chain))) === null;
    const refuses = (path: string, what: string, hint: string) => [
      unsupported(path, `${labelOf(build)} refuses ${what}: ${refusal}`, hint),
    ];
    const values = `k = ${consensus.k} with f = ${consensus.f}`;
    if (!(await accepts({})))
      return refuses("consensus.k", values, "Use a k of 4 or more, and an f from 0.001 to 0.6.");
    if (blend && (await accepts(plain)))
      return refuses("chain.blend", "the files for Blend", "Remove blend from chainWith, or use another release.");
    return refuses("chain", `the options of chainWith for ${values}`, "Change the option that it names, or k and f.");
  }
  const defect =
    deploymentPatch && (await defectOf(deploymentPatch, { program: nameOf(build), ask, args: START, files }));
  if (!defect) return [];
  const hint = "Correct the key or its value. The folder of each node in a run has the whole file, deployment.yaml.";
  return [{ code: "NR-PLAN-VALUE", path: "chain.deploymentPatch", message: `deploymentPatch: ${defect}`, hint }];
}

/**
 * Asks a program whether it accepts the configuration file that the user supplied for each node. The first node's file
 * was already checked when the program was found.
 */
export async function finishedFileValidationErrors(plan: Plan, build: Build): Promise<readonly ValidationError[]> {
  if (plan.nodeFiles === undefined) return [];
  const { nodes } = plan.topology;
  const roles = Object.fromEntries(nodes.map(({ name, role }) => [name, role]));
  const sample = sampleNetwork(roles, { ...plan.consensus, chainStartMs: 0 });
  const chain = await build.define(sample.plan, sample.binding);
  const validationErrors: ValidationError[] = [];
  for (const { name, index } of nodes.slice(1)) {
    const refusal = await refusalOf(build.ask, START, chain.filesOf(name));
    if (refusal === null) continue;
    const message = `${labelOf(build)} rejects the file of node ${index + 1} (${name}) in ${plan.nodeFiles}: ${refusal}`;
    validationErrors.push({ code: "NR-NODE-CONFIG", path: "nodeFiles", message, hint: "Correct the file." });
  }
  return validationErrors;
}

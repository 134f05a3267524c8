import { boundNode } from "../../../model/backend/binding.ts";
import type { Objection } from "../../../model/objection.ts";
import type { Json, Plan } from "../../../model/plan.ts";
import { merge } from "../../merge.ts";
import { sampleNetwork } from "../../real/network.ts";
import { defectOf, patchObjections, SAMPLE_METRICS_URL } from "../../real/patches.ts";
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

/** Asks a program whether it accepts its own patch, and those of the nodes that start with it. */
export async function logosPatchObjections(plan: Plan, build: Build, tracing: Tracing): Promise<readonly Objection[]> {
  const { ask, metricsForm, named, sample } = build;
  const pushed = { ...tracing, ...(metricsForm && { metricsUrl: SAMPLE_METRICS_URL }) };
  const machine = machineConfig(boundNode(SAMPLE.binding, NAME), null, pushed, build);
  const files = (patch: Json) => sample.filesOf(NAME, merge(machine, patch));
  const trial = { program: nameOf(build), ask, args: START, files };
  const nodes = plan.topology.nodes.filter(({ program }) => program === named?.name);
  const ofNodes = [
    ...(await patchObjections(nodes, () => trial, HINT)),
    ...(await settingsRefusal(plan, build, trial)),
  ];
  const own = plan.programs?.find(({ name }) => name === named?.name);
  const defect = own?.configPatch && (await defectOf(own.configPatch, trial));
  if (!defect) return ofNodes;
  const message = `the patch of the program ${own.name}: ${defect}`;
  return [...ofNodes, { code: "NR-PLAN-VALUE", path: `programs.${own.name}`, message, hint: HINT }];
}

/** A release may lack a setting that the plan varies. */
async function settingsRefusal(
  { chain }: Plan,
  build: Build,
  trial: Parameters<typeof defectOf>[1],
): Promise<Objection[]> {
  if (!chain?.settings) return [];
  const patch = merge(timersConfig(chain.settings, build.dialect), returnConfig(chain.settings, build.dialect, []));
  const refusal = await refusalOf(build.ask, START, await trial.files(patch));
  if (refusal === null) return [];
  const message = `${labelOf(build)} refuses the settings of chainWith: ${refusal}`;
  return [unsupported("chain.settings", message, "Remove that setting, or use another release.")];
}

/** Asks `logos-blockchain-node` whether it accepts the plan's Blend providers and its deployment patch. */
export async function logosChainObjections({ chain }: Plan, build: Build): Promise<readonly Objection[]> {
  if (!chain) return [];
  const { deploymentPatch, blend } = chain;
  const { ask } = build;
  const files = async (patch: Json) => {
    // The sample has its own nodes. Its files are cached by its binding, so each patch needs a copy of that.
    const sample = { ...chain, ...(blend && { blend: { ...blend, providers: null } }), deploymentPatch: patch };
    return (await build.define({ ...SAMPLE.plan, chain: sample }, { ...SAMPLE.binding })).filesOf(NAME);
  };
  // This also fails if a checkout's template lacks a key for one of the options.
  const unpatched = await files({});
  const refusal = blend ? await refusalOf(ask, START, unpatched) : null;
  if (refusal !== null) {
    const message = `${labelOf(build)} refuses the files for Blend: ${refusal}`;
    return [unsupported("chain.blend", message, "Remove blend from chainWith, or use another release.")];
  }
  const defect =
    deploymentPatch && (await defectOf(deploymentPatch, { program: nameOf(build), ask, args: START, files }));
  if (!defect) return [];
  const hint = "Correct the key or its value. The folder of each node in a run has the whole file, deployment.yaml.";
  return [{ code: "NR-PLAN-VALUE", path: "chain.deploymentPatch", message: `deploymentPatch: ${defect}`, hint }];
}

/** Asks a release that limits k and f whether it accepts those of the plan. */
export async function consensusRefusals({ consensus }: Plan, build: Build): Promise<readonly Objection[]> {
  if (!("layout" in build.dialect && build.dialect.layout.statesEconomy)) return [];
  const chain = await build.define({ ...SAMPLE.plan, consensus }, { ...SAMPLE.binding });
  const refusal = await refusalOf(build.ask, START, chain.filesOf(NAME));
  if (refusal === null) return [];
  const message = `${labelOf(build)} refuses k = ${consensus.k} with f = ${consensus.f}: ${refusal}`;
  return [unsupported("consensus.k", message, "Use a k of 4 or more, and an f of 0.001 or more.")];
}

/** Asks a program whether it accepts the finished file of each node. The search for it has checked the first. */
export async function finishedFileObjections(plan: Plan, build: Build): Promise<readonly Objection[]> {
  if (plan.nodeFiles === undefined) return [];
  const { nodes } = plan.topology;
  const roles = Object.fromEntries(nodes.map(({ name, role }) => [name, role]));
  const sample = sampleNetwork(roles, { ...plan.consensus, chainStartMs: 0 });
  const chain = await build.define(sample.plan, sample.binding);
  const objections: Objection[] = [];
  for (const { name, index } of nodes.slice(1)) {
    const refusal = await refusalOf(build.ask, START, chain.filesOf(name));
    if (refusal === null) continue;
    const message = `${labelOf(build)} rejects the file of node ${index + 1} (${name}) in ${plan.nodeFiles}: ${refusal}`;
    objections.push({ code: "NR-NODE-CONFIG", path: "nodeFiles", message, hint: "Correct the file." });
  }
  return objections;
}

import { boundNode } from "../../model/binding.ts";
import type { Json, Plan, PlannedNode } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import { merge } from "../merge.ts";
import type { AskProgram } from "../real/ask-program.ts";
import { sampleNetwork } from "../real/network.ts";
import { defectOf, patchObjections, SAMPLE_METRICS_URL } from "../real/patches.ts";
import { refusalOf } from "../real/program.ts";
import { unsupported } from "../real/restrictions.ts";
import type { Tracing } from "../real/tracing.ts";
import { machineConfig } from "./config.ts";
import { filesOf, START } from "./files.ts";
import { type LogosProgram, PROGRAM } from "./program.ts";

const NAME = "validator-0";
const SAMPLE = sampleNetwork({ [NAME]: "validator" }, { slotMs: 1_000, f: 0.2, chainStartMs: 1_800_000_000_000 });
const HINT =
  "Correct the key or its value. A patch changes the node's own file, user.yaml; " +
  "chainWith({ deploymentPatch }) changes the settings that all nodes share.";

/** Asks `logos-blockchain-node` whether it accepts the patches of these nodes. */
export function logosPatchObjections(
  nodes: readonly PlannedNode[],
  { program, ask, tracing }: { readonly program: LogosProgram; readonly ask: AskProgram; readonly tracing: Tracing },
): Promise<readonly Objection[]> {
  const { plan, binding } = SAMPLE;
  const pushed = { ...tracing, ...(program.metricsForm && { metricsUrl: SAMPLE_METRICS_URL }) };
  const machine = machineConfig(boundNode(binding, NAME), null, pushed, program);
  const files = (patch: Json) => filesOf(plan, binding, program.dialect, NAME, merge(machine, patch));
  return patchObjections(nodes, () => ({ program: PROGRAM, ask, args: START, files }), HINT);
}

/** Asks `logos-blockchain-node` whether it accepts the plan's Blend providers and its deployment patch. */
export async function logosChainObjections(
  { chain = {} }: Plan,
  { program, ask }: { readonly program: LogosProgram; readonly ask: AskProgram },
): Promise<readonly Objection[]> {
  const { deploymentPatch, blend } = chain;
  const files = (patch: Json) => {
    // The sample has a single node. Its files are cached by its binding, so each patch needs a copy of that.
    const sample = { ...chain, ...(blend && { blend: { ...blend, providers: null } }), deploymentPatch: patch };
    return filesOf({ ...SAMPLE.plan, chain: sample }, { ...SAMPLE.binding }, program.dialect, NAME);
  };
  const refusal = blend ? await refusalOf(ask, START, files({})) : null;
  if (refusal !== null) {
    const message = `${PROGRAM} ${program.version} refuses the files for Blend: ${refusal}`;
    return [unsupported("chain.blend", message, "Remove blend from chainWith, or use another release.")];
  }
  const defect = deploymentPatch && (await defectOf(deploymentPatch, { program: PROGRAM, ask, args: START, files }));
  if (!defect) return [];
  const hint = "Correct the key or its value. The folder of each node in a run has the whole file, deployment.yaml.";
  return [{ code: "NR-PLAN-VALUE", path: "chain.deploymentPatch", message: `deploymentPatch: ${defect}`, hint }];
}

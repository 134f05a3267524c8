import { basename } from "node:path";
import { boundNode } from "../../model/backend/binding.ts";
import type { Executable } from "../../model/node/node-program.ts";
import type { Json, PlannedNode } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { merge } from "../merge.ts";
import type { AskProgram } from "../real/ask-program.ts";
import { sampleNetwork } from "../real/network.ts";
import { type PatchTrial, patchValidationErrors, SAMPLE_METRICS_URL } from "../real/patches.ts";
import type { Tracing } from "../real/tracing.ts";
import { machineConfig } from "./config.ts";
import { CONFIG_FILE, filesOf } from "./files.ts";
import { NO_PROOF } from "./genesis.ts";
import { networkOf } from "./network.ts";
import { IN_IMAGES } from "./places.ts";

const SAMPLE = sampleNetwork(
  { "validator-0": "validator", "executor-0": "executor" },
  { slotMs: 2_000, f: 0.9, chainStartMs: 1_765_000_000_000 },
);
const HINT = `Correct the key or its value. A run without the patch leaves a whole example in nodes/NAME/${CONFIG_FILE}.`;

interface Programs {
  readonly tracing: Tracing;
  executableOf(node: PlannedNode): Executable;
  askAt(path: string): AskProgram;
}

/** Asks `nomos-node` and `nomos-executor` whether they accept the patches of these nodes. */
export function nomosPatchValidationErrors(
  nodes: readonly PlannedNode[],
  programs: Programs,
): Promise<readonly ValidationError[]> {
  return patchValidationErrors(nodes, (node) => trialOf(node, programs), HINT);
}

function trialOf(node: PlannedNode, { tracing, executableOf, askAt }: Programs): PatchTrial {
  const { plan, binding } = SAMPLE;
  const name = `${node.role}-0`;
  const machine = machineConfig(boundNode(binding, name), null, { ...tracing, metricsUrl: SAMPLE_METRICS_URL });
  const proofs = networkOf(plan, binding).genesis.declarants.map(() => NO_PROOF);
  const files = (patch: Json) =>
    filesOf(plan, binding, { name, kzgFile: IN_IMAGES.kzgFile, proofs, patch: merge(machine, patch) }).filter(
      ({ path }) => path === CONFIG_FILE,
    );
  const { path } = executableOf(node);
  return { program: basename(path), ask: askAt(path), args: [CONFIG_FILE], files };
}

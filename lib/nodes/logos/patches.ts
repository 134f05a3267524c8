import { boundNode } from "../../model/binding.ts";
import type { Json, PlannedNode } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import { merge } from "../merge.ts";
import type { AskProgram } from "../real/ask-program.ts";
import { sampleNetwork } from "../real/network.ts";
import { patchObjections, SAMPLE_METRICS_URL } from "../real/patches.ts";
import type { Tracing } from "../real/tracing.ts";
import { machineConfig } from "./config.ts";
import { filesOf, START } from "./files.ts";
import { type LogosProgram, PROGRAM } from "./program.ts";

const NAME = "validator-0";
const SAMPLE = sampleNetwork({ [NAME]: "validator" }, { slotMs: 1_000, f: 0.2, chainStartMs: 1_800_000_000_000 });
const HINT =
  "Correct the key or its value. A patch changes the node's own file, user.yaml; " +
  "the settings that all nodes share, in deployment.yaml, can't be patched.";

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

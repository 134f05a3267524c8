import { formatDuration } from "../core/duration.ts";
import type { Registry } from "../model/registry.ts";
import type { ValidationError } from "../model/validation-error.ts";
import { knownWorkloads } from "./components.ts";
import type { ResolvedPlan } from "./resolve.ts";
import { metric, shown } from "./shown.ts";
import { RefusedPlan } from "./written.ts";

const MIB = 2 ** 20;

/**
 * The runner keeps every event until it has judged the run and written the report. These are the measured peaks of its
 * heap, in bytes: the largest heap after a full collection that `node --trace-gc --heap-growing-percent=8 cli.ts FILE`
 * prints on Node 24 and Linux x64. The factors for payloads are estimates. A simulation also holds the nodes and their
 * chains.
 */
const BYTES = {
  start: 50 * MIB,
  block: 2_700,
  blockAndNode: 650,
  transaction: 2_000,
  blob: 7_000,
  simulated: { transaction: 1_700, transactionAndNode: 520, messageByte: 2, blob: 17_000, blobByte: 10 },
} as const;

/** The plan mentions the runner's predicted memory use only above this size. Less fits on every machine. */
export const NOTABLE_BYTES = 200 * MIB;
/**
 * The share of the memory limit above which a plan gets a warning. Garbage collection then begins to delay the run, and
 * there is little room for an error in the prediction.
 */
const TIGHT = 0.75;

/** Predicts the peak of the runner's heap in bytes. Doesn't count what custom code keeps or records. */
export function runnerBytes({ plan, forecast }: Pick<ResolvedPlan, "plan" | "forecast">, registry: Registry): number {
  const nodes = plan.topology.nodes.length;
  const isSimulated = "simulate" in (registry.deployers.get(plan.deployer) ?? {});
  const { simulated: sim } = BYTES;
  const traffic = knownWorkloads(plan, registry).map(({ kind, options }) => {
    const { transactions = 0, blobs = 0, size = 0 } = kind.volume?.(options, plan, forecast) ?? {};
    const recorded = transactions * BYTES.transaction + blobs * BYTES.blob;
    if (!isSimulated) return recorded;
    const eachTransaction = sim.transaction + nodes * sim.transactionAndNode + size * sim.messageByte;
    return recorded + transactions * eachTransaction + blobs * (sim.blob + size * sim.blobByte);
  });
  const chain = forecast.expectedBlocks * (BYTES.block + nodes * BYTES.blockAndNode);
  return Math.round(traffic.reduce((sum, bytes) => sum + bytes, BYTES.start + chain));
}

/** The memory that the runner can use. */
export interface MemoryLimit {
  readonly bytes: number;
  /** Names the limit in a message, such as `its heap is limited to`. */
  readonly subject: string;
  /** Advice on how to raise the memory limit. */
  readonly remedy: string;
}

/**
 * Returns the plan, with a warning if its run nearly fills the runner's memory.
 * @param limitOf called only for a plan that needs much memory
 * @throws RefusedPlan if the run can't fit
 */
export function withinMemory(resolved: ResolvedPlan, registry: Registry, limitOf: () => MemoryLimit): ResolvedPlan {
  const needed = runnerBytes(resolved, registry);
  if (needed < NOTABLE_BYTES) return resolved;
  const { bytes, subject, remedy } = limitOf();
  if (needed <= TIGHT * bytes) return resolved;
  const { plan, sources, warnings } = resolved;
  const fittingMs = (plan.durationMs * (TIGHT * bytes - BYTES.start)) / (needed - BYTES.start);
  const minutes = Math.floor(fittingMs / 60_000);
  const shorter = minutes > 0 ? `Run for at most ${formatDuration(minutes * 60_000)}` : "Shorten the run";
  const validationError: ValidationError = {
    code: "NR-PLAN-RUN-LONG",
    path: "durationMs",
    message: `the runner would need about ${bytesText(needed)} of memory, and ${subject} ${bytesText(bytes)}`,
    hint: `${shorter}, send less, or ${remedy}. To try it anyway, set NOMOS_RUN_MEMORY_MIB=${Math.ceil(needed / TIGHT / MIB)}.`,
  };
  const problem = sources.locate(validationError);
  if (needed > bytes) throw new RefusedPlan(`the plan ${shown(plan.name)}`, [problem]);
  return { ...resolved, warnings: [...warnings, problem] };
}

export function bytesText(bytes: number): string {
  return bytes < 1_024 * MIB ? `${Math.round(bytes / MIB)} MiB` : `${metric(bytes / 1_024 / MIB)} GiB`;
}

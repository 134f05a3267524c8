import { parseQuantity } from "../../core/duration.ts";
import { LEAST_CPUS, LEAST_MEMORY_MIB, MOST_MEMORY_MIB, type NodeLimits } from "../../model/plan.ts";
import { isNot, type Read, refusal } from "../../plan/read.ts";
import type { Part } from "./part.ts";

/** An amount of memory: `"512MiB"`, `"1.5GiB"`. */
export type MemorySize = `${number}${"MiB" | "GiB"}`;

/** Limits on the resources of each node. */
export interface Limits {
  /** The memory limit of each node, at least `"6MiB"`. A node that exceeds the limit is killed. */
  readonly memory?: MemorySize;
  /** The CPU limit of each node, at least 0.01, where 0.5 means half a CPU. A node at its limit is slowed down. */
  readonly cpus?: number;
}

const UNIT_MIB = { MiB: 1, GiB: 1_024 } as const;

/** Converts resource limits to the plan's format. Returns undefined if they are invalid. */
export function takeLimits(part: Part, call: string, limits: Limits): NodeLimits | undefined {
  const isObject = part.options(call, limits, ["memory", "cpus"]) === limits;
  return isObject ? part.take(readLimits(call, limits)) : undefined;
}

function readLimits(call: string, limits: Limits): Read<NodeLimits> {
  const { memory, cpus } = limits;
  if (Object.keys(limits).length === 0) {
    const example = '{ memory: "512MiB", cpus: 0.5 }';
    return refusal(
      `${call} needs memory, cpus or both`,
      `Write ${call === "limits" ? `limits(${example})` : example}.`,
    );
  }
  const memoryMiB = memory === undefined ? undefined : memoryOf(memory);
  if (memoryMiB === null) {
    const range = `from "${LEAST_MEMORY_MIB}MiB" to "${MOST_MEMORY_MIB / UNIT_MIB.GiB}GiB"`;
    return isNot(`${call} memory`, memory, `an amount ${range}`, 'Write an amount such as "512MiB" or "1.5GiB".');
  }
  if (cpus !== undefined && !(Number.isFinite(cpus) && cpus >= LEAST_CPUS)) {
    const hint = "Write a number such as 0.5 for half of one CPU's time.";
    return isNot(`${call} cpus`, cpus, `a number of at least ${LEAST_CPUS}`, hint);
  }
  return { value: { ...(memoryMiB !== undefined && { memoryMiB }), ...(cpus !== undefined && { cpus }) } };
}

/** Converts an amount such as `"1.5GiB"` to MiB. Returns null if it is malformed or out of range. */
export function memoryOf(written: unknown): number | null {
  const mib = parseQuantity(written, UNIT_MIB);
  return mib !== undefined && mib >= LEAST_MEMORY_MIB && mib <= MOST_MEMORY_MIB ? mib : null;
}

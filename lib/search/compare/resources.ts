/** Compares what the nodes of two builds use while they handle the same blocks. */

import type { ProcessUsage } from "../../model/backend/cluster.ts";
import type { Disagreement } from "../observed.ts";
import type { OfNode } from "./pairing.ts";

/** The resource usage of one process at the start and at the end of a run. */
export interface Usage extends OfNode {
  readonly before: ProcessUsage;
  readonly after: ProcessUsage;
}

interface Resource {
  readonly name: string;
  readonly unit: string;
  /** Returns NaN if the backend can't measure this resource. */
  of(usage: Usage): number;
  /** The difference that healthy nodes of one build may have, in addition to `FACTOR`. */
  readonly slack: number;
  /**
   * Set if this resource includes buffers that the allocator may or may not free, so it varies with the data handled.
   */
  readonly hasBuffers?: true;
  /** Set if a higher use of this resource means a leak, which eventually crashes a node. */
  readonly fails?: true;
}

const MIB = 2 ** 20;
const FACTOR = 1.25;
/** A node makes about this many copies of a message before it stores it. Its allocator may keep the memory of each. */
const COPIES = 4;

const level =
  (field: keyof ProcessUsage, unit = 1) =>
  ({ after }: Usage) =>
    (after[field] ?? NaN) / unit;
const gain =
  (field: keyof ProcessUsage, unit = 1) =>
  ({ before, after }: Usage) =>
    Math.max(0, (after[field] ?? NaN) - (before[field] ?? NaN)) / unit;

const RESOURCES: readonly Resource[] = [
  { name: "CPU time", unit: " s", of: gain("cpuSeconds"), slack: 0.5 },
  { name: "memory", unit: " MiB", of: level("privateBytes", MIB), slack: 32, hasBuffers: true },
  { name: "open files", unit: "", of: level("openFiles"), slack: 16 },
  { name: "threads", unit: "", of: level("threads"), slack: 8 },
  { name: "growth of memory", unit: " MiB", of: gain("privateBytes", MIB), slack: 8, hasBuffers: true },
  { name: "growth of disk", unit: " MiB", of: gain("diskBytes", MIB), slack: 0.25 },
  { name: "growth of open files", unit: "", of: gain("openFiles"), slack: 16, fails: true },
  { name: "growth of threads", unit: "", of: gain("threads"), slack: 12, fails: true },
];

/**
 * Returns the resources of which every new node has used clearly more than every old node. If an old node leaks more
 * than all other nodes, that is returned too, marked as noise: it shows that a node's position in the network can cause
 * the leak, whatever its build.
 */
export function costlierIn(usages: readonly Usage[]): Disagreement[] {
  return RESOURCES.flatMap(({ name, unit, of, slack, hasBuffers, fails = false }) => {
    const shown = (usage: Usage) => Number(of(usage).toPrecision(3)) + unit;
    const excess = (less: Usage | undefined, more: Usage | undefined): Disagreement[] => {
      if (!less || !more) return [];
      const buffers = hasBuffers ? COPIES * (gain("diskBytes", MIB)(less) || 0) : 0;
      if (of(more) <= FACTOR * of(less) + slack + buffers) return [];
      const nodes = [less.node, more.node] as const;
      return [
        { topic: "figure", subject: name, fails, isNoise: !more.isNew, nodes, values: [shown(less), shown(more)] },
      ];
    };
    const sorted = usages.filter((usage) => !Number.isNaN(of(usage))).sort((a, b) => of(a) - of(b));
    const costliestOld = sorted.findLast(({ isNew }) => !isNew);
    const cheapestNew = sorted.find(({ isNew }) => isNew);
    return [...excess(costliestOld, cheapestNew), ...(fails ? excess(sorted[0], costliestOld) : [])];
  });
}

import { totalmem } from "node:os";
import { readEnvironment } from "../../plan/environment.ts";
import type { MemoryLimit } from "../../plan/runner-memory.ts";
import { insideExecutable } from "../runtime/self.ts";

const MIB = 2 ** 20;
/** The share of the machine's memory that the executable gives its heap. The nodes and the system need the rest. */
const HEAP_SHARE = 0.75;

/** Returns the memory that this process can use for a run. */
export function memoryLimit(env: Readonly<Record<string, string | undefined>>): MemoryLimit {
  const { memoryMiB } = readEnvironment(env).values;
  if (memoryMiB !== undefined) {
    return { bytes: memoryMiB * MIB, subject: "NOMOS_RUN_MEMORY_MIB allows", remedy: "raise that variable" };
  }
  // Load `node:v8` lazily, because it is slow to load and most plans never need the limit.
  const heap = process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit;
  const machine = HEAP_SHARE * Math.min(totalmem(), process.constrainedMemory?.() || Number.POSITIVE_INFINITY);
  if (machine <= heap || insideExecutable()) {
    const bytes = Math.min(machine, heap);
    return { bytes, subject: "this machine can give it", remedy: "use a machine with more memory" };
  }
  const remedy = `use the executable, or set NODE_OPTIONS=--max-old-space-size=${Math.floor(machine / MIB)}`;
  return { bytes: heap, subject: "its heap is limited to", remedy };
}

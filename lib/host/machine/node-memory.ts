import { sum } from "../../core/statistics/sum.ts";
import type { EventData } from "../../model/events/events.ts";
import { readSystemFile } from "./system-file.ts";

/**
 * A node is blamed for exhausting the memory if it used `factor` times as much as any other node, and also at least
 * `bytes` more.
 */
const OUTGROWN = { factor: 4, bytes: 256 * 1024 ** 2 };

/** Records each node's peak memory, because that can't be read from a killed process. */
export class NodeMemory {
  readonly #peaks = new Map<string, number>();

  measure(node: string, pids: readonly number[]): void {
    const kiB = pids.map((pid) =>
      Number(/^VmHWM:\s+(\d+)/m.exec(readSystemFile(`/proc/${pid}/status`) ?? "")?.[1] ?? 0),
    );
    const bytes = 1024 * sum(kiB);
    if (bytes > (this.#peaks.get(node) ?? 0)) this.#peaks.set(node, bytes);
  }

  /** Returns the memory metrics of a node that used far more than each peer. Null otherwise, or if it has no peers. */
  outgrown(node: string): EventData<"node.outgrew"> | null {
    const bytes = this.#peaks.get(node) ?? 0;
    const peerBytes = Math.max(0, ...[...this.#peaks].flatMap(([other, peak]) => (other === node ? [] : peak)));
    const isOutgrown = peerBytes > 0 && bytes >= OUTGROWN.factor * peerBytes && bytes - peerBytes >= OUTGROWN.bytes;
    return isOutgrown ? { node, bytes, peerBytes } : null;
  }
}

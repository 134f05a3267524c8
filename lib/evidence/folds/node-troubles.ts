import type { RunEvent } from "../../model/events.ts";

/** A node may answer badly for this long after a fault has hit it, in ms. */
export const AFTERMATH_MS = 10_000;

interface Trouble {
  /** Undefined if the fault doesn't name its nodes. */
  readonly nodes: readonly string[] | undefined;
  readonly from: number;
  to: number;
}

/**
 * Returns a test of whether the run itself troubled a node in a period: by any fault that names it, or by a start, a
 * stop or a pause. What the node does then says nothing about the request that it got.
 */
export function foldNodeTroubles(events: readonly RunEvent[]): (node: string, from: number, to: number) => boolean {
  const troubles: Trouble[] = [];
  const open = new Map<string, Trouble>();
  const begin = (name: string, nodes: Trouble["nodes"], from: number) => {
    const trouble = { nodes, from, to: Number.POSITIVE_INFINITY };
    troubles.push(trouble);
    open.set(name, trouble);
  };
  const end = (name: string, t: number) => {
    const trouble = open.get(name);
    if (trouble) trouble.to = t + AFTERMATH_MS;
    open.delete(name);
  };
  for (const event of events) {
    const { t } = event;
    if (event.type === "fault.started") begin(event.fault, event.targets, t);
    if (event.type === "fault.healed") end(event.fault, t);
    if (event.type === "node.paused" && event.paused) begin(`pause of ${event.node}`, [event.node], t);
    if (event.type === "node.paused" && !event.paused) end(`pause of ${event.node}`, t);
    // A node refuses requests while it shuts down.
    if (event.type === "node.ended" && ((event.expected && !event.allowed) || event.cause)) {
      troubles.push({ nodes: [event.node], from: t - 3 * AFTERMATH_MS, to: t });
    }
    if (event.type === "node.started" && event.start > 1) {
      troubles.push({ nodes: [event.node], from: t, to: t + AFTERMATH_MS });
    }
  }
  return (node, from, to) =>
    troubles.some((one) => one.from <= to && one.to >= from && (one.nodes?.includes(node) ?? true));
}

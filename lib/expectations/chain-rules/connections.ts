import type { EventOf } from "../../model/events/events.ts";
import { type Facts, type Life, lifeOf } from "./facts.ts";

type Topic = "blocks" | "finals";

/** One connection to a node's stream of new blocks, or of final blocks. */
export interface Connection<Of extends Topic> {
  readonly life: Life;
  readonly opened: EventOf<`${Of}.opened`> | undefined;
  readonly lines: readonly EventOf<`${Of}.streamed`>[];
  readonly closed: EventOf<`${Of}.closed`> | undefined;
}

interface OfNode {
  readonly node: string;
  readonly start: number;
  readonly seq: number;
}

/** Sorts the events of a kind of stream by their connections. */
export function connectionsOf<Opened extends OfNode, Line extends OfNode, Closed extends OfNode>(
  facts: Facts,
  openings: readonly Opened[],
  lines: readonly Line[],
  closings: readonly Closed[],
) {
  type Draft = { life: Life; opened: Opened | undefined; lines: Line[]; closed: Closed | undefined };
  const connections: Draft[] = [];
  const open = new Map<string, Draft>();
  const steps: { readonly event: OfNode; addTo(connection: Draft): unknown }[] = [
    ...openings.map((event) => ({ event, addTo: (connection: Draft) => (connection.opened = event) })),
    ...lines.map((event) => ({ event, addTo: (connection: Draft) => connection.lines.push(event) })),
    ...closings.map((event) => ({ event, addTo: (connection: Draft) => (connection.closed = event) })),
  ];
  for (const { event, addTo } of steps.sort((a, b) => a.event.seq - b.event.seq)) {
    let connection = open.get(event.node);
    if (!connection || connection.closed) {
      const life = lifeOf(facts, event);
      if (!life) continue;
      connection = { life, opened: undefined, lines: [], closed: undefined };
      connections.push(connection);
      open.set(event.node, connection);
    }
    addTo(connection);
  }
  return connections;
}

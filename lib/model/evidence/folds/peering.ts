import type { RunEvent } from "../../events/events.ts";
import type { Plan, PlannedNode } from "../../plan.ts";
import type { Span } from "../span.ts";

/**
 * A period in which some links of the planned topology didn't exist, because the scenario's steps hadn't connected
 * their nodes. `cut` lists these links as `from>to`.
 */
export type Unconnected = Span & { readonly cut: readonly string[] };

/**
 * Returns the periods in which planned links were missing. A node that a step starts has only the links that steps
 * name. Real nodes may discover more peers by themselves, but no check relies on that.
 */
export function foldUnconnected(events: readonly RunEvent[], nodes: readonly PlannedNode[]): readonly Unconnected[] {
  const dialled = events.filter((event) => event.type === "node.dialled");
  const beginsApart = nodes.every(({ joinsLate }) => joinsLate);
  if (!beginsApart && dialled.length === 0) return [];
  const neighbours = new Map(nodes.map((node) => [node.name, node.neighbours]));
  const linksOf = (node: string, peers = neighbours.get(node) ?? []) =>
    peers.flatMap((peer) => [`${node}>${peer}`, `${peer}>${node}`]);
  const cut = new Set(beginsApart ? nodes.flatMap(({ name }) => linksOf(name)) : []);
  const spans: Unconnected[] = [];
  let from = Number.NEGATIVE_INFINITY;
  for (const { t, node, peers, atStart } of dialled) {
    spans.push({ from, to: t, cut: [...cut] });
    from = t;
    if (atStart) for (const link of linksOf(node)) cut.add(link);
    for (const link of linksOf(node, peers)) cut.delete(link);
  }
  return [...spans, { from, to: Number.POSITIVE_INFINITY, cut: [...cut] }].filter((span) => span.cut.length > 0);
}

type Linked = Pick<PlannedNode, "name" | "neighbours">;

/** Splits these nodes into the groups that are connected after these events. Faults don't count. */
export function groupsNow(events: readonly RunEvent[], plan: Plan, nodes: readonly PlannedNode[]) {
  const last = foldUnconnected(events, plan.topology.nodes).at(-1);
  return connectedGroups(nodes, new Set(last?.to === Number.POSITIVE_INFINITY ? last.cut : []));
}

/** Splits a plan's nodes into groups that never had a link between them. Each may have a chain of its own. */
export function groupsEver(events: readonly RunEvent[], plan: Plan) {
  const { nodes, startedBySteps } = plan.topology;
  if (!startedBySteps) return [nodes];
  const never = new Set(nodes.flatMap(({ name, neighbours }) => neighbours.map((peer) => `${name}>${peer}`)));
  for (const { node, peers } of events.filter((event) => event.type === "node.dialled")) {
    for (const link of peers.flatMap((peer) => [`${node}>${peer}`, `${peer}>${node}`])) never.delete(link);
  }
  return connectedGroups(nodes, never);
}

/** Splits these nodes into groups that can reach each other without the links in `cut`, written `from>to`. */
export function connectedGroups<N extends Linked>(
  up: readonly N[],
  cut: ReadonlySet<string> = new Set(),
): readonly (readonly N[])[] {
  const left = new Map(up.map((node) => [node.name, node]));
  const groups: N[][] = [];
  for (const first of up) {
    const group: N[] = [];
    const open = [first.name];
    for (let name = open.pop(); name !== undefined; name = open.pop()) {
      const node = left.get(name);
      if (!node || !left.delete(name)) continue;
      group.push(node);
      open.push(...connectedPeers(node, cut));
    }
    if (group.length > 0) groups.push(group);
  }
  return groups;
}

/** Returns the neighbours of a node whose links work in both directions. */
export function connectedPeers({ name, neighbours }: Linked, cut: ReadonlySet<string>): readonly string[] {
  return neighbours.filter((peer) => !cut.has(`${name}>${peer}`) && !cut.has(`${peer}>${name}`));
}

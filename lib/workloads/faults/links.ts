import type { LinkCondition } from "../../model/conditions.ts";
import type { PlannedNode } from "../../model/plan.ts";
import type { LinkEffect } from "./act.ts";

type Named = Pick<PlannedNode, "name">;

/** Returns the links that an author names, or all links of the targets, in the directions that the fault affects. */
export function linkPairs(
  { links, oneWay }: { readonly links: readonly (readonly [string, string])[] | null; readonly oneWay: boolean },
  targets: readonly string[],
  nodes: readonly Named[],
): readonly (readonly [string, string])[] {
  const pairs = links ?? targets.flatMap((one) => nodes.map(({ name }) => [one, name] as const));
  return oneWay ? pairs : pairs.flatMap(([from, to]) => [[from, to] as const, [to, from] as const]);
}

/** Returns a fault's effect on links, with one entry for each direction. */
export function linkConditions<Options>(
  links: LinkEffect<Options>,
  options: Options,
  targets: readonly string[],
  nodes: readonly Named[],
): readonly LinkCondition[] {
  const effect = { delayMs: 0, jitterMs: 0, loss: 0, ...links.effect(options) };
  const pairs = links.pairs(options, targets, nodes).filter(([from, to]) => from !== to);
  return [...byPair(pairs.map(([from, to]) => ({ from, to, ...effect }))).values()];
}

/** Link conditions, keyed by `from>to`. */
export type Pairs = ReadonlyMap<string, LinkCondition>;

export function byPair(conditions: readonly LinkCondition[]): Pairs {
  return new Map(conditions.map((condition) => [`${condition.from}>${condition.to}`, condition]));
}

/** Combines simultaneous faults: delays add up, losses are independent, and the lowest bandwidth applies. */
export function combined(faults: Iterable<readonly LinkCondition[]>): readonly LinkCondition[] {
  const table = new Map<string, LinkCondition>();
  for (const condition of [...faults].flat()) {
    const key = `${condition.from}>${condition.to}`;
    const before = table.get(key);
    table.set(key, before ? both(before, condition) : condition);
  }
  return [...table.values()];
}

function both(a: LinkCondition, b: LinkCondition): LinkCondition {
  const bandwidthKbit = Math.min(a.bandwidthKbit ?? Infinity, b.bandwidthKbit ?? Infinity);
  return {
    ...b,
    delayMs: a.delayMs + b.delayMs,
    jitterMs: a.jitterMs + b.jitterMs,
    loss: 1 - (1 - a.loss) * (1 - b.loss),
    ...(bandwidthKbit !== Infinity && { bandwidthKbit }),
  };
}

import { smallest } from "../../../core/statistics/extremes.ts";
import type { HeaderId } from "../../chain/types.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Span } from "../span.ts";
import { type ChainEvidence, foldChain } from "./chain.ts";
import { type Divergence, findDivergence, foldFinality } from "./finality.ts";

/** Returns the period from the first of the conflicting blocks until two of them were final. */
export function conflictSpan(events: readonly RunEvent[], blocks: ChainEvidence["blocks"], found: Divergence): Span {
  const from = smallest(found.blocks.map(({ id }) => blocks.get(id)?.t ?? Number.POSITIVE_INFINITY));
  const ancestors = new Map<HeaderId, HeaderId | undefined>();
  const ancestorOf = (lib: HeaderId) => {
    let block = blocks.get(lib);
    while (block && block.height > found.height && !ancestors.has(block.block)) block = blocks.get(block.parent);
    const ancestor = block?.height === found.height ? block.block : block && ancestors.get(block.block);
    ancestors.set(lib, ancestor);
    return ancestor;
  };
  const final = new Set<HeaderId>();
  for (const event of events) {
    const ancestor = event.type === "chain.view" ? ancestorOf(event.lib) : undefined;
    if (ancestor !== undefined && final.add(ancestor).size > 1) return { from, to: event.t };
  }
  return { from, to: events.at(-1)?.t ?? from };
}

/** Returns the period in which the nodes' final chains diverged; null if they never did. */
export function foldFinalConflict(events: readonly RunEvent[]): Span | null {
  const found = findDivergence(foldFinality(events).chains);
  return found && conflictSpan(events, foldChain(events, Number.POSITIVE_INFINITY).blocks, found);
}

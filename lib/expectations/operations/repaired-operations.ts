/** Warns of what the workload `operations` worked around, because each workaround could hide a bug. */

import type { RunEvent } from "../../model/events/events.ts";
import type { Timeline } from "../../model/evidence/folds/timeline.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { Finding } from "../../model/verdict.ts";

/** A healthy node fails an operation now and then, but not this many of one kind without a success. */
const FAIR_ATTEMPTS = 3;

/** Finds the transactions that a wallet had to give to another node, although no fault explains that. */
export function handOvers(events: readonly RunEvent[], timeline: Timeline): Finding[] {
  const offers = Map.groupBy(
    events.filter((event) => event.type === "operation.offered"),
    ({ tx }) => tx,
  );
  return [...offers].flatMap(([tx, [first, ...others]]) => {
    const later = others.find(({ handedOver }) => handedOver);
    if (!first || !later || timeline.explains("lost-message", { from: first.t, to: later.t })) return [];
    const text = `${first.node} didn't get transaction ${tx} into the chain, so ${later.node} got it ${atTime(later.t)}`;
    return { kind: "handed-over", text, node: first.node, atMs: first.t, fields: { tx } };
  });
}

/** Finds the kinds of operation that a node never carried out, although no fault explains that. */
export function neverDone(events: readonly RunEvent[], timeline: Timeline): Finding[] {
  const begun = new Map(events.flatMap((event) => (event.type === "operation.started" ? [[event.n, event.t]] : [])));
  const ended = events
    .filter((event) => event.type === "action.ended")
    .filter(({ action, outcome, isCut }) => "kind" in action && outcome !== "not-started" && !isCut)
    // A node has no reward at first, so `untestedClaims` judges claims.
    .filter(({ n }) => !events.some((event) => event.type === "operation.claimed" && event.n === n));
  return [...Map.groupBy(ended, ({ action }) => `${action["node"]} ${action["kind"]}`).values()].flatMap((attempts) => {
    const [node, operation] = [String(attempts[0]?.action["node"]), String(attempts[0]?.action["kind"])];
    const calm = attempts.filter(({ n, t }) => !timeline.explains("stale-state", { from: begun.get(n) ?? t, to: t }));
    const last = calm.at(-1);
    if (!last || calm.length < FAIR_ATTEMPTS || attempts.some(({ outcome }) => outcome === "done")) return [];
    const text = `none of ${attempts.length} operations of the kind ${operation} succeeded at ${node}; the last ended because ${last.why}`;
    return { kind: "never-done", text, node, atMs: last.t, fields: { operation } };
  });
}

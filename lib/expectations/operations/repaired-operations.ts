/** Reports what the workload `operations` worked around, because each workaround could hide a bug. */

import type { RunEvent } from "../../model/events/events.ts";
import { foldChain } from "../../model/evidence/folds/chain.ts";
import type { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Violation } from "../../model/verdict.ts";
import { lateIn } from "../judging/lateness.ts";
import { missedBlocksFinder } from "../judging/resends.ts";

/**
 * A node is reported after this many failed operations of one kind without any success. Healthy nodes fail one now and
 * then.
 */
const FAIR_ATTEMPTS = 3;

/** A transaction must be included within this many blocks that have room for it. */
const FAIR_BLOCKS = 3;

/** Finds the valid transactions that a wallet had to send again, although no fault or rule of the protocol explains it. */
export function unexplainedResends(evidence: Evidence, window: Window): Violation[] {
  const { events } = evidence;
  const offers = Map.groupBy(
    events.filter((event) => event.type === "operation.offered"),
    ({ tx }) => tx,
  );
  if (![...offers.values()].some(({ length }) => length > 1)) return [];
  const missedBlocks = missedBlocksFinder(evidence, window);
  const { canonical } = foldChain(events, window.closedSeq);
  const includedAt = new Map(canonical.flatMap(({ txs, t }) => txs.map((tx) => [tx, t] as const)));
  return events
    .filter((event) => event.type === "operation.made")
    .flatMap(({ tx, role, after, twinOf, what, n }): Violation[] => {
      const [first, ...others] = offers.get(tx) ?? [];
      const last = others.find(({ handedOver }) => handedOver) ?? others.at(-1);
      // Skip the valid counterpart of an invalid transaction: it can have the same id, which gossip drops as already
      // seen.
      if (role !== "valid" || twinOf || first?.answer !== "accepted" || !last) return [];
      // Skip a transaction whose input was too recent: a neighbour that lacks the input may refuse it, and gossip
      // offers it only once.
      if (after === undefined || (includedAt.get(after) ?? Infinity) > first.t - window.slotMs) return [];
      const wait = { tx, from: first.t, to: last.t };
      const { length } = missedBlocks(wait);
      if (length < FAIR_BLOCKS) return [];
      const then = last.handedOver ? `${last.node} got it` : "it was sent again";
      const text = `${first.node} accepted transaction ${tx} (${what}), but ${counted(length, "block")} with room left it out without a fault, so ${then} ${atTime(last.t)}`;
      const kind = last.handedOver ? "handed-over" : "unexplained-resend";
      return [{ kind, text, node: first.node, ...lateIn(wait), fields: { tx, action: n } }];
    });
}

/**
 * Finds the transactions that a wallet had to resend to another node, although there was no fault. A rule of the
 * protocol may explain that.
 */
export function handOvers(events: readonly RunEvent[], timeline: Timeline): Violation[] {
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
export function neverDone(events: readonly RunEvent[], timeline: Timeline): Violation[] {
  const begun = new Map(events.flatMap((event) => (event.type === "operation.started" ? [[event.n, event.t]] : [])));
  const ended = events
    .filter((event) => event.type === "action.ended")
    .filter(({ action, outcome, isCut }) => "kind" in action && outcome !== "not-started" && !isCut)
    // Leave reward claims to `untestedClaims`, because a node rightly refuses them until it has earned a reward.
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

/** The reasons for which a node can lack a transaction of a block that it gets. */
import type { RunEvent } from "../../model/events/events.ts";
import { branchOf, foldChain } from "../../model/evidence/folds/chain.ts";
import { viewAt } from "../../model/evidence/folds/leading.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Evidence } from "../../model/expectation.ts";

/** A rival block has the slot of one of this many newest blocks. */
const NEWEST_BLOCKS = 10;

/**
 * Returns a test of whether a node's newest blocks had a transaction at a time. A healthy node also lacks a transaction
 * that is slower than its block, but it gets that block only with the next one, a slot later.
 */
export function ownTransactions(events: readonly RunEvent[], slotMs: number) {
  const { blocks } = foldChain(events, events.length);
  const views = Map.groupBy(
    events.filter((event) => event.type === "chain.view"),
    ({ node }) => node,
  );
  return (node: string, txPrefix: string, t: number): boolean => {
    // The run sees a new tip a little later than the node does.
    const view = viewAt(views.get(node) ?? [], t + slotMs / 2);
    const newest = view ? branchOf(blocks, view.tip).slice(-NEWEST_BLOCKS) : [];
    return newest.some(({ txs }) => txs.some((tx) => tx.startsWith(txPrefix)));
  };
}

/** Returns a test of whether a node was down or cut off when another one first took a transaction. Gossip sends it only then. */
export function missedTransactions(evidence: Pick<Evidence, "events" | "plan">) {
  const timeline = new Timeline(evidence);
  const accepted = evidence.events.flatMap((event) =>
    event.type === "tx.accepted" || (event.type === "operation.offered" && event.answer === "accepted") ? event : [],
  );
  return (node: string, txPrefix: string): boolean => {
    const first = accepted.find(({ tx }) => tx.startsWith(txPrefix));
    if (!first || first.node === node) return false;
    const cuts = timeline
      .of("links")
      .filter(({ conditions }) =>
        conditions.some(({ from, to, loss }) => loss === 1 && (from === node || to === node)),
      );
    return [...cuts, ...timeline.plannedAbsencesOf(node).filter(({ cause }) => cause !== "clock")].some(
      ({ from, to }) => from <= first.t && first.t <= to,
    );
  };
}

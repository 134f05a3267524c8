/** The reasons for which a node can lack a transaction of a block that it gets. */
import type { RunEvent } from "../../model/events/events.ts";
import { branchOf, foldChain } from "../../model/evidence/folds/chain.ts";
import { viewAt } from "../../model/evidence/folds/leading.ts";
import { connectedGroups } from "../../model/evidence/folds/peering.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Span } from "../../model/evidence/span.ts";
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
    const isThen = ({ from, to }: Span) => from <= first.t && first.t <= to;
    if (timeline.plannedAbsencesOf(node).some((one) => one.cause !== "clock" && isThen(one))) return true;
    const { conditions = [] } = timeline.of("links").find(isThen) ?? {};
    const cut = new Set(conditions.flatMap(({ from, to, loss }) => (loss === 1 ? `${from}>${to}` : [])));
    const groups = connectedGroups(evidence.plan.topology.nodes, cut).map((group) => group.map(({ name }) => name));
    return cut.size > 0 && !groups.some((names) => names.includes(node) && names.includes(first.node));
  };
}

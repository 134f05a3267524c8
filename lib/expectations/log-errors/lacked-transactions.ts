/** The reasons for which a node can lack a transaction of a block that it gets. */
import type { RunEvent } from "../../model/events/events.ts";
import { branchOf, foldChain } from "../../model/evidence/folds/chain.ts";
import { viewAt } from "../../model/evidence/folds/leading.ts";
import { connectedGroups } from "../../model/evidence/folds/peering.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";

/**
 * How many of a node's newest blocks are searched for a transaction. A competing block is from the same slot as one of
 * them.
 */
const NEWEST_BLOCKS = 10;

/**
 * Returns a predicate for whether a node's newest blocks contained a transaction at a given time. A healthy node can
 * also lack a transaction that arrives after its block, but the node then gets that block only a slot later.
 */
export function ownTransactions(events: readonly RunEvent[], slotMs: number) {
  const { blocks } = foldChain(events, events.length);
  const views = Map.groupBy(
    events.filter((event) => event.type === "chain.view"),
    ({ node }) => node,
  );
  return (node: string, txPrefix: string, t: number): boolean => {
    // Look half a slot ahead, because the run sees a new tip a little later than the node does.
    const view = viewAt(views.get(node) ?? [], t + slotMs / 2);
    const newest = view ? branchOf(blocks, view.tip).slice(-NEWEST_BLOCKS) : [];
    return newest.some(({ txs }) => txs.some((tx) => tx.startsWith(txPrefix)));
  };
}

/**
 * Returns a predicate for whether a node was down or cut off when another node first accepted a transaction. Gossip
 * sends a transaction only at that time.
 */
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

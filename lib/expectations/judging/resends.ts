/** Workloads send a missing transaction again. That must not hide the bug that kept it out of the chain. */

import { largest } from "../../core/statistics/extremes.ts";
import { foldChain, type SeenEvent } from "../../model/evidence/folds/chain.ts";
import { foldProposals } from "../../model/evidence/folds/leaders.ts";
import { foldUnconnected } from "../../model/evidence/folds/peering.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import { Forgetting } from "../../model/evidence/folds/traces.ts";
import { slotStart, type Window } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { type Span, touch } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";
import { isWorkloadThat, nodeKindHas } from "../../model/traits.ts";

/** A block below both of these sizes had room for more. */
export const ROOMY = { txs: 100, bytes: 50_000 };
/** A block may lack a transaction that reached its leader less than this long before, in ms. */
export const TAKEN_WITHIN_MS = 1_000;

/** The time from a transaction's acceptance until it was sent again. */
interface Wait extends Span {
  readonly tx: string;
}

/**
 * Returns a function that lists the canonical blocks which had room for a waiting transaction. It lists none if a fault
 * or a rule of the protocol explains the wait.
 */
export function missedBlocksFinder(evidence: Evidence, window: Window): (wait: Wait) => readonly SeenEvent[] {
  const { events, plan } = evidence;
  // Report nothing if the run didn't start the nodes, because it knows neither their settings nor their other clients.
  if (!events.some((event) => event.type === "node.started" && event.by === "run")) return () => [];
  const chain = foldChain(events, window.closedSeq);
  const timeline = new Timeline(evidence);
  const unconnected = foldUnconnected(events, plan.topology.nodes);
  const isEmbedded = nodeKindHas(plan.nodeKind, "isEmbedded");
  const graceMs = (isEmbedded ? GRACES.embeddedGossip : GRACES.realGossip).ms;
  // Ignore waits after a real node's restart: its peers may not get its gossip for minutes, and other rules report
  // that.
  const restarts = isEmbedded ? [] : timeline.of("stopped").filter(({ from }) => from > -Infinity);
  const forgetting = new Forgetting(events, chain, { evictsWhenLeading: !isEmbedded, reportsIncluded: isEmbedded });
  const leaders = new Set(foldProposals(events).keys());
  const hasRoom = roomFinder(evidence, chain.canonical);
  const heights = new Map(chain.canonical.flatMap(({ txs, height }) => txs.map((tx) => [tx, height] as const)));
  const abandoned = [...chain.blocks.values()].filter(({ block }) => !chain.isCanonical(block));

  const isFault = ({ from, to }: Span) => {
    const span = { from: Math.max(window.openedAt, from - graceMs), to };
    return (
      timeline.explains("lost-message", span) ||
      unconnected.some((one) => touch(one, span)) ||
      restarts.some((one) => one.from <= to)
    );
  };
  const wasAbandoned = ({ tx, to }: Wait) =>
    abandoned.some(({ slot, txs }) => slotStart(window, slot) <= to && txs.includes(tx));
  // A leader evicts transactions that don't apply to its block, and gossip never brings them back.
  const mayBeEvicted = ({ from, to }: Span) =>
    (!isEmbedded && leaders.size === 0) || [...leaders].some((node) => forgetting.mayHaveEvicted(node, from, to));
  // The transaction may spend a note that so far existed only in an abandoned block, so that leaders couldn't include
  // it.
  const mayLackInput = ({ from }: Span, { height }: SeenEvent) =>
    abandoned.some(
      (lost) =>
        lost.t <= from &&
        lost.height > height - 2 * plan.consensus.k &&
        lost.txs.some((tx) => (heights.get(tx) ?? Infinity) >= height),
    );

  return (wait) => {
    if (wasAbandoned(wait) || isFault(wait) || mayBeEvicted(wait)) return [];
    const passed = chain.canonical.filter(({ t }) => wait.from <= t && t <= wait.to);
    // Ignore the wait if a block was large meanwhile, because gossip queues and drops transactions under such a load.
    if (passed.some(({ txs }) => txs.length >= ROOMY.txs)) return [];
    return passed.filter(
      (block) =>
        slotStart(window, block.slot) >= wait.from + TAKEN_WITHIN_MS &&
        block.height < (heights.get(wait.tx) ?? Infinity) &&
        hasRoom(block) &&
        !mayLackInput(wait, block),
    );
  };
}

function roomFinder({ events, plan }: Evidence, canonical: readonly SeenEvent[]): (block: SeenEvent) => boolean {
  const bytes = new Map(events.flatMap((event) => (event.type === "block.used" ? [[event.block, event.bytes]] : [])));
  const areAllSmall = plan.workloads.every(
    (one) => isWorkloadThat("pays")(one) || isWorkloadThat("injectsFaults")(one),
  );
  // Assume that the block with the most transactions was full, because the nodes' limit may be lower than usual.
  const mostTxs = largest(canonical.map(({ txs }) => txs.length));
  return ({ block, txs }) =>
    txs.length === 0 || (txs.length < mostTxs && (areAllSmall || (bytes.get(block) ?? Infinity) < ROOMY.bytes));
}

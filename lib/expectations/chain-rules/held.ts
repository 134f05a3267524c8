/**
 * Checks that a leader includes the transactions that it has accepted. Wallets resend a lost transaction, which would
 * hide from other checks that a leader dropped it the first time.
 */
import type { SeenEvent } from "../../model/evidence/folds/chain.ts";
import { foldProposals } from "../../model/evidence/folds/leaders.ts";
import { slotStart } from "../../model/evidence/folds/window.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import { hadRoom } from "./abandoned.ts";
import { ancestorAt, breach, type Facts, short } from "./facts.ts";

/** The time in a node's log can differ from the run's by this much, in ms. */
const SLACK_MS = 100;
/** A node sets its clock by a time server, so a late answer can make the node begin a slot this early, in ms. */
const EARLY_MS = 500;
/** A leader may still be making its block this long after the run has seen a competing block, in ms. */
const TIE_MS = 3_000;

/**
 * A node that has accepted a valid transaction includes it in its next block, if its chain has the transaction's
 * inputs.
 */
export function* leadersTakeWhatTheyHold(facts: Facts): Iterable<Violation> {
  const { all, blocks, protocol, slots, timeline } = facts;
  if (!protocol.isPlanned) return;
  const proposals = foldProposals(facts.events);
  const offers = Map.groupBy(all("operation.offered"), ({ tx }) => tx);
  const places = Map.groupBy(
    [...blocks.values()].flatMap((block) => block.txs.map((tx) => ({ tx, block }))),
    ({ tx }) => tx,
  );
  const blocksWith = (tx: string) => places.get(tx)?.map(({ block }) => block) ?? [];
  for (const { tx, after, role, twinOf, what, n, t: madeAt } of all("operation.made")) {
    const [offer] = offers.get(tx) ?? [];
    // Skip the valid counterpart of an invalid transaction. Both can have the same id, and the node has already removed
    // that id from its mempool once.
    if (role !== "valid" || twinOf || after === undefined || offer?.answer !== "accepted") continue;
    const { node } = offer;
    const next = proposals.get(node)?.find(({ at }) => at >= madeAt - SLACK_MS);
    const made = next && blocks.get(next.block);
    if (!next || !made || !hadRoom(facts, made)) continue;
    const atMs = next.at;
    // Without a log of its proposals, the node may have put the transaction into an earlier block that lost a tie and
    // that the run never saw.
    const mayHaveRival = ({ slot, t }: SeenEvent) => slot < made.slot && t >= madeAt - TIE_MS;
    if (!next.isLogged && [...blocks.values()].some(mayHaveRival)) continue;
    // A leader reads its mempool after its slot has begun, and before it logs its block.
    if (Math.min(slotStart(slots, made.slot), atMs) < offer.t + EARLY_MS) continue;
    if (timeline.explains("stale-state", { from: madeAt, to: atMs }, node)) continue;
    // Another leader's block, on any branch, removes the transaction from the mempool.
    if (blocksWith(tx).some(({ block, slot }) => block !== made.block && slot <= made.slot)) continue;
    if (!blocksWith(after).some(({ block, height }) => ancestorAt(facts, made.block, height) === block)) continue;
    facts.tally();
    if (made.txs.includes(tx)) continue;
    const did = `accepted the valid transaction ${tx} (${what}) ${atTime(offer.t)}, but left it out of its next block ${short(made.block)}`;
    const found = breach("held-transaction-left-out", { node, t: atMs }, did, { block: made.block, tx, action: n });
    // Let an overloaded machine excuse this violation, because a node's clock can then be off by more than is allowed
    // for.
    yield { ...found, lateSinceMs: offer.t };
  }
}

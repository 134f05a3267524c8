/** Gathers the evidence that no other part of a run records. */

import { CodedError } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { TxHash, TxStatus } from "../../model/chain/types.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { slotAt, slotStart, slotsOf } from "../../model/evidence/folds/window.ts";
import type { CallOptions } from "../../model/node/node-client.ts";
import type { Plan } from "../../model/plan.ts";
import type { RunContext } from "../../model/run-context.ts";

const SLOTS_PER_COUNT = 4;
/** A short timeout is enough, because a running simulated node answers within 2 ms. */
const TIMEOUT_MS = 20;
/** The longest time that a simulated message takes, in ms. */
const HOP_MS = 25;
/** A slot with more new transactions than this isn't checked, because mempools may then be full. */
const MOST_FRESH = 200;

/** Returns the time in which a transaction crosses a new connection and then the whole network, in ms. */
export function spreadMs({ topology }: Plan): number {
  return HOP_MS * (topology.nodes.length + 2);
}

/**
 * At the end of each slot, asks the nodes about the valid transactions that were first accepted in that slot. No block
 * can contain these yet, so each must be in every mempool that it can reach. Runs until the signal aborts.
 */
export async function recordUneven(ctx: RunContext): Promise<void> {
  const { chainStart, clock, events, plan, recorded = [], signal } = ctx;
  const slots = { chainStart, slotMs: plan.consensus.slotMs };
  const isFresh = freshness();
  for (let read = 0, slot = slotAt(slots, clock.now()); !signal.aborted; slot++) {
    await pause(clock, Math.max(0, slotStart(slots, slot + 1) - TIMEOUT_MS - clock.now()), signal);
    const accepted = recorded.slice(read).filter(isFresh);
    read = recorded.length;
    // Skip the start of the slot, because an answer recorded then may belong to a request from the previous slot.
    const from = slotStart(slots, slot) + TIMEOUT_MS;
    const due = accepted.filter(({ t }) => from <= t && t + spreadMs(plan) <= clock.now());
    if (due.length === 0 || accepted.length > MOST_FRESH) continue;
    const txs = due.map(({ tx }) => tx);
    const answers = new Map<string, readonly TxStatus[]>();
    await askAll(
      ctx,
      async ({ client, planned }, call) => void answers.set(planned.name, await client.txStatus(txs, call)),
    );
    for (const [i, { tx, t: acceptedAt }] of due.entries()) {
      const saying = (type: TxStatus["type"]) =>
        [...answers].flatMap(([node, own]) => (own[i]?.type === type ? node : []));
      const [pending, unknown] = [saying("pending"), saying("unknown")];
      if (pending.length > 0 && unknown.length > 0) events.emit("tx.uneven", { tx, acceptedAt, pending, unknown });
    }
  }
}

/** Returns a stateful predicate for the events in which a node accepts a valid transaction on its first offer. */
function freshness() {
  const stale = new Set<TxHash>();
  return (event: RunEvent): event is EventOf<"tx.accepted" | "operation.offered"> => {
    if (event.type === "tx.invalid" || event.type === "tx.refused") stale.add(event.tx);
    if (event.type === "operation.made" && event.role !== "valid") stale.add(event.tx);
    if ((event.type !== "tx.accepted" && event.type !== "operation.offered") || stale.has(event.tx)) return false;
    stale.add(event.tx);
    return event.type === "tx.accepted" ? !event.duplicate : event.answer === "accepted";
  };
}

/** Asks the nodes every few slots how many peers they have, until the signal aborts. */
export async function recordPeers(ctx: RunContext): Promise<void> {
  const { clock, events, plan, signal } = ctx;
  while (!signal.aborted) {
    await askAll(ctx, async ({ client, planned }, call) => {
      events.emit("peers.counted", { node: planned.name, peers: (await client.networkInfo(call)).peers });
    });
    await pause(clock, SLOTS_PER_COUNT * plan.consensus.slotMs, signal);
  }
}

export function recordEmptySlots({ chainStart, clock, events, nodeKind, plan, recorded = [] }: RunContext): void {
  const winnersOf = nodeKind.chain?.winners?.(plan);
  const opened = recorded.find((event) => event.type === "window.opened");
  if (!winnersOf || !opened) return;
  const filled = new Set(recorded.flatMap((event) => (event.type === "block.seen" ? event.slot : [])));
  // The block of the last slot may not have been seen yet.
  const toSlot = slotAt({ chainStart, slotMs: plan.consensus.slotMs }, clock.now()) - 1;
  const empty = slotsOf({ fromSlot: opened.slot, toSlot }).filter((slot) => !filled.has(slot));
  events.emit("slots.empty", { slots: empty.map((slot) => ({ slot, winners: winnersOf(slot) })) });
}

/** Asks the nodes at the head of the chain whether they still hold transactions that conflict with a final one. */
export async function recordBeatenRivals(ctx: RunContext): Promise<void> {
  const { events, feed, plan, recorded = [] } = ctx;
  const rivals = recorded.filter((event) => event.type === "operation.made").filter(({ role }) => role === "rival");
  const won = new Set(rivals.filter(({ tx }) => (feed.txDepth(tx) ?? 0) > plan.consensus.k + 1).map(({ n }) => n));
  const beaten = rivals.filter(({ n, tx }) => won.has(n) && feed.txDepth(tx) === undefined).map(({ tx }) => tx);
  if (beaten.length === 0) return;
  const atHead = feed.views().flatMap(({ node, tip }) => (tip === feed.head().id ? node : []));
  await askAll(ctx, async ({ client, planned: { name: node } }, call) => {
    const statuses = atHead.includes(node) ? await client.txStatus(beaten, call) : [];
    const tx = beaten.find((_, i) => statuses[i]?.type === "pending");
    if (tx !== undefined) events.emit("rival.kept", { node, tx });
  });
}

async function askAll({ cluster, signal }: RunContext, ask: (node: RunningNode, call: CallOptions) => Promise<void>) {
  const asked = cluster.running().map((node) =>
    ask(node, { signal, timeoutMs: TIMEOUT_MS }).catch((thrown: unknown) => {
      // Ignore a node that doesn't answer, because other checks report it.
      if (!(thrown instanceof CodedError) && !signal.aborted) throw thrown;
    }),
  );
  await Promise.all(asked);
}

import { binomialAtLeast } from "../../core/statistics/binomial.ts";
import { smallest } from "../../core/statistics/extremes.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldStakeAlive } from "../../model/evidence/folds/reach.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import { type Traced, tracedFromMs } from "../../model/evidence/folds/traces.ts";
import { slotAt } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { Excuses } from "../../model/evidence/judgement/excuses.ts";
import { touch } from "../../model/evidence/span.ts";
import { atTime, counted, seconds } from "../../model/evidence/text.ts";
import { lateIn } from "../judging/lateness.ts";
import type { Loss, Tracing } from "./transaction-tracing.ts";

/** Gossip isn't judged while more transactions than this are waiting, because an overloaded network may queue them. */
const MOST_WAITING = 200;
/**
 * Short gossip delays are reported only if they occur in far more than this share of the slots, and in at least
 * `LEAST_SLOTS`.
 */
const USUAL_SHARE = 0.05;
/**
 * Replaces `USUAL_SHARE` if leaders evict transactions that don't apply to their blocks, because that looks like a
 * delay.
 */
const USUAL_SHARE_WITH_EVICTION = 0.1;
const LEAST_SLOTS = 5;
export const SPREAD_FALSE_ALARM = 1e-9;

/** A transaction that didn't cross a working link. */
interface Stuck {
  readonly tx: string;
  /**
   * The node at fault. It either didn't forward the transaction, or didn't receive it from any of several neighbours.
   */
  readonly node: string;
  readonly isDeaf: boolean;
  /** The other end of the link. */
  readonly peer: string;
  /** False if the receiving node has made a block since, so that it may have had the transaction and removed it. */
  readonly isCertain: boolean;
  /** True if the holder has other neighbours, but none of them could relay the transaction at that time. */
  readonly lacksRelay: boolean;
  readonly acceptedAt: number;
  /** The period in which it was stuck. */
  readonly from: number;
  readonly to: number;
}

/** Finds the nodes that keep transactions to themselves, or take none from their neighbours. */
export function unspread(tracing: Tracing): Loss[] {
  const { evidence, window, rules, accepted } = tracing;
  const restartBefore = restartFinder(evidence.events);
  const all = tracing.traced.flatMap(stuckFinder(tracing, (node, t) => restartBefore(node, t) !== undefined));
  const excuses = new Excuses(evidence.events);
  const lifeOf = ({ node, to }: Pick<Stuck, "node" | "to">) => restartBefore(node, to);
  return [...Map.groupBy(all, (one) => `${one.node} ${one.isDeaf} ${lifeOf(one)?.t}`).values()].flatMap((cases) => {
    const long = cases.filter(({ from, to, isCertain }) => isCertain && to - from >= rules.spreadMs);
    const dated = (long.length > 0 ? long : cases).map((one) => ({ ...one, ...lateIn(one) }));
    const worst = excuses.decisive(dated, long.length > 0 ? 0 : cases.length / 2);
    if (!worst) return [];
    const { tx, node, isDeaf, peer, from, to } = worst;
    const restart = lifeOf(worst);
    const own = accepted
      .flatMap(({ acceptances }) => acceptances)
      .filter((one) => (isDeaf || one.node === node) && restartBefore(node, one.t)?.t === restart?.t);
    // Count slots instead of transactions, because the transactions of one slot are delayed together.
    const slots = new Set(cases.map(({ acceptedAt }) => slotAt(window, acceptedAt))).size;
    const allSlots = Math.max(slots, new Set(own.map(({ t }) => slotAt(window, t))).size);
    const share = rules.evictsWhenLeading ? USUAL_SHARE_WITH_EVICTION : USUAL_SHARE;
    const isFrequent = slots >= LEAST_SLOTS && binomialAtLeast(allSlots, share, slots) <= SPREAD_FALSE_ALARM;
    if (long.length === 0 && !isFrequent) return [];
    const txs = [...new Set(cases.map((one) => one.tx))];
    const mute = restart ? "mute-after-restart" : "transactions-not-passed-on";
    const kind = isDeaf ? "transactions-not-received" : mute;
    const what = counted(txs.length, "transaction");
    const when = `${atTime(from)}, and ${seconds(to - from)} later`;
    const text = isDeaf
      ? `${node} didn't take ${what} from its neighbours: ${peer} had ${tx} ${when} it didn't know it`
      : `${node} didn't pass on ${what}${restart ? ` after its restart ${atTime(restart.t)}` : ""}: it had ${tx} ${when} its neighbour ${peer} didn't know it`;
    const firstAt = smallest(cases.map(({ acceptedAt }) => acceptedAt));
    const before = own.filter(({ t }) => t > (restart?.t ?? 0) + GRACES.connect.ms && t < firstAt);
    const slotsBefore = new Set(before.map(({ t }) => slotAt(window, t))).size;
    const lacksRelay = cases.every((one) => one.lacksRelay);
    const fields = { transactions: txs.length, ...(restart && { downMs: restart.downMs, slotsBefore, lacksRelay }) };
    return [{ finding: { kind, text, node, ...lateIn(worst), fields }, txs }];
  });
}

/** Returns a function that finds a node's last restart before a time, and how long the node had been down. */
export function restartFinder(events: readonly RunEvent[]) {
  const ends = events.filter((event) => event.type === "node.ended");
  const restarts = events
    .filter((event) => event.type === "node.started")
    .filter(({ start }) => start > 1)
    .map(({ node, t }) => {
      const end = ends.findLast((one) => one.node === node && one.t <= t);
      return { node, t, downMs: end ? Math.round(t - end.t) : null };
    });
  return (node: string, t: number) => restarts.findLast((one) => one.node === node && one.t <= t);
}

/** Returns a function that finds the working links which a transaction hasn't crossed. */
function stuckFinder(
  { evidence: { events, plan }, window, rules, forgetting, accepted }: Tracing,
  wasRestarted: (node: string, t: number) => boolean,
): (traced: Traced) => Stuck[] {
  const { wasLinked } = foldStakeAlive({ events, plan }, window);
  const neighbours = new Map(plan.topology.nodes.map((node) => [node.name, node.neighbours]));
  const pauses = new Timeline({ events, plan }).of("paused");
  const refusals = Map.groupBy(
    accepted.flatMap((life) => life.refusals),
    ({ node }) => node,
  );
  return ({ tx, acceptances: [first], traces, blocks }) => {
    if (!first || first.duplicate) return [];
    const calmFrom = Math.max(window.openedAt, first.t - rules.reconnectMs);
    const couldSend = (node: string, to: number) =>
      wasLinked(node, { from: first.t, to }, GRACES.connect.ms, window.openedAt) &&
      !pauses.some((one) => one.node === node && touch(one, { from: calmFrom, to }));
    // Excuse a node that was refusing clients, for example with a full mempool, because it refuses its neighbours too.
    const couldTake = (node: string, to: number) =>
      wasLinked(node, { from: first.t, to }, rules.reconnectMs, window.openedAt) &&
      !refusals.get(node)?.some(({ t }) => Math.abs(t - to) <= rules.reconnectMs);
    const heldSince = new Map([[first.node, first.t]]);
    return traces.flatMap(({ t, askedAt, waiting, pending, unknown }): Stuck[] => {
      for (const node of pending) if (!heldSince.has(node)) heldSince.set(node, t);
      // Stop once the transaction is in a block: nodes then remove it from their mempools, and no longer pass it on.
      const isInBlock = blocks.some((block) => block.slot <= slotAt(window, t));
      if (isInBlock || waiting > MOST_WAITING) return [];
      const from = (node: string) => heldSince.get(node) ?? askedAt;
      const holders = pending.filter(
        (node) => askedAt - from(node) >= tracedFromMs(window.slotMs) && couldSend(node, t),
      );
      return unknown.flatMap((peer): Stuck[] => {
        const near = holders.filter((node) => neighbours.get(peer)?.includes(node));
        const [holder] = near;
        if (holder === undefined || heldSince.has(peer) || !couldTake(peer, t)) return [];
        const node = near.find((one) => !wasRestarted(one, first.t)) ?? holder;
        const relays = neighbours.get(node)?.filter((one) => one !== peer) ?? [];
        const lacksRelay = relays.length > 0 && !relays.some((one) => couldTake(one, t));
        const isCertain = !forgetting.mayHaveEvicted(peer, first.t, t);
        const base = { tx, acceptedAt: first.t, to: askedAt, isCertain, lacksRelay };
        const trusted = pending.filter((one) => neighbours.get(peer)?.includes(one) && !wasRestarted(one, first.t));
        if (trusted.length > 1 && trusted.includes(node))
          return [{ ...base, node: peer, isDeaf: true, peer: node, from: from(node) }];
        return [{ ...base, node, isDeaf: false, peer, from: from(node) }];
      });
    });
  };
}

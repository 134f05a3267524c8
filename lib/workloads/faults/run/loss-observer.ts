import { sum } from "../../../core/statistics/sum.ts";
import type { Look } from "../../../core/wait.ts";
import { isLinked } from "../../../model/backend/cluster.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { byPair, type Pairs } from "../links.ts";
import { type LinkFaults, type LinkObserver, linksInUse } from "./links.ts";
import { bothWays, peersOf, probeAll, type Trip } from "./probes.ts";
import { CALL_TIMEOUT_MS, doneIf, everyLook, orNotYet } from "./processes.ts";

/** Enough probes to tell a loss of a few percent from none. */
const LARGE_SAMPLE = 400;
/**
 * The maximum number of probes per link and round. It is limited because each probe needs its own request to the
 * sending node.
 */
const MOST_PER_LINK = 32;

/**
 * Verifies packet loss from the counters of the kernel or of relays if they are available, and otherwise by sending probes. With total
 * loss, no probe may return. With partial loss, the observed rate must be closer to the rate expected with this fault
 * than without it. A link that is cut in both directions can't carry probes, so peer counts are checked instead.
 */
export function createLossObserver(linkFaults: LinkFaults, oneWay: boolean): LinkObserver {
  let others: Pairs = new Map();
  const tally = { sent: 0, lost: 0, expected: 0, withoutIt: 0 };
  let perLink = 1;
  return {
    /** Records the packet loss that other faults already cause, as a baseline. */
    async before() {
      others = byPair(linkFaults.inForce());
    },

    async look(ctx, conditions) {
      if (ctx.cluster.filtered) return lookAtFilters(ctx, conditions);
      const total = conditions.every(({ loss }) => loss === 1);
      if (!oneWay && total) return lookForCut(ctx, conditions);
      const round = await probeAll(ctx, conditions, linkFaults, perLink);
      if ("failed" in round) return { done: false, seen: round.failed };
      const lost = round.trips.filter(({ ms }) => ms === null).length;
      tally.sent += round.trips.length;
      tally.lost += lost;
      // Send more probes per round once a probe was lost. A round with a lost probe lasts until its timeout, so a short
      // fault has time for only a few rounds, which must together give a large sample.
      if (!total && lost > 0)
        perLink = Math.min(MOST_PER_LINK, Math.ceil((perLink * LARGE_SAMPLE) / round.trips.length));
      const all = byPair(round.inForce);
      for (const trip of round.trips) {
        tally.expected += chanceOfLoss(trip, all);
        tally.withoutIt += chanceOfLoss(trip, others);
      }
      const seen = `${tally.lost} of ${tally.sent} probes were lost`;
      const done = total
        ? round.trips.length > 0 && lost === round.trips.length
        : tally.lost > 0 && tally.lost >= (tally.expected + tally.withoutIt) / 2;
      return doneIf(done, seen);
    },
  };
}

/** Returns the probability that a probe is lost in either direction. */
function chanceOfLoss(trip: Trip, pairs: Pairs): number {
  return 1 - bothWays(trip, pairs).reduce((survives, { loss }) => survives * (1 - loss), 1);
}

/**
 * Verifies cut or lossy links from packet counters. Each running receiver must have lost a packet on such a link, at
 * either end. Nodes whose peers are all down are ignored. A cut link may have no connection and so no packets, for
 * example after a restart. The receiver's peer count then verifies the cut instead.
 */
async function lookAtFilters(ctx: RunContext, conditions: readonly LinkCondition[]): Promise<Look<string>> {
  const { cluster } = ctx;
  const lossy = linksInUse(cluster, conditions).filter(({ loss }) => loss > 0);
  if (lossy.length === 0) return { done: false, seen: "no affected link has a running node at both ends" };
  const names = [...new Set(lossy.flatMap(({ from, to }) => [from, to]))];
  const counts = new Map(await Promise.all(names.map(async (name) => [name, await cluster.filtered?.(name)] as const)));
  const droppedAt = (node: string, way: "in" | "out", peer: string) =>
    counts.get(node)?.find((count) => count.peer === peer && count.way === way && !count.line)?.dropped ?? 0;
  const dropped = new Map<string, number>();
  for (const { from, to } of lossy) {
    const now = droppedAt(to, "in", from) + droppedAt(from, "out", to);
    dropped.set(to, (dropped.get(to) ?? 0) + now);
  }
  const without = [...dropped].filter(([, packets]) => packets === 0).map(([node]) => node);
  const total = sum(dropped.values());
  const seen = `${total} packets dropped by ${cluster.isRelayed ? "relays" : "the kernel"} over ${lossy.length} links`;
  if (without.length === 0) return { done: true, value: seen };
  if (lossy.every(({ loss }) => loss === 1)) {
    const incoming = lossy.filter(({ to }) => without.includes(to));
    const reversed = incoming.map((link) => ({ ...link, from: link.to, to: link.from }));
    const cut = await lookForCut(ctx, reversed);
    if (cut.done) return { done: true, value: `${seen}; ${cut.value}` };
  }
  return { done: false, seen: `${seen}, but none so far on the links to ${without.join(", ")}` };
}

/**
 * Checks that no node has more peers than running neighbours on its own side of the cut. At least one cut link must
 * have two running ends, because a stopped peer would be missing anyway.
 */
async function lookForCut(ctx: RunContext, conditions: readonly LinkCondition[]): Promise<Look<string>> {
  const cut = peersOf(conditions);
  const running = new Map(ctx.cluster.running().map((node) => [node.planned.name, node]));
  const cutOff = [...running.values()].flatMap((node) => {
    const present = node.planned.neighbours.filter(
      (peer) => running.has(peer) && isLinked(ctx.cluster, node.planned.name, peer),
    );
    const reachable = present.filter((peer) => !cut.get(node.planned.name)?.has(peer)).length;
    return reachable < present.length ? [{ node, reachable }] : [];
  });
  if (cutOff.length === 0) return { done: false, seen: "no cut link has a running node at both ends" };
  return everyLook(cutOff, ({ node, reachable }) =>
    orNotYet(ctx.signal, async () => {
      const { peers } = await node.client.networkInfo({ timeoutMs: CALL_TIMEOUT_MS, signal: ctx.signal });
      const { name, neighbours } = node.planned;
      const seen = `${name} has ${peers} of ${neighbours.length} peers`;
      return doneIf(peers <= reachable, seen);
    }),
  );
}

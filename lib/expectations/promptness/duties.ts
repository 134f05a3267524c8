/** What a node must do promptly while no fault disturbs the network. */

import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import { viewAt } from "../../model/evidence/folds/leading.ts";
import { slotStart, type Window } from "../../model/evidence/folds/window.ts";
import { atTime, counted, seconds } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import type { Violation } from "../../model/verdict.ts";
import { breach, foldLives, isOnlineAt, short, type View } from "../chain-rules/facts.ts";
import type { Calm } from "./calms.ts";
import { spreadMs } from "./record.ts";

export interface Scene extends Evidence {
  readonly window: Window;
  readonly calms: readonly Calm[];
}

/** The result of one case in which a node had to act: a violation, or null if the node did act. */
type Kept = Violation | null;

/**
 * The time that a neighbour gets to fetch blocks. It is enough for a thousand, because a simulated message takes 25 ms.
 */
const FETCH_MS = 1_000;
/** The run sees a new tip within this time, in ms: a minimum, and a time per node for large networks. */
const SEEN_MS = { least: 400, perNode: 4 };

/** When a node gets a new tip or a new neighbour, its neighbours must soon have a chain that is at least as good. */
export function* blocksPassedOn({ plan, events, window, calms }: Scene): Iterable<Kept> {
  // Skip this rule if there are blobs, because a node doesn't forward a block until it has sampled that block's blobs.
  if (plan.workloads.some(isWorkloadThat("sendsBlobs"))) return;
  const withinMs = FETCH_MS + Math.max(SEEN_MS.least, SEEN_MS.perNode * plan.topology.nodes.length);
  const views = Map.groupBy(
    events.filter((event) => event.type === "chain.view"),
    ({ node }) => node,
  );
  const isBetter = (a: View, b: View) =>
    a.height > b.height || (a.height === b.height && plan.consensus.tieBreak === "smaller-id" && a.tip < b.tip);
  for (const { from, to, peers, soundSince } of calms) {
    for (const [node, neighbours] of peers) {
      const own = views.get(node) ?? [];
      // Skip the node's first reports of its tip in this period. They may show a chain that a wipe has since removed.
      const first = viewAt(own, from + SEEN_MS.least);
      for (const view of own.filter((one) => one === first || one.t > from + SEEN_MS.least)) {
        const since = Math.max(from, view.t);
        if (since + withinMs >= to) break;
        if (slotStart(window, view.slot) < soundSince) continue;
        for (const peer of neighbours) {
          const theirs = viewAt(views.get(peer) ?? [], since + withinMs);
          const did = `had block ${short(view.tip)} at height ${view.height} as its tip ${atTime(since)}`;
          yield theirs && isBetter(view, theirs)
            ? breach(
                view.t > from + SEEN_MS.least ? "block-not-passed-on" : "chain-not-fetched",
                { node, t: since },
                `${did}, and ${seconds(withinMs)} later its neighbour ${peer} still had the worse tip ${short(theirs.tip)} at height ${theirs.height}`,
                { peer, block: view.tip },
              )
            : null;
        }
      }
    }
  }
}

/** A node sends a transaction to its neighbours when it gets it, and to a new neighbour when that one connects. */
export function* transactionsPassedOn({ plan, events, calms }: Scene): Iterable<Violation> {
  const burst = events.find((event) => event.type === "operation.started" && event.kind === "byte-burst");
  for (const { tx, acceptedAt, pending, unknown, t } of events.filter((event) => event.type === "tx.uneven")) {
    const calm = calms.find(({ from, to }) => from + spreadMs(plan) <= t && t < to);
    if (!calm || acceptedAt < calm.soundSince) continue;
    const kind = acceptedAt < calm.from ? "transaction-not-sent-again" : "transaction-not-passed-on";
    // After a burst, don't check that transactions are resent. A lagging neighbour can't apply them yet, and may refuse
    // them if its mempool is half full.
    if (kind === "transaction-not-sent-again" && burst && burst.t < t) continue;
    for (const node of pending) {
      const peer = calm.peers.get(node)?.find((one) => unknown.includes(one));
      if (peer === undefined) continue;
      const did = `had transaction ${tx} ${atTime(t)}, but its neighbour ${peer} didn't know it, ${seconds(t - acceptedAt)} after it was accepted`;
      yield breach(kind, { node, t }, did, { peer, tx });
    }
  }
}

/** An online node must make a block if it wins a slot. Only empty slots are checked: a losing block may go unseen. */
export function* turnsTaken({ events, window, calms }: Scene): Iterable<Kept> {
  const lives = foldLives(events);
  for (const { slot, winners } of events.flatMap((event) => (event.type === "slots.empty" ? event.slots : []))) {
    const t = slotStart(window, slot);
    const calm = calms.find(({ from, to }) => from + FETCH_MS <= t && t + Math.max(window.slotMs, FETCH_MS) <= to);
    if (!calm) continue;
    const isOnline = (name: string) =>
      lives.some((life) => life.node === name && (life.online?.t ?? t) < t && t < (life.ended?.t ?? Infinity));
    const node = winners.find((name) => calm.peers.has(name) && isOnline(name));
    const did = `won slot ${slot} ${atTime(t)} and was online, but made no block`;
    yield node === undefined ? null : breach("turn-missed", { node, t }, did, { slot });
  }
}

/** A node that reports that it is bootstrapping must not have made a block since its start. */
export function* bootstrapsWithoutLeading({ events, window }: Scene): Iterable<Violation> {
  const made = foldLeaders(events);
  const shifted = new Set(events.flatMap((event) => (event.type === "node.clock" ? event.node : [])));
  const lives = foldLives(events).filter(({ node }) => !shifted.has(node));
  for (const life of lives) {
    const { node, start, views } = life;
    const ended = events.find((one) => one.type === "node.ended" && one.node === node && one.start === start - 1);
    const view = views.find(
      (one) =>
        !isOnlineAt(life, one) &&
        slotStart(window, one.slot) > (ended?.t ?? window.openedAt) &&
        made.get(one.tip)?.leaders.includes(node),
    );
    if (!view) continue;
    const did = `made block ${short(view.tip)} in slot ${view.slot}, but still said that it was bootstrapping ${atTime(view.t)}`;
    yield breach("led-while-bootstrapping", view, did, { slot: view.slot });
  }
}

/** A node notices that a neighbour has come or gone. */
export function* peersCounted({ events, calms }: Scene): Iterable<Violation> {
  // Allow extra peers on the nodes that the test peer connected to, because its connections come and go.
  const joined = new Set(events.flatMap((event) => (event.type === "peer.joined" ? [event.node, event.source] : [])));
  for (const said of events.filter((event) => event.type === "peers.counted")) {
    const { node, peers, t } = said;
    // Ignore counts near a change of the network, because a starting node connects to its peers before the run notices
    // it.
    const due = calms.find(({ from, to }) => from + FETCH_MS <= t && t + FETCH_MS <= to)?.peers.get(node)?.length;
    if (due === undefined || due === peers || (peers > due && joined.has(node))) continue;
    const did = `counted ${counted(peers, "peer")} ${atTime(t)}, but it could reach ${counted(due, "neighbour")}`;
    yield breach("peers-miscounted", said, did, { peers, due });
  }
}

/** A mempool drops a transaction once a final one has spent its note. */
export function* rivalsDropped({ events }: Scene): Iterable<Violation> {
  for (const kept of events.filter((event) => event.type === "rival.kept")) {
    const did = `still had transaction ${kept.tx} in its mempool at the end, although its rival was final`;
    yield breach("rival-not-dropped", kept, did, { tx: kept.tx });
  }
}

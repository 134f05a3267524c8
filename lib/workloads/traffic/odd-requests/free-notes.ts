import type { RunEvent } from "../../../model/events/events.ts";
import type { RouteSample } from "../../../model/odd-requests.ts";
import { REQUEST_WALLET, routeName } from "./options.ts";

/** A node's wallet may learn of a final block this many blocks later than its chain. */
const LAG_BLOCKS = 5;

/**
 * Counts the notes of the workload's wallet that the answered requests can't have spent, or reserved on this node. A
 * payment returns its change as a new note, unless the request has changed the key for that.
 * @param reservedBlocks the number of final blocks after which a reservation ends. If that is unknown, so are the other
 * rules of the node's wallet, and every payment counts for good.
 */
export function freeNotes(
  events: readonly RunEvent[],
  routes: readonly RouteSample[],
  node: string,
  reservedBlocks: number | undefined,
): number {
  const spending = new Map(routes.filter(({ spendsNote }) => spendsNote).map((route) => [routeName(route), route]));
  const views = events.filter((event) => event.type === "chain.view").filter((view) => view.node === node);
  const expiredAt = (views.at(-1)?.libHeight ?? 0) - (reservedBlocks ?? 0) - LAG_BLOCKS;
  const old = views.findLast(({ libHeight }) => libHeight !== null && libHeight <= expiredAt);
  const expiredBefore = old?.askedAt ?? old?.t ?? 0;
  // A wallet that catches up after a fault can miss final blocks, and then keeps its reservations for longer.
  const calmSince = events.findLast(({ type }) => type === "fault.started" || type === "fault.ended")?.t ?? 0;
  const taken = events
    .filter((event) => event.type === "request.answered")
    .filter(({ route, status }) => spending.has(route) && (status === null || status < 400 || status >= 500))
    .filter(
      (asked) =>
        reservedBlocks === undefined ||
        asked.field === spending.get(asked.route)?.changeField ||
        (asked.node === node && (asked.t >= expiredBefore || asked.sentAt < calmSince)),
    );
  return REQUEST_WALLET.notes.length - taken.length;
}

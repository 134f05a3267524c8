/**
 * Reports the runner's two workarounds for real nodes: redialling peers and retrying wallets. Otherwise they could hide
 * bugs.
 */

import { findWindow } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import { breach, type Facts, moves } from "./facts.ts";

/** The run sees a node's new tip within this time, in ms. */
const SEEN_MS = 3_000;

/** Checks that two neighbours stay connected unless a fault separates them. */
export function* peersStayConnected(facts: Facts): Iterable<Violation> {
  const search = findWindow(facts.events);
  if (!("window" in search)) return;
  for (const dial of facts.all("peer.redialled")) {
    const { peer, t } = dial;
    const before = { from: t - GRACES.deadConnection.ms, to: t };
    if (t < search.window.openedAt || facts.timeline.explains("lost-message", before)) continue;
    const did = `and ${peer} lost their connection without a fault, and the runner dialled again ${atTime(t)}`;
    yield breach("connection-lost", dial, did, { peer });
  }
}

/** Checks that a wallet reports a balance on the first request. */
export function* walletsAnswerAtOnce(facts: Facts): Iterable<Violation> {
  for (const late of facts.all("wallet.behind")) {
    const own = facts.lives.filter(({ node }) => node === late.node).flatMap((life) => [...moves(life)]);
    const asTipMoved = own.some(
      ([before, after]) => before.tip !== after.tip && before.t - SEEN_MS <= late.t && late.t <= after.t + SEEN_MS,
    );
    const did = `couldn't tell a balance ${atTime(late.t)}, probably because its wallet didn't know its tip`;
    yield breach("wallet-behind", late, did, { asTipMoved });
  }
}

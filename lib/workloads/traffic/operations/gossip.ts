import { errorText, must } from "../../../core/errors.ts";
import type { BuiltTx } from "../../../model/operations.ts";
import type { PeerLink } from "../../../model/peer.ts";
import { TAKES_MS, within } from "../../peer/bridge.ts";
import { isUntested, joinPeer } from "../../peer/session.ts";
import { Abandoned, type ActionRun } from "./action-run.ts";

/** Gossip has no answer, so a transaction that isn't pending after this time counts as refused. */
const REFUSED_MS = 1_000;

/** Sends a transaction to the action's node through the test peer. */
export type Gossip = (tx: BuiltTx) => Promise<"accepted" | "refused">;

/**
 * Runs `work` with the test peer, once a valid payment has reached the node's mempool by gossip. A lost message looks
 * like a refused one, so refusals are recorded only after a second payment has reached the mempool.
 */
export async function withGossip(action: ActionRun, work: (gossip: Gossip) => Promise<void>): Promise<void> {
  let link: PeerLink | undefined;
  try {
    const open = await joinPeer(action.ctx, action.node.planned.name);
    link = open;
    action.ctx.events.emit("peer.joined", { node: action.node.planned.name });
    await prove(action, open);
    const refused: BuiltTx[] = [];
    await work(async (tx) => {
      if (await send(action, open, tx, REFUSED_MS)) return recorded(action, tx, true);
      refused.push(tx);
      return "refused";
    });
    if (refused.length === 0 || action.wallet.isSpoilt) return;
    await prove(action, open);
    for (const tx of refused) recorded(action, tx, false);
  } catch (thrown) {
    if (!isUntested(thrown) || action.ctx.signal.aborted) throw thrown;
    throw new Abandoned(errorText(thrown), "not-started");
  } finally {
    // The teardown may have ended the peer's process already.
    await link?.close().catch(() => undefined);
  }
}

async function prove(action: ActionRun, link: PeerLink): Promise<void> {
  const tx = await action.build(await action.paid({}));
  let isTaken = false;
  try {
    isTaken = await send(action, link, tx, TAKES_MS);
  } finally {
    // The wallet resends a tracked transaction by HTTP, which would prove nothing about gossip.
    action.track("a payment by gossip", tx, tx.noteOf(0, 0));
  }
  if (!isTaken)
    throw new Abandoned(`${action.node.planned.name} didn't take a valid transaction by gossip`, "not-started");
  recorded(action, tx, true);
}

async function send({ ctx, node }: ActionRun, link: PeerLink, tx: BuiltTx, ms: number): Promise<boolean> {
  const { feed, nodeKind, plan, signal } = ctx;
  await link.publish("transactions", must(nodeKind.peer?.(plan).transaction(tx), "a transaction's form for gossip"));
  await link.flush();
  return await within(ctx, ms, async () => {
    const [status] = await node.client.txStatus([tx.id], { signal });
    return (status !== undefined && status.type !== "unknown") || feed.txDepth(tx.id) !== undefined;
  });
}

function recorded({ ctx, node }: ActionRun, { id }: BuiltTx, isTaken: boolean) {
  const answer = isTaken ? "accepted" : "refused";
  ctx.events.emit("operation.offered", { tx: id, node: node.planned.name, answer, by: "gossip" });
  return answer;
}

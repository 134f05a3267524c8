import type { TxHash } from "../../../model/chain/types.ts";
import { Abandoned, type ActionRun } from "./action-run.ts";
import type { KindOfOperation } from "./kind.ts";

/** Sends a transaction that no block can take. It stays in a node's mempool until that node makes a block. */
async function sendUnpayable(action: ActionRun): Promise<TxHash> {
  const { node, wallet } = action;
  const tx = await action.build(await action.paid({ inputs: [{ id: action.unknownId(), value: 1, pk: wallet.key }] }));
  action.record(tx.id, { role: "wrong", what: "the flaw unknown-input", flaw: "unknown-input" });
  wallet.outbox.addWrong(tx.id);
  const answer = await action.offer({ tx, node: node.planned.name, takers: new Set() }, node);
  if (answer !== "accepted") throw new Abandoned("the node didn't take the transaction");
  return tx.id;
}

/**
 * Tests whether a node's mempool survives a restart. The operation uses an invalid transaction, because a valid one
 * would be in a block before the node is back.
 */
export const held: KindOfOperation = {
  needs: "any-order",
  sizes: {},
  isSlow: true,
  words: () => "keep a transaction in the node's mempool until the node restarts, and ask for it then",
  async run(action) {
    const { clock, events, nodeKind, plan, signal } = action.ctx;
    if (!nodeKind.chain?.namedWallets?.(plan).keepsMempool)
      throw new Abandoned("these nodes don't store their mempools", "not-started");
    const { start } = action.node;
    const isPending = async (tx: TxHash) =>
      (await action.node.client.txStatus([tx], { signal }))[0]?.type === "pending";
    let sent: { readonly tx: TxHash; readonly height: number; seenAt?: number } | undefined;
    let looked: string | undefined;
    await action.until(async (view) => {
      if (view.start !== start) {
        if (sent?.seenAt === undefined) throw new Abandoned("the node restarted before it had kept a transaction");
        const isKept = await isPending(sent.tx);
        const kept = { tx: sent.tx, isKept, forMs: clock.now() - sent.seenAt };
        events.emit("operation.held", { n: action.n, node: view.node, ...kept });
        return true;
      }
      if (view.tip === looked) return false;
      looked = view.tip;
      if (!sent || !(await isPending(sent.tx))) sent = { tx: await sendUnpayable(action), height: view.height };
      // Count the transaction as held only once it has survived a block in the mempool, because some builds may drop
      // invalid transactions with each block.
      else if (view.height > sent.height) sent.seenAt = clock.now();
      return false;
    });
  },
};

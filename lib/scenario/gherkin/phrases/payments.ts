import { must } from "../../../core/errors.ts";
import { total } from "../../../workloads/steps/wallets/funding.ts";
import type { KnownTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import type { Recipient } from "../../../workloads/steps/wallets/wallet.ts";
import { moneyText } from "../money.ts";
import { acting, onLogos, type Phrase, planning } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import type { Holder, Stage } from "../stage.ts";
import { transferFunds } from "./funding.ts";

/** One more than the maximum number of outputs in a transaction. A step that asks for this many is rejected. */
const TOO_MANY = 256;
/** A transfer of private notes has eight outputs, two of which are the change of the sender and of a fee payer. */
export const PRIVATE_OUTPUTS = 6;
/** The time limit, in seconds, for including the transactions that empty a wallet. */
const DRAIN_SECONDS = 600;

export const PAYMENT_PHRASES: readonly Phrase[] = [
  acting(
    "I send {int} transactions of {amount} LGO/LOGOS each from wallet {wallet} to wallet {recipient}",
    async (stage, count, amount, from, to) => {
      for (let i = 0; i < count; i++) await send(stage, from, stage.recipient(to), 1, amount);
    },
  ),
  acting(
    "I send one transaction with {int} outputs of {amount} LGO/LOGOS each from wallet {wallet} to wallet {recipient}",
    (stage, count, amount, from, to) => send(stage, from, stage.recipient(to), count, amount),
  ),
  acting(
    "I do a coin split for {wallet} of {int} UTXOs valued at {amount} LGO/LOGOS tokens each",
    (stage, holder, count, amount) => sendInParts(stage, holder, holder.wallet, count, amount),
  ),
  planning(
    "I perform {int} coin split transactions for each user wallet with {int} outputs of {amount} LGO/LOGOS each",
    (cast, splits, count, amount) => {
      const names = cast.userWallets(2);
      return async (stage) => {
        for (const holder of names.map((name) => stage.holder(name))) {
          for (let i = 0; i < splits; i++) await sendInParts(stage, holder, holder.wallet, count, amount);
        }
      };
    },
  ),

  planning("I drain wallet {wallet} into {recipient}", (_, from, to) => {
    if (from === to) throw wrongSentence(`${from} can't be drained into itself`, "Name another wallet.");
    return (stage) => drain(stage, stage.holder(from), stage.recipient(to));
  }),

  ...onLogos(
    planning("I drain all node {node} wallets into {recipient}", (cast, node, to) => {
      cast.drainsNodes = true;
      // Don't drain the stake wallet: the node needs its stake to lead, and a provider's stake is locked.
      const names = [`${node}_WALLET_FUNDING`, `${node}_WALLET_BLEND_ZK`].filter((name) => name !== to);
      return async (stage) => {
        for (const name of names) await drain(stage, stage.holder(name), stage.recipient(to));
      };
    }),
    acting(
      "wallet {wallet} sends {int} notes of {amount} LGO/LOGOS to node {node} funding wallet as {alias}",
      async (stage, from, count, amount, node, alias) => {
        stage.transactions.set(alias, await sendInParts(stage, from, node.wallet, count, amount));
      },
    ),
  ),
];

/**
 * Pays `count` outputs in one transaction. If the payer is a node's own wallet, each output gets its own transaction.
 */
export async function send(
  stage: Stage,
  from: Holder,
  to: Recipient,
  count: number,
  amount: number,
): Promise<KnownTransaction> {
  const before = from.sent.length;
  if (from.isOwn && count > 0) {
    for (let i = 0; i < count; i++) from.sent.push(await transferFunds(stage, from.home, [from.wallet], to, amount));
  } else {
    const outputs = Array.from({ length: Math.min(count, TOO_MANY) }, () => ({ to, amount }));
    from.sent.push(await from.wallet.pay(outputs, await stage.terms(from)));
  }
  return from.sent[before] as KnownTransaction;
}

/** Pays `count` outputs in as many transactions as the feature's nodes need. Returns the last one. */
export async function sendInParts(
  stage: Stage,
  from: Holder,
  to: Recipient,
  count: number,
  amount: number,
): Promise<KnownTransaction> {
  let left = count;
  for (; stage.cast.inLogos && left > PRIVATE_OUTPUTS; left -= PRIVATE_OUTPUTS) {
    await send(stage, from, to, PRIVATE_OUTPUTS, amount);
  }
  return await send(stage, from, to, left, amount);
}

/** Sends a wallet's free notes to `to`, and waits for inclusion. Skips notes that can't cover their fee. */
async function drain(stage: Stage, holder: Holder, to: Recipient): Promise<void> {
  const { ctx, expect, record } = stage.steps;
  const { wallet } = holder;
  const via = holder.isOwn ? holder.home : await stage.bestNode(holder);
  const notes = await wallet.notes({ on: via, promised: false });
  const rules = must(ctx.nodeKind.chain?.namedWallets?.(ctx.plan), "the rules of wallets");
  const ledger = rules.at(
    must(
      ctx.cluster.running().find(({ planned }) => planned.name === via.name),
      via.name,
    ).client,
  );
  // Only a node itself can spend the private notes of its rewards, and its wallet always keeps some change.
  const isByNode = holder.isOwn && stage.cast.inLogos;
  const outputs = Array.from({ length: isByNode ? PRIVATE_OUTPUTS : 1 }, () => ({ pk: wallet.key, value: 1 }));
  const sweeps: KnownTransaction[] = [];
  for (const spend of Map.groupBy(notes.toReversed(), (_, index) => Math.floor(index / rules.maxInputs)).values()) {
    const inputs = spend.map((note) => ({ ...note, pk: wallet.key }));
    const fee = rules.hasFees ? (await ledger.prices(ctx.signal))({ inputs, outputs }).least : 0;
    if (fee >= total(spend)) continue;
    sweeps.push(
      await (isByNode
        ? transferFunds(stage, via, [wallet], to, total(spend) - fee)
        : wallet.sweep(to, { via, spend, fee })),
    );
  }
  if (sweeps.length === 0) return record(`the rest of ${holder.name}`, moneyText(stage.cast, total(notes)));
  holder.sent.push(...sweeps);
  await expect(sweeps).toBeIncluded({ on: via, ...within(DRAIN_SECONDS) });
}

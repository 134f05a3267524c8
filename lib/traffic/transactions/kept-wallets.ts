import type { NotePublicKey } from "../../chain/types.ts";
import { must } from "../../core/errors.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Objection } from "../../model/workload.ts";
import { figure } from "../../plan/shown.ts";
import { SENDERS_PER_TX, type TxSender } from "../senders.ts";
import { enough, floored } from "./checks.ts";
import { loadStages, peakRate, ratePerBlock } from "./load.ts";
import { groupedShares, type TransactionsOptions } from "./options.ts";

/** Amount of each transfer, in units of the nodes' money. It exceeds a fee, so that the recipient can spend it. */
const AMOUNT = 10_000n;

/**
 * Returns a function that gives the amount for each attempt of a start. The attempts differ, because nodes of December
 * 2025 never take a transaction again that was in an abandoned block.
 */
export function amounts(): (start: number) => bigint {
  const next = new Map<number, bigint>();
  return (start) => {
    const amount = next.get(start) ?? AMOUNT;
    next.set(start, amount + 1n);
    return amount;
  };
}

/** Returns wallets that the nodes keep, as senders of transfers. */
export function walletSenders(
  keys: readonly NotePublicKey[],
  options: TransactionsOptions,
  ctx: Pick<RunContext, "random">,
): readonly TxSender[] {
  const random = ctx.random("recipients");
  const shares = groupedShares(options);
  const amountOf = amounts();
  return keys.map((from, index) => ({
    async send(node, { n }, signal) {
      const paysOther = random.float() * 100 < (shares[index] ?? options.othersPercent);
      const to = paysOther ? random.pick(keys.filter((key) => key !== from)) : from;
      const wallet = must(node.client.wallet, `the wallet of ${node.planned.name}`);
      const made = await wallet.pay({ from, to, amount: amountOf(n) }, { signal });
      return made.accepted ? { tx: made.tx } : { refused: `${made.status}: ${made.reason}` };
    },
  }));
}

/** Returns the most transactions per block that this many wallets can send. */
export function keptTxRate(users: number): number {
  return users / SENDERS_PER_TX;
}

/** Finds what wallets that nodes keep can't do. @param kind the nodes' kind, for messages */
export function checkKeptWallets(
  options: TransactionsOptions,
  wallets: number,
  blockIntervalMs: number,
  kind: string,
): Objection[] {
  const found: Objection[] = [];
  const refuse = (path: string, message: string, hint: string) =>
    found.push({ code: "NR-PLAN-NODE-KIND", path, message, hint });
  if (options.invalid.percent > 0) {
    refuse(
      "options.invalid",
      `nodes of the kind ${kind} make the transactions themselves, so none can be invalid`,
      "Remove invalid(...).",
    );
  }
  if (options.limit !== null) {
    refuse(
      "options.limit",
      `findLimit can't search with nodes of the kind ${kind}: they make the transactions themselves`,
      "Use stages([...]) with rising rates.",
    );
  }
  if (found.length > 0 || wallets === 0) return found;
  const users = options.users ?? wallets;
  return loadStages(options).flatMap((stage): Objection[] => {
    const peak = peakRate(stage);
    const perBlock = ratePerBlock(peak, stage.per, blockIntervalMs);
    const needed = Math.ceil(perBlock * SENDERS_PER_TX);
    if (users >= needed) return [];
    const most = floored((keptTxRate(users) * peak) / perBlock);
    return [
      {
        code: "NR-PLAN-TX-RATE",
        path: `options.${stage.path}`,
        message: `${figure(peak)} ${peak === 1 ? "transaction" : "transactions"} per ${stage.per} ${peak === 1 ? "needs" : "need"} ${needed} wallets, but only ${users} take part: each waits until its last transaction is in a block`,
        hint: `Use ${enough(needed, options, wallets)}, or at most ${most} per ${stage.per}.`,
      },
    ];
  });
}

import { must } from "../../../core/errors.ts";
import type { NotePublicKey } from "../../../model/chain/types.ts";
import type { Plan } from "../../../model/plan.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { metric } from "../../../plan/shown.ts";
import type { TxSender } from "../senders.ts";
import { enough, floored, rateFits } from "./checks.ts";
import { loadStages, peakRate, ratePerBlock, SENDERS_PER_TX } from "./load.ts";
import { groupedShares, type TransactionsOptions } from "./options.ts";

/** Amount of each transfer. It exceeds the fee, so that the recipient can spend it. */
const AMOUNT = 10_000n;

/** A fault holds up some transactions for many blocks, so with faults, a rate needs this many times as many wallets. */
const FAULT_FACTOR = 2;

/**
 * Returns a function that picks a different amount for each retry of a transfer. The December 2025 nodes never accept a
 * transaction again once it was in an orphaned block.
 */
export function amounts(): (start: number) => bigint {
  const next = new Map<number, bigint>();
  return (start) => {
    const amount = next.get(start) ?? AMOUNT;
    next.set(start, amount + 1n);
    return amount;
  };
}

/** Returns a sender for each wallet that is managed by the nodes. */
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

/** Checks the options against the limits of node-managed wallets. @param canSign true if they sign what a client writes */
export function checkKeptWallets(
  options: TransactionsOptions,
  plan: Plan,
  blockIntervalMs: number,
  canSign: boolean,
): ValidationError[] {
  const { nodeKind: kind, workloads } = plan;
  const wallets = plan.wallets.count;
  const spare = workloads.some(isWorkloadThat("injectsFaults")) ? FAULT_FACTOR : 1;
  const found: ValidationError[] = [];
  const refuse = (path: string, message: string, hint: string) =>
    found.push({ code: "NR-PLAN-NODE-KIND", path, message, hint });
  if (options.invalid.percent > 0 && !canSign) {
    const message = `${kind} nodes build the transactions themselves, so invalid ones can't be sent`;
    refuse("options.invalid", message, "Remove invalid(...).");
  }
  if (options.limit !== null) {
    const message = `findLimit doesn't work with ${kind} nodes, because they build the transactions themselves`;
    refuse("options.limit", message, "Use stages([...]) with rising rates.");
  }
  if (found.length > 0 || wallets === 0) return found;
  const users = options.users ?? wallets;
  if (users > wallets) return [];
  return loadStages(options).flatMap((stage): ValidationError[] => {
    const peak = peakRate(stage);
    const perBlock = ratePerBlock(peak, stage.per, blockIntervalMs);
    const needed = Math.ceil(perBlock * SENDERS_PER_TX);
    if (users >= needed) return [];
    const most = floored((keptTxRate(users) * peak) / perBlock);
    const message = `${metric(peak)} ${peak === 1 ? "transaction" : "transactions"} per ${stage.per} ${peak === 1 ? "needs" : "need"} ${needed} wallets, but only ${users} take part: each waits until its last transaction is in a block`;
    const hint = `Use ${enough(needed, options, wallets)}, or at most ${most} per ${stage.per}.`;
    const fits = rateFits(
      stage,
      { users: spare * needed, rate: (keptTxRate(users) * peak) / perBlock / spare },
      options,
      wallets,
    );
    return [{ code: "NR-PLAN-TX-RATE", path: `options.${stage.path}`, message, hint, ...(fits && { fits }) }];
  });
}

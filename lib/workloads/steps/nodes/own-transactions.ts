import type { Duration } from "../../../core/duration.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import { slotNow } from "../../../model/run-context.ts";
import { occupancyOf } from "../../../plan/forecast.ts";
import { readFlag, readWhole } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { checkKeys } from "../check.ts";
import { slotsForBlocks, timeForBlocks } from "../deadline.ts";
import { argument, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { amountOf, HEX_32 } from "../wallets/arguments.ts";
import { claimsOf } from "../wallets/claims.ts";
import { total } from "../wallets/funding.ts";
import type { Account, Purpose } from "../wallets/issue.ts";
import type { Issued } from "../wallets/issued.ts";
import { blocksToInclude, NotYet, notesOn } from "../wallets/reading.ts";
import { KnownTransaction, StepTransaction, submit } from "../wallets/transaction.ts";
import { type Content, inscription, payment } from "../wallets/verbs.ts";
import { checkKnownOn, nodeWallet, type Recipient, recipientOf } from "../wallets/wallet.ts";
import { whyNoClaim } from "./claim-time.ts";
import { onceAble, readWithin, servicesFor } from "./service-calls.ts";
import { viewOf } from "./views.ts";

/** The options of `fundPayment` and `fundInscription`. */
export interface FundingOptions {
  /** The wallets or public keys to pay from; by default `node.wallet`. The first wallet or key gets the change. */
  readonly from?: Recipient | readonly Recipient[];
  /** The percentage to pay on top of the minimum fee. The default of 100 covers a price rise in the next epoch. */
  readonly reservePercent?: number;
  /** If false, the transaction is prepared but not submitted. */
  readonly submit?: boolean;
  /** How long to wait for notes that no pending transaction spends. The default suffices for a healthy network. */
  readonly within?: Duration;
}

/** Transactions that a node makes itself. */
export interface OwnTransactions {
  /**
   * Returns a handle for the transaction with this hash, so that you can pass any transaction to `expect`.
   * @example await expect(node.transaction(hash)).toBeFinal();
   */
  transaction(hash: string): KnownTransaction;
  /**
   * Waits until the node has earned a reward for making a block, and claims the reward.
   * @example const claim = await node.claimReward();
   */
  claimReward(options?: { readonly within?: Duration }): Promise<KnownTransaction>;
  /**
   * Asks the node to choose the notes and make the proof for a payment, and then submits the payment.
   * @example const tx = await node.fundPayment(bob, 1_000);
   */
  fundPayment(to: Recipient, amount: number, options?: FundingOptions): Promise<StepTransaction>;
  /**
   * Asks the node to fund the fee of a channel's next message, and then signs and submits the message.
   * @example const tx = await node.fundInscription("hello", { channel: "news" });
   */
  fundInscription(content: Content, options?: FundingOptions & { readonly channel?: string }): Promise<StepTransaction>;
}

const FUNDING_OPTIONS = ["from", "reservePercent", "submit", "within"];
/** By default, pay twice the minimum fee, because a gas price of 1 can double at the end of an epoch. */
const RESERVE_PERCENT = 100;

export function ownTransactions(tools: StepTools, name: string): OwnTransactions {
  // Create the wallet once and reuse it. Deriving its key is slow, and doing so for each of many payments would block
  // the run.
  const from = nodeWallet(tools, name, "fees");
  return {
    transaction(hash) {
      if (typeof hash !== "string" || !HEX_32.test(hash)) {
        throw wrongUse(`${shown(hash)} is not the hash of a transaction`, "Pass 64 hex digits in lower case.");
      }
      return new KnownTransaction(tools, hash, `transaction ${hash.slice(0, 8)}`);
    },

    claimReward(options = {}) {
      const at = servicesFor(tools, "claimReward");
      checkKeys("claimReward", options, ["within"]);
      const withinMs = readWithin(options.within) ?? timeForReward(tools, name);
      const verb = "claim a leader's reward";
      return tools.step({ title: `let ${name} ${verb}`, nodes: [name], withinMs }, async () => {
        const claim = async () => badTimeToClaim(tools, name) ?? (await at(name).claimReward());
        const hash = await onceAble(tools, { node: name, verb, withinMs }, claim);
        return new KnownTransaction(tools, hash, `${name}'s claim of a reward`);
      });
    },

    fundPayment(to, amount, options = {}) {
      checkKeys("fundPayment", options, FUNDING_OPTIONS);
      return fund(tools, name, "fundPayment", { from, ...options }, () => payment([{ to: recipientOf(to), amount }]));
    },

    fundInscription(content, options = {}) {
      checkKeys("fundInscription", options, [...FUNDING_OPTIONS, "channel"]);
      const purposeOf = (sender: Account) => inscription(tools, content, options.channel ?? sender.name);
      return fund(tools, name, "fundInscription", { from, ...options }, purposeOf);
    },
  };
}

function badTimeToClaim(tools: StepTools, name: string): NotYet | null {
  const { feed, plan } = tools.ctx;
  const { slotMs } = plan.consensus;
  const view = viewOf(tools, name);
  if ("holds" in view) return new NotYet(view.seen);
  const why = whyNoClaim({
    slot: Math.max(0, slotNow(tools.ctx)),
    tipSlot: feed.block(view.tip)?.slot ?? 0,
    epochSlots: epochSlots(plan),
    slotsToInclude: timeForBlocks(tools, [name], blocksToInclude(tools)) / slotMs,
  });
  return why === null ? null : new NotYet(why);
}

/**
 * Returns how long a node may need until it can claim a block reward, in ms. It must first make a block, and can claim
 * the reward at most two epochs later. One more epoch is allowed, because a claim can't be made near the end of an
 * epoch.
 */
function timeForReward(tools: StepTools, name: string): number {
  const { cluster, nodeKind, plan } = tools.ctx;
  // Assume that half of the node's blocks are lost in forks.
  const toLead = slotsForBlocks(1, occupancyOf([cluster.node(name).planned], plan, nodeKind) / 2);
  return (toLead + 3 * epochSlots(plan)) * plan.consensus.slotMs + timeForBlocks(tools, [name], 1);
}

function fund(
  tools: StepTools,
  node: string,
  call: string,
  options: FundingOptions,
  purposeOf: (sender: Account) => Purpose,
): Promise<StepTransaction> {
  const at = servicesFor(tools, call);
  const payers = payersOf(node, options.from);
  const [sender] = payers;
  const { noun, outputs, message } = purposeOf(sender);
  const reservePercent = argument(readWhole("reservePercent", options.reservePercent ?? RESERVE_PERCENT, 0));
  const isSent = argument(readFlag("submit", options.submit ?? true));
  const within = readWithin(options.within);
  const label = `${sender.name}'s ${noun}`;
  const claims = claimsOf(tools);

  const ask = async () => {
    const order = { from: sender.key, alsoFrom: payers.slice(1).map(({ key }) => key), outputs, reservePercent };
    if (!message) return await at(node).fund(order);
    const parent = claims.parentIn(message.channel, node);
    return parent instanceof NotYet ? parent : await at(node).fund({ ...order, message: { ...message, parent } });
  };
  const finish = async (answer: typeof ask) => {
    // Allow k extra blocks, because the node may keep an earlier transaction's notes reserved until that transaction is
    // final.
    const withinMs = within ?? timeForBlocks(tools, [node], blocksToInclude(tools) + tools.ctx.plan.consensus.k);
    const funded = await onceAble(tools, { node, verb: `fund ${label}`, withinMs }, async () => {
      const reply = await answer();
      if (!("refusal" in reply) || !reply.isEarly) return reply;
      return (await lackOfMoney(tools, node, payers, total(outputs), reply.refusal)) ?? reply;
    });
    const tx: Issued = { ...funded, fee: total(funded.draft.inputs) - total(funded.draft.outputs), label, via: node };
    claims.add(tx);
    if (isSent) await submit(tools, tx, node);
    return new StepTransaction(tools, tx);
  };
  const title = `let ${node} fund ${isSent ? "and submit " : ""}${label}`;
  const turns = [...payers.map(({ key }) => key), ...(message ? [message.channel] : [])];
  return tools.step({ title, nodes: [node] }, async () => {
    // A few payments reach the node concurrently, so that a test can provoke races in its wallet. The rest queue.
    const first = message ? undefined : await claims.outOfTurn(node, ask);
    const isEarly = !first || first instanceof NotYet || ("refusal" in first && first.isEarly);
    return await (isEarly ? claims.inTurn(turns, () => finish(ask)) : finish(async () => first));
  });
}

/**
 * Explains a node's refusal to fund a payment if the payers really lack the money. The node gives the same refusal
 * whether the money is missing or only reserved, so this reads their notes.
 */
async function lackOfMoney(tools: StepTools, node: string, payers: readonly Account[], amount: number, said: string) {
  const notes = await Promise.all(payers.map(({ key }) => notesOn(tools, node, key))).catch(() => undefined);
  // Add no explanation if the notes are enough, or if they couldn't be read.
  if (!notes || total(notes.flat()) > amount) return undefined;
  const has = `the notes hold ${amountOf(total(notes.flat()))}, and must cover ${amountOf(amount)} and the fee`;
  return new NotYet(`it refused: ${said}; ${has}`, "transaction");
}

function payersOf(node: string, from: unknown): readonly [Account, ...Account[]] {
  const read = (wallet: unknown) => {
    const account = recipientOf(wallet);
    checkKnownOn(account, [node]);
    return account;
  };
  const [first, ...others] = Array.isArray(from) && from.length > 0 ? new Set<unknown>(from) : [from];
  return [read(first), ...others.map(read)];
}

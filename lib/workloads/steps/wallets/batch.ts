import { formatDuration } from "../../../core/duration.ts";
import { must } from "../../../core/errors.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { Output } from "../../../model/node/ledger.ts";
import { checkKeys } from "../check.ts";
import { timeForBlocks } from "../deadline.ts";
import { wrongUse } from "../failure.ts";
import { nodesText } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import { amountOf, type NodeRef, someNodes } from "./arguments.ts";
import { EARLIER_CHANGE, fundApart, fundChained } from "./batch-funding.ts";
import { claimsOf } from "./claims.ts";
import { type Funded, lowest } from "./funding.ts";
import { checkSize, type Request, shortageText } from "./issue.ts";
import type { Issued } from "./issued.ts";
import { blocksToInclude, ledgerOn, NotYet, notesOn, patiently, walletChain } from "./reading.ts";
import { StepTransaction, submit } from "./transaction.ts";

type Via = {
  /** The node or nodes that get the transactions. */
  readonly via?: NodeRef | readonly NodeRef[];
};

/** The transactions of one step, in their order. `expect` takes them as any list of transactions. */
export interface StepTransactions extends ReadonlyArray<StepTransaction> {
  /** The units that they pay as fees, in all. */
  readonly fee: number;
  /**
   * Sends the transactions in their order, as one step. By default, they go to the node that they were prepared with.
   * @example await payments.submit({ via: node });
   */
  submit(options?: Via): Promise<void>;
}

/** The division of a request into transactions. */
export interface Batch {
  /** The outputs of each transaction. */
  readonly parts: readonly (readonly Output[])[];
  /** True if each transaction spends the change of the previous one. Otherwise each spends a note of its own. */
  readonly isChained: boolean;
}

/** Embedded wallets sign without I/O. Signing pauses after this many transactions, so the run can poll its nodes. */
const SIGNED_AT_ONCE = 16;

/** Builds, signs and perhaps submits several transactions, as one step. It sends none before all are signed, unless each must be in a block before the next can spend its change. */
export function issueBatch<Result>(
  tools: StepTools,
  request: Request,
  batch: Batch,
  resultOf: (tools: StepTools, txs: readonly Issued[], label: string) => Result,
): Promise<Result> {
  const { sender, via, verb, noun, isSent } = request;
  const label = `${sender.name}'s ${noun}`;
  const title = isSent ? `let ${sender.name} ${verb} via ${via}` : `prepare ${label}`;
  const node = sender.keeper ?? via;
  const claims = claimsOf(tools);
  const isInTurn = batch.isChained && batch.parts.length > 1 && !walletChain(tools).spendsPendingNotes;
  if (isInTurn && !isSent) {
    const message = "these nodes have private notes, so a prepared transaction can't spend the change of another";
    throw wrongUse(message, "Send the transactions at once, or give each a note of its own.");
  }
  const work = async () => {
    const { clock, signal } = tools.ctx;
    const withinMs = request.withinMs ?? timeForBlocks(tools, [node], blocksToInclude(tools));
    const limit = { node, withinMs };
    const within = `within ${formatDuration(withinMs)}`;
    const expected = `${sender.name} to be able to ${verb} ${within}`;
    const all = await patiently(tools, { ...limit, expected }, () => tryFunding(tools, request, batch, node));
    const txs: Issued[] = [];
    const send = async (some: readonly Issued[]) => {
      for (const tx of some) if (tx.fee >= tx.minFee) claims.add(tx);
      if (isSent) await submitInOrder(tools, some, via);
    };
    for (const funded of all) {
      const own = `transaction ${txs.length + 1} of ${label}`;
      const draft = { ...funded.draft, inputs: inputsAfter(funded, txs.at(-1)) };
      const sign = () => ledgerOn(tools, node).sign(draft, sender.key, signal);
      const sealed = await patiently(tools, { ...limit, expected: `${node} to sign ${own} ${within}` }, sign);
      txs.push({ ...funded, draft, sealed, label: own, via });
      if (isInTurn) await send(txs.slice(-1));
      if (txs.length % SIGNED_AT_ONCE === 0) await clock.sleep(1, signal);
    }
    if (!isInTurn) await send(txs);

    return resultOf(tools, txs, label);
  };
  return tools.step({ title, nodes: [via] }, () => claims.inTurn([sender.key], work));
}

async function tryFunding(
  tools: StepTools,
  request: Request,
  { parts, isChained }: Batch,
  node: string,
): Promise<readonly Funded[] | NotYet> {
  const { sender, fee, inputs } = request;
  const claims = claimsOf(tools);
  await claims.dropForgotten();
  const notes = await notesOn(tools, node, sender.key);
  const free = notes.filter(({ id }) => !claims.holderOf(id));
  const price = await ledgerOn(tools, node).prices(tools.ctx.signal);
  const terms = { sender: sender.key, fee, inputs };
  const fundAt = (prices: typeof price) => (isChained ? fundChained : fundApart)(terms, parts, free, prices);
  const notYet = (seen: string) => {
    const best = fundAt(lowest(price));
    return new NotYet(seen, "needs" in best || best.length < parts.length ? "transaction" : undefined);
  };
  const all = fundAt(price);
  if ("needs" in all) return notYet(shortageText(tools, request, all, notes, node));
  for (const funded of all) checkSize(tools, funded);
  if (all.length === parts.length) return all;
  const has = `${sender.name} has ${amountOf(all.length, "free note")} that can pay for one with its fee`;
  return notYet(`on ${node}, ${has}, and needs one for each; split first, or pass chained: true`);
}

function inputsAfter({ draft }: Funded, before: Issued | undefined) {
  return draft.inputs.map((note) =>
    before && note.id === EARLIER_CHANGE
      ? { ...note, id: must(before.sealed.lastOutputId?.(), "the id of the change") }
      : note,
  );
}

async function submitInOrder(tools: StepTools, txs: readonly Issued[], node: string): Promise<void> {
  for (const tx of txs) await submit(tools, tx, node);
}

function submitAll(tools: StepTools, txs: readonly Issued[], label: string, options: Via = {}): Promise<void> {
  checkKeys("submit", options, ["via"]);
  const nodes = "via" in options ? someNodes(tools, "via", options.via as NodeRef) : [lastOf(txs).via];
  return tools.step({ title: `submit ${label} to ${nodesText(nodes)}`, nodes }, async () => {
    await Promise.all(nodes.map((node) => submitInOrder(tools, txs, node)));
  });
}

/** Returns the transactions as a list. */
export function asList(tools: StepTools, txs: readonly Issued[], label: string): StepTransactions {
  const list = txs.map((tx) => new StepTransaction(tools, tx));
  return Object.assign(list, { fee: sumOf(txs, "fee"), submit: (via?: Via) => submitAll(tools, txs, label, via) });
}

/**
 * Returns the last transaction of a chain of dependent transactions. It represents them all, because it can't be
 * included without the others.
 */
export function asLast(tools: StepTools, txs: readonly Issued[], label: string): StepTransaction {
  return Object.assign(new StepTransaction(tools, Object.assign(lastOf(txs), { label })), {
    fee: sumOf(txs, "fee"),
    minFee: sumOf(txs, "minFee"),
    submit: (via?: Via) => submitAll(tools, txs, label, via),
  });
}

function lastOf(txs: readonly Issued[]): Issued {
  return must(txs.at(-1), "the last transaction");
}

function sumOf(txs: readonly Issued[], field: "fee" | "minFee"): number {
  return sumBy(txs, (tx) => tx[field]);
}

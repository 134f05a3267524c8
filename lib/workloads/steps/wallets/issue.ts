import { bytesToHex } from "../../../core/bytes.ts";
import { formatDuration } from "../../../core/duration.ts";
import { deriveBytes } from "../../../core/random.ts";
import type { ChannelId, NotePublicKey } from "../../../model/chain/types.ts";
import type { Output, OwnedNote } from "../../../model/node/ledger.ts";
import { timeForBlocks } from "../deadline.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { amountOf } from "./arguments.ts";
import { claimsOf } from "./claims.ts";
import { type Fee, type Funded, fund, lowest, type Order, type Shortage, total } from "./funding.ts";
import type { Issued } from "./issued.ts";
import { blocksToInclude, ledgerOn, NotYet, notesOn, patiently, walletChain } from "./reading.ts";
import { StepTransaction, submit } from "./transaction.ts";

/** The owner of notes. */
export interface Account {
  readonly name: string;
  readonly key: NotePublicKey;
  /** The only node that holds the account's key; absent if every node can act for the account. */
  readonly keeper?: string | undefined;
}

/** The purpose of a transaction. */
export interface Purpose {
  /** Completes "alice ..." as an imperative, such as `pay 10 units to bob`. */
  readonly verb: string;
  /** Completes "alice's ...", such as `payment of 10 units to bob`. */
  readonly noun: string;
  readonly outputs: readonly Output[];
  /** The key that receives all of the sender's notes, merged into one note. */
  readonly restTo?: NotePublicKey;
  readonly message?: { readonly channel: ChannelId; readonly inscription: Uint8Array };
  readonly deposit?: { readonly channel: ChannelId; readonly value: number };
}

export const DEFECTS = ["no-inputs", "unknown-note"] as const;

/** A transaction that a step asks for, with checked arguments. */
export interface Request extends Purpose {
  readonly sender: Account;
  readonly payer: Account | undefined;
  readonly via: string;
  readonly fee: Fee | undefined;
  readonly inputs: readonly OwnedNote[] | undefined;
  readonly largestFirst: boolean;
  readonly defect: (typeof DEFECTS)[number] | undefined;
  readonly withinMs: number | undefined;
  readonly isSent: boolean;
}

/** Builds, signs and perhaps submits a transaction, as one step. It waits until the wallets have free notes for it. */
export function issue(tools: StepTools, request: Request): Promise<StepTransaction> {
  const { sender, payer, via, verb, noun, message, defect, isSent } = request;
  const label = `${sender.name}'s ${defect ? `invalid ${noun} (${defect})` : noun}`;
  const order = defect ? `send an invalid ${noun} (${defect})` : verb;
  const title = isSent ? `let ${sender.name} ${order} via ${via}` : `prepare ${label}`;
  const node = sender.keeper ?? payer?.keeper ?? via;
  const claims = claimsOf(tools);
  const turns = [sender.key, ...(payer ? [payer.key] : []), ...(message ? [message.channel] : [])];
  const work = async () => {
    // The deadline starts when the transaction's turn comes, so that each of many payments from one note gets its full
    // time.
    const withinMs = request.withinMs ?? timeForBlocks(tools, [node], blocksToInclude(tools));
    const expected = `${sender.name} to be able to ${verb} within ${formatDuration(withinMs)}`;
    const tx = await patiently(tools, { node, expected, withinMs }, async (): Promise<Issued | NotYet> => {
      const funded = await tryFunding(tools, request, node);
      if (funded instanceof NotYet) return funded;
      const sealed = await ledgerOn(tools, node).sign(funded.draft, sender.key, tools.ctx.signal);
      return { ...funded, sealed, label, via, isInvalid: defect !== undefined };
    });
    // Reserve the notes only for a valid transaction. One that is meant to fail must not block the wallet's next
    // transaction.
    if (!defect && tx.fee >= tx.minFee) claims.add(tx);
    if (isSent) await submit(tools, tx, via);
    return new StepTransaction(tools, tx);
  };
  return tools.step({ title, nodes: [via] }, () => claims.inTurn(turns, work));
}

async function tryFunding(tools: StepTools, request: Request, node: string): Promise<Funded | NotYet> {
  const { sender, payer, outputs, restTo, fee, defect, largestFirst } = request;
  const claims = claimsOf(tools);
  if (defect === "no-inputs") return { draft: { inputs: [], outputs }, fee: 0, minFee: 0 };
  await claims.dropForgotten();
  const own = await notesOn(tools, node, sender.key);
  const notes = [...own, ...(payer ? await notesOn(tools, node, payer.key) : [])];
  const free = notes.filter(({ id }) => !claims.holderOf(id));
  const ownFree = free.filter(({ pk }) => pk === sender.key);

  let { inputs } = request;
  if (defect === "unknown-note") inputs = [unknownNote(tools, request)];
  if (restTo !== undefined && !inputs) {
    // To spend all notes of the wallet, first wait for its pending transactions, because their change must be spent
    // too.
    const busy = own.map(({ id }) => claims.holderOf(id)).find((holder) => holder?.sentDuring);
    if (busy) return new NotYet(`${busy.label} is not in the chain of ${node} yet`, "transaction");
    inputs = ownFree;
  }
  let order: Order = { sender: sender.key, payer: payer?.key, outputs, restTo, fee, inputs, largestFirst };
  if (request.message) {
    const parent = claims.parentIn(request.message.channel, node);
    if (parent instanceof NotYet) return parent;
    order = { ...order, message: { ...request.message, parent } };
  }
  if (request.deposit) {
    const { channel, value } = request.deposit;
    const note = ownFree.find((one) => one.value === value && !inputs?.some(({ id }) => id === one.id));
    if (!note) {
      return new NotYet(`on ${node}, ${sender.name} has no free note of exactly ${amountOf(value)}`, "transaction");
    }
    order = { ...order, deposit: { channel, note } };
  }
  const price = await ledgerOn(tools, node).prices(tools.ctx.signal);
  const funded = fund(order, free, price);
  if ("needs" in funded) {
    const isShort = "needs" in fund(order, free, lowest(price));
    return new NotYet(shortageText(tools, request, funded, notes, node), isShort ? "transaction" : undefined);
  }
  checkSize(tools, funded);
  return funded;
}

export function shortageText(
  tools: StepTools,
  { sender, payer, inputs }: Request,
  { owner, needs }: Shortage,
  notes: readonly OwnedNote[],
  node: string,
): string {
  if (inputs && owner === sender.key) {
    const message = `spend: these notes hold ${amountOf(total(inputs))}, but ${sender.name} needs ${amountOf(needs)}`;
    throw wrongUse(message, "Pass more notes, or let the wallet choose them.");
  }
  const claims = claimsOf(tools);
  const { name } = payer?.key === owner ? payer : sender;
  const owned = notes.filter(({ pk }) => pk === owner);
  const held = owned.filter(({ id }) => claims.holderOf(id));
  const has = `on ${node}, ${name} has ${amountOf(total(owned))} and needs ${amountOf(needs)}`;
  const holder = held[0] && claims.holderOf(held[0].id);
  if (!holder) return has;
  const state = holder.sentDuring ? "is not in that chain" : "was never submitted";
  return `${has}, but has promised ${amountOf(total(held))}: ${holder.label} ${state}`;
}

/** The spare value of a made-up note, in units. It is large enough to cover any fee that a test asks for. */
const UNKNOWN_SPARE = 1e12;

function unknownNote({ ctx }: StepTools, { sender, outputs }: Request): OwnedNote {
  // Ids are field elements, so the last byte stays zero.
  const id = `${bytesToHex(deriveBytes(ctx.plan.seed, "unknown-note", sender.name, ctx.clock.now())).slice(0, 62)}00`;
  return { id, pk: sender.key, value: total(outputs) + UNKNOWN_SPARE };
}

export function checkSize(tools: StepTools, { draft: { inputs, outputs } }: Funded): void {
  const { maxInputs, maxOutputs } = walletChain(tools);
  if (inputs.length > maxInputs) {
    const message = `the transaction would spend ${inputs.length} notes, but these nodes allow ${maxInputs}`;
    throw wrongUse(message, "Join some of the notes first, with join({ spend: notes }).");
  }
  if (outputs.length > maxOutputs) {
    const message = `the transaction would have ${outputs.length} outputs with its change, but the limit is ${maxOutputs}`;
    throw wrongUse(message, "Use several transactions.");
  }
}

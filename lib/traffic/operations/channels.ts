/** The operations on channels. Each opens a channel of its own, so that none depends on another wallet. */

import type { Signer } from "../../chain/keys.ts";
import type { ChannelId } from "../../chain/types.ts";
import { must } from "../../core/errors.ts";
import { counted } from "../../evidence/text.ts";
import type { OwnedNote } from "../../model/ledger.ts";
import type { Act, ChannelSignature } from "../../model/operations.ts";
import { type Errand, sumOf, times } from "./errand.ts";
import { ownNotes } from "./payments.ts";

/** A message up to this size is no `large-message`. */
const SMALL_BYTES = 4_096;
const MOST_KEYS = 64;
/** A burst has at most this many transactions, so a small `maxBytes` makes it smaller than a block. */
const LONGEST_BURST = 64;

/** A channel, and the keys of its latest configuration. */
export interface Channel {
  readonly channel: ChannelId;
  readonly signers: readonly Signer[];
  readonly threshold: number;
  readonly configured?: Act;
}

function longest({ options, chain }: Errand): number {
  return Math.min(options.maxBytes ?? Number.POSITIVE_INFINITY, chain.limits.messageBytes);
}

/** Returns messages that follow each other in a new channel. */
export function thread(errand: Errand, count: number, bytes: number): Act[] {
  const acts = [errand.opening(bytes)];
  for (let last = acts[0]; last && acts.length < count; last = acts.at(-1)) {
    acts.push({ ...last, parent: errand.chain.tipAfter(last) });
  }
  return acts;
}

/** Sends many short messages in one transaction, and one more in the next. */
export async function message(errand: Errand): Promise<void> {
  const count = errand.size(1, errand.chain.limits.messages);
  const bytes = errand.size(0, Math.min(longest(errand), Math.ceil(SMALL_BYTES / count)));
  const acts = thread(errand, count + 1, bytes);
  await errand.send(`${counted(count, "message")} of ${counted(bytes, "byte")}`, { acts: acts.slice(0, count) });
  await errand.perhapsIncluded();
  await errand.send(`a further message of ${counted(bytes, "byte")}`, { acts: acts.slice(count) });
}

export async function largeMessage(errand: Errand): Promise<void> {
  const bytes = errand.size(SMALL_BYTES, longest(errand));
  await errand.send(`a message of ${counted(bytes, "byte")}`, { acts: [errand.opening(bytes)] });
}

/** Sends more bytes at once than a block holds. All are signed first, so that no block takes a part meanwhile. */
export async function byteBurst(errand: Errand): Promise<void> {
  const { blockBytes } = errand.chain.limits;
  const bytes = errand.size(Math.min(longest(errand), blockBytes >> 4), longest(errand));
  const count = Math.min(LONGEST_BURST, Math.ceil((1.5 * blockBytes) / bytes));
  const messages = times(count, () => errand.opening(bytes));
  const { note } = errand;
  const fare = 1 + (await errand.fee([...messages.slice(0, 1), { type: "transfer", inputs: [note], outputs: [note] }]));
  const notes = await ownNotes(errand, count, fare);
  const txs = [];
  for (const [index, act] of messages.entries()) {
    txs.push(await errand.build(await errand.paid({ acts: [act] }, notes[index], errand.unknownId())));
  }
  await errand.included();
  await errand.postAll(`one of ${count} messages of ${counted(bytes, "byte")} in a burst`, txs);
}

/** Returns as many signatures as the channel needs, by keys that are drawn. */
export function signaturesOf({ random }: Errand, { signers, threshold }: Channel): ChannelSignature[] {
  const all = random.shuffle(signers.map((signer, index) => ({ signer, index })));
  return all.slice(0, threshold).sort((a, b) => a.index - b.index);
}

/** Opens a channel with a message. Half of the channels then get other keys. */
export async function openChannel(errand: Errand, isConfigured = errand.random.int(0, 1) === 0): Promise<Channel> {
  const first = errand.opening(8);
  await errand.send("the first message of a channel", { acts: [first] });
  const opened = { channel: first.channel, signers: [first.signer], threshold: 1 };
  return isConfigured && errand.canSend("configure") ? await configure(errand, opened) : opened;
}

async function configure(errand: Errand, old: Channel): Promise<Channel> {
  const { channel } = old;
  const signers = times(errand.size(1, MOST_KEYS), () => errand.newSigner());
  const threshold = errand.size(1, signers.length);
  const keys = signers.map(({ key }) => key);
  const act = {
    type: "configure",
    channel,
    keys,
    threshold,
    signatures: signaturesOf(errand, old),
    after: old.configured,
  } as const;
  await errand.send(`a configuration with ${threshold} of ${counted(keys.length, "key")}`, { acts: [act] });
  return { channel, signers, threshold, configured: act };
}

export async function configuration(errand: Errand): Promise<void> {
  const channel = await openChannel(errand, true);
  await errand.perhapsIncluded();
  await configure(errand, channel);
}

/** Moves new notes into a channel. Returns them with the ids that they have there. */
export async function depositInto(errand: Errand, { channel }: Channel, count: number): Promise<OwnedNote[]> {
  const inputs = await ownNotes(errand, count, errand.size(2, 1_000));
  const acts = [{ type: "deposit", channel, inputs } as const];
  const { tx } = await errand.send(`a deposit of ${counted(count, "note")}`, { acts });
  return times(count, (index) => tx.noteOf(0, index));
}

export async function deposit(errand: Errand): Promise<void> {
  await depositInto(errand, await openChannel(errand), errand.size(1, errand.chain.limits.inputs));
}

/** Deposits notes, perhaps joins them inside the channel, withdraws them and spends them. */
export async function withdrawal(errand: Errand): Promise<void> {
  const opened = await openChannel(errand);
  const signed = () => ({ channel: opened.channel, signatures: signaturesOf(errand, opened) });
  let inputs = await depositInto(errand, opened, errand.size(1, errand.chain.limits.inputs - 1));
  await errand.perhapsIncluded();
  if (errand.random.int(0, 1) === 0 && errand.canSend("move")) {
    const outputs = [{ value: sumOf(inputs), pk: must(inputs[0], "a deposited note").pk }];
    const acts = [{ type: "move", inputs, outputs, ...signed() } as const];
    inputs = [(await errand.send("a transfer inside a channel", { acts })).tx.noteOf(0, 0)];
  }
  const acts = [{ type: "withdraw", inputs, ...signed() } as const];
  const { tx } = await errand.send(`a withdrawal of ${counted(inputs.length, "note")}`, { acts });
  await errand.perhapsIncluded();
  await errand.send("inputs that left a channel", { inputs: times(inputs.length, (index) => tx.noteOf(0, index)) });
}

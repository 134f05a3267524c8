/** The operations on channels. Each opens a channel of its own, so that none depends on another wallet. */

import { must } from "../../../core/errors.ts";
import type { Signer } from "../../../model/chain/keys.ts";
import type { ChannelId } from "../../../model/chain/types.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import type { Act, ChainLimits, ChannelSignature } from "../../../model/operations.ts";
import { type ActionRun, sumOf, times } from "./action-run.ts";
import type { ChannelAct } from "./flaws.ts";
import type { KindOfOperation } from "./kind.ts";
import { ownNotes } from "./payments.ts";

/** A message up to this size doesn't count as a `large-message`. */
const SMALL_BYTES = 4_096;
const MOST_KEYS = 64;
const MOST_SEQUENCERS = 4;
/**
 * A channel's keys take turns to write to it, and this is the longest turn, in slots. It is short, so that the first
 * key's turn has usually ended before the messages are sent.
 */
const LONGEST_TURN = 2;
/** A burst has at most this many transactions, so a small `maxBytes` makes it smaller than a block. */
const LONGEST_BURST = 64;
const LEAST_BURST_BYTES = 2 ** 17;

/** A channel, and the keys of its latest configuration. */
export interface Channel {
  readonly channel: ChannelId;
  readonly signers: readonly Signer[];
  /** The number of signatures needed to reconfigure the channel, and to move its notes. */
  readonly threshold: number;
  readonly transferThreshold: number;
  readonly configured?: Act;
}

/** Returns a message size at which `count` messages together are still small. */
export function shortBytes({ messageBytes }: ChainLimits, count: number): number {
  return Math.min(messageBytes, Math.ceil(SMALL_BYTES / count));
}

/** Returns messages that follow each other in a new channel. */
export function thread(action: ActionRun, count: number, bytes: number) {
  const acts = [action.opening(bytes)];
  for (let last = acts[0]; last && acts.length < count; last = acts.at(-1)) {
    acts.push({ ...last, parent: action.chain.tipAfter(last) });
  }
  return acts;
}

/** Sends many short messages in one transaction, and one more in the next. */
export const message: KindOfOperation = {
  needs: null,
  sizes: { count: { least: 1, most: ({ messages }) => messages }, bytes: { least: 0, most: shortBytes } },
  words: ({ count, bytes }) =>
    `open a channel with ${counted(count, "message")} of ${counted(bytes, "byte")} in one transaction, and add one more`,
  async run(action, { count, bytes }) {
    const acts = thread(action, count + 1, bytes);
    await action.send(`${counted(count, "message")} of ${counted(bytes, "byte")}`, { acts: acts.slice(0, count) });
    await action.perhapsIncluded();
    await action.send(`a further message of ${counted(bytes, "byte")}`, { acts: acts.slice(count) });
  },
};

export const largeMessage: KindOfOperation = {
  needs: null,
  sizes: { bytes: { least: SMALL_BYTES, most: ({ messageBytes }) => messageBytes } },
  words: ({ bytes }) => `send a message of ${counted(bytes, "byte")}`,
  async run(action, { bytes }) {
    await action.aged();
    await action.send(`a message of ${counted(bytes, "byte")}`, { acts: [action.opening(bytes)] });
  },
};

/**
 * Sends more bytes at once than a block holds. It signs all messages before it sends any, so that no block can include
 * some of them before the rest arrive.
 */
export const byteBurst: KindOfOperation = {
  needs: null,
  sizes: { bytes: { least: LEAST_BURST_BYTES, most: ({ messageBytes }) => messageBytes } },
  isBurst: true,
  words: ({ bytes }) => `send a burst of messages of ${counted(bytes, "byte")} each`,
  async run(action, { bytes }) {
    const { blockBytes } = action.chain.limits;
    const count = Math.min(LONGEST_BURST, Math.ceil((1.5 * blockBytes) / bytes));
    const messages = times(count, () => action.opening(bytes));
    const txs = await paidApart(action, messages);
    await action.postAll(`one of ${count} messages of ${counted(bytes, "byte")} in a burst`, txs);
  },
};

/**
 * Sends more large messages to one channel than a block holds, and then a short one. A leader that leaves out a message
 * for its size must leave out the short one too, which depends on it.
 */
export const threadBurst: KindOfOperation = {
  ...byteBurst,
  words: ({ bytes }) =>
    `send more messages of ${counted(bytes, "byte")} to one channel than a block holds, and then a short one`,
  async run(action, { bytes }) {
    const count = Math.min(LONGEST_BURST, Math.floor(action.chain.limits.blockBytes / bytes) + 1);
    const messages = thread(action, count, bytes);
    const last = must(messages.at(-1), "the last message");
    const short = {
      ...action.opening(1),
      channel: last.channel,
      signer: last.signer,
      parent: action.chain.tipAfter(last),
    };
    for (const tx of await paidApart(action, [...messages, short]))
      await action.post(`one of ${count + 1} messages to one channel in a burst`, tx);
  },
};

/** Returns the value of a note that pays for this message, and leaves some change. */
async function fareOf(action: ActionRun, act: Act): Promise<number> {
  const { note } = action;
  return 1 + (await action.fee([act, { type: "transfer", inputs: [note], outputs: [note] }]));
}

/** Builds a transaction for each message. Each pays with a note of its own, which the chain already has. */
async function paidApart(action: ActionRun, messages: readonly Act[]) {
  const notes = await ownNotes(action, messages.length, await fareOf(action, must(messages[0], "a message")));
  const txs = [];
  for (const [index, act] of messages.entries()) {
    txs.push(await action.build(await action.paid({ acts: [act] }, notes[index], action.unknownId())));
  }
  await action.included();
  return txs;
}

/** Returns as many signatures as the channel needs, made with randomly chosen keys. */
export function signaturesOf({ random }: ActionRun, channel: Channel, type: ChannelAct): ChannelSignature[] {
  const { signers } = channel;
  const threshold = type === "configure" ? channel.threshold : channel.transferThreshold;
  const all = random.shuffle(signers.map((signer, index) => ({ signer, index })));
  return all.slice(0, threshold).sort((a, b) => a.index - b.index);
}

/** Opens a channel with a message. Half of the time, it then reconfigures the channel with new keys. */
export async function openChannel(action: ActionRun, isConfigured = action.perhaps()): Promise<Channel> {
  const first = action.opening(8);
  await action.send("the first message of a channel", { acts: [first] });
  const opened = { channel: first.channel, signers: [first.signer], threshold: 1, transferThreshold: 1 };
  return isConfigured && action.canSend("configure") ? await configure(action, opened) : opened;
}

/** Gives a channel new keys. @param both the value of both thresholds; random by default */
export async function configure(
  action: ActionRun,
  old: Channel,
  count = action.size(1, MOST_KEYS),
  both?: number,
): Promise<Channel> {
  const { channel } = old;
  const signers = times(count, () => action.newSigner());
  const threshold = both ?? action.size(1, count);
  const transferThreshold = both ?? action.size(1, count);
  const keys = signers.map(({ key }) => key);
  const act = {
    type: "configure",
    channel,
    keys,
    threshold,
    transferThreshold,
    signatures: signaturesOf(action, old, "configure"),
    after: old.configured,
  } as const;
  await action.send(`a configuration with ${threshold} of ${counted(keys.length, "key")}`, { acts: [act] });
  return { channel, signers, threshold, transferThreshold, configured: act };
}

export const configuration: KindOfOperation = {
  needs: "channels",
  sizes: { count: { least: 1, most: () => MOST_KEYS } },
  words: ({ count }) => `open a channel and change its keys twice, the second time to ${counted(count, "key")}`,
  async run(action, { count }) {
    const channel = await openChannel(action, true);
    await action.perhapsIncluded();
    await configure(action, channel, count);
  },
};

/**
 * Submits competing next messages to a channel, one signed by each of the channel's keys. The keys take turns, so in
 * any slot exactly one of these messages is valid.
 */
export const sequencers: KindOfOperation = {
  needs: "channels",
  sizes: { count: { least: 2, most: () => MOST_SEQUENCERS } },
  words: ({ count }) => `open a channel whose ${count} keys take turns, and let each offer the next message`,
  async run(action, { count }) {
    const first = action.opening(8);
    const { channel, signer: opener } = first;
    const signers = times(count, () => action.newSigner());
    const slots = action.size(1, LONGEST_TURN);
    const configured = {
      type: "configure",
      channel,
      keys: signers.map(({ key }) => key),
      threshold: 1,
      turns: action.perhaps() ? { timeframe: 0, timeout: slots } : { timeframe: slots, timeout: 0 },
      signatures: [{ signer: opener, index: 0 }],
    } as const;
    await action.send("the first message of a channel", { acts: [first] });
    await action.send(`a configuration whose ${count} keys take turns`, { acts: [configured] });
    const next = { ...first, parent: action.chain.tipAfter(first), configured };
    const [note] = await ownNotes(action, 1, await fareOf(action, next));
    const offers = [];
    for (const signer of signers) {
      const tx = await action.build(await action.paid({ acts: [{ ...next, signer }] }, note, action.unknownId()));
      offers.push({ tx, node: action.node.planned.name, takers: new Set<string>() });
    }
    // Wait until the channel's configuration is included. In the block that includes it, the turn always belongs to the
    // first key, so the other keys would never be tested.
    await action.included();
    for (const { tx } of offers)
      action.record(tx.id, { role: "rival", what: "the message of one of several sequencers" });
    action.wallet.outbox.add(offers);
    await Promise.all(offers.map((posted) => action.offer(posted, action.node)));
  },
};

/** Moves new notes into a channel. Returns them with the ids that they have there. */
export async function depositInto(action: ActionRun, { channel }: Channel, count: number): Promise<OwnedNote[]> {
  const inputs = await ownNotes(action, count, action.size(2, 1_000));
  const acts = [{ type: "deposit", channel, inputs } as const];
  const { tx } = await action.send(`a deposit of ${counted(count, "note")}`, { acts });
  return times(count, (index) => tx.noteOf(0, index));
}

export const deposit: KindOfOperation = {
  needs: "channels",
  sizes: { count: { least: 1, most: ({ inputs }) => inputs } },
  words: ({ count }) => `open a channel, and deposit ${counted(count, "note")}`,
  async run(action, { count }) {
    const opened = await openChannel(action);
    await action.aged();
    await depositInto(action, opened, count);
  },
};

/** Deposits notes, perhaps joins them inside the channel, withdraws them and spends them. */
export const withdrawal: KindOfOperation = {
  needs: "channels",
  sizes: { count: { least: 1, most: ({ inputs }) => inputs - 1 } },
  words: ({ count }) => `open a channel, and deposit, withdraw and spend ${counted(count, "note")}`,
  async run(action, { count }) {
    const opened = await openChannel(action);
    const signed = () => ({ channel: opened.channel, signatures: signaturesOf(action, opened, "withdraw") });
    let inputs = await depositInto(action, opened, count);
    await action.perhapsIncluded();
    if (action.perhaps() && action.canSend("move")) {
      const outputs = [{ value: sumOf(inputs), pk: must(inputs[0], "a deposited note").pk }];
      const acts = [{ type: "move", inputs, outputs, ...signed() } as const];
      inputs = [(await action.send("a transfer inside a channel", { acts })).tx.noteOf(0, 0)];
    }
    const acts = [{ type: "withdraw", inputs, ...signed() } as const];
    const { tx } = await action.send(`a withdrawal of ${counted(inputs.length, "note")}`, { acts });
    await action.perhapsIncluded();
    await action.send("a transfer of notes that left a channel", {
      inputs: times(inputs.length, (index) => tx.noteOf(0, index)),
    });
  },
};

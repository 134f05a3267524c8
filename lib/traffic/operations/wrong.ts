/** Transactions that no block may have. Each has one flaw, and is right in all else. */

import type { ChannelId } from "../../chain/types.ts";
import { must } from "../../core/errors.ts";
import type { OwnedNote } from "../../model/ledger.ts";
import type { Act, BuiltTx, ChannelSignature } from "../../model/operations.ts";
import { type Channel, depositInto, openChannel, signaturesOf, thread } from "./channels.ts";
import { type Errand, times } from "./errand.ts";
import type { Flaw } from "./options.ts";
import { gift, ownNotes } from "./payments.ts";

type Forge = (errand: Errand) => Promise<readonly Act[]>;

/** The change goes to a stranger. Proofs are no part of an id, so it might otherwise equal that of a valid one. */
const paying = (errand: Errand, order: Parameters<Errand["paid"]>[0], from = errand.note) =>
  errand.paid(order, from, errand.unknownId());

const configuring =
  (keys: number, threshold: number): Forge =>
  (errand) => {
    const { channel } = errand.opening(0);
    const all = times(keys, () => errand.newSigner().key);
    return paying(errand, { acts: [{ type: "configure", channel, keys: all, threshold, signatures: [] }] });
  };

/** Makes the flaw once for each operation that can have it, because a node checks each in code of its own. */
interface Forges {
  each(errand: Errand): Promise<readonly Act[]>;
}

/** Returns the operations that a channel's keys sign, with spoilt signatures. */
const missigned = (
  spoil: (right: ChannelSignature[], errand: Errand, channel: Channel) => ChannelSignature[],
): Forges => ({
  async each(errand) {
    const opened = await openChannel(errand);
    const signed = { channel: opened.channel, signatures: spoil(signaturesOf(errand, opened), errand, opened) };
    const configure = {
      type: "configure",
      keys: [errand.newSigner().key],
      threshold: 1,
      after: opened.configured,
      ...signed,
    } as const;
    return [configure, ...(errand.canSend("deposit") ? spending(await depositInto(errand, opened, 1), signed) : [])];
  },
});

/** Returns the operations that spend a channel's notes. */
function spending(inputs: readonly OwnedNote[], signed: { channel: ChannelId; signatures: ChannelSignature[] }): Act[] {
  return [
    { type: "withdraw", inputs, ...signed },
    { type: "move", inputs, outputs: inputs, ...signed },
  ];
}

/** Opens a channel with one note. */
async function funded(errand: Errand) {
  const opened = await openChannel(errand, false);
  const inputs = await depositInto(errand, opened, 1);
  return { inputs, signed: { channel: opened.channel, signatures: signaturesOf(errand, opened) } };
}

const lastOf = (signatures: readonly ChannelSignature[]) => must(signatures.at(-1), "a signature");

const FORGES: Readonly<Record<Flaw, Forge | Forges>> = {
  "wrong-owner": (errand) => paying(errand, {}, { ...errand.note, pk: errand.random.pick(errand.others) }),
  async overspend(errand) {
    const { note } = errand;
    const value = errand.random.pick([note.value + 1, 2 * note.value, Number.MAX_SAFE_INTEGER]);
    return [{ type: "transfer", inputs: [note], outputs: [{ value, pk: errand.unknownId() }] }];
  },
  "input-twice": (errand) => paying(errand, { inputs: [errand.note] }),
  // With an input that only its spender makes, it is wrong on every branch.
  async "spent-input"(errand) {
    const spent = errand.note;
    await errand.send("a payment", { outputs: [gift(errand)] });
    await errand.perhapsIncluded();
    return await paying(errand, { inputs: [spent] });
  },
  "unknown-input": (errand) => paying(errand, {}, { ...errand.note, id: errand.unknownId() }),
  "no-inputs": async (errand) => [{ type: "transfer", inputs: [], outputs: [{ value: 1, pk: errand.unknownId() }] }],
  "zero-output": (errand) => paying(errand, { outputs: [{ value: 0, pk: errand.purse.key }] }),
  "forged-message"(errand) {
    const [claimed, forger] = [errand.newSigner(), errand.newSigner()];
    return paying(errand, { acts: [errand.opening(8, { key: claimed.key, sign: (bytes) => forger.sign(bytes) })] });
  },
  async "foreign-author"(errand) {
    const first = errand.opening(8);
    await errand.send("the first message of a channel", { acts: [first] });
    const next = { ...first, parent: errand.chain.tipAfter(first), signer: errand.newSigner() };
    return await paying(errand, { acts: [next] });
  },
  "unknown-parent": (errand) => paying(errand, { acts: [{ ...errand.opening(8), parent: errand.unknownId() }] }),
  async "no-fee"({ note, random, others }) {
    return [{ type: "transfer", inputs: [note], outputs: [{ value: note.value, pk: random.pick(others) }] }];
  },
  "too-many-outputs": (errand) =>
    paying(errand, { outputs: times(errand.chain.limits.outputs, () => ({ value: 1, pk: errand.purse.key })) }),
  "too-many-messages": (errand) => paying(errand, { acts: thread(errand, errand.chain.limits.messages + 1, 1) }),
  "message-too-long": (errand) => paying(errand, { acts: [errand.opening(errand.chain.limits.messageBytes + 1)] }),
  "larger-than-block": (errand) => paying(errand, { acts: thread(errand, 2, errand.chain.limits.blockBytes / 2) }),
  "zero-threshold": configuring(1, 0),
  "no-keys": configuring(0, 1),
  "too-few-signatures": missigned((right) => right.slice(1)),
  "foreign-signature": missigned((right, errand) => [
    ...right.slice(0, -1),
    { ...lastOf(right), signer: errand.newSigner() },
  ]),
  "index-twice": missigned((right) => [...right.slice(right.length > 1 ? 1 : 0), lastOf(right)]),
  "index-beyond-keys": missigned((right, { random }, { signers }) => [
    ...right.slice(0, -1),
    { ...lastOf(right), index: random.pick([signers.length, 65_535]) },
  ]),
  async "unknown-channel"(errand) {
    const { key: pk } = errand.purse;
    const { tx } = await errand.send("2 outputs", { outputs: [{ value: 1, pk }] });
    return await paying(errand, {
      acts: [{ type: "deposit", channel: errand.unknownId(), inputs: [tx.noteOf(0, 0)] }],
    });
  },
  async "spend-deposit"(errand) {
    const inputs = await depositInto(errand, await openChannel(errand, false), 1);
    return await paying(errand, { inputs });
  },
  "no-notes": {
    async each(errand) {
      const { signed } = await funded(errand);
      return [{ type: "deposit", channel: signed.channel, inputs: [] }, ...spending([], signed)];
    },
  },
  "note-twice": {
    async each(errand) {
      const { inputs, signed } = await funded(errand);
      const free = await ownNotes(errand, 1, 2);
      const deposit = { type: "deposit", channel: signed.channel, inputs: [...free, ...free] } as const;
      return [deposit, ...spending([...inputs, ...inputs], signed)];
    },
  },
  "foreign-notes": {
    async each(errand) {
      const { signed } = await funded(errand);
      const { inputs } = await funded(errand);
      const deposit = { type: "deposit", channel: signed.channel, inputs } as const;
      return [deposit, ...spending(inputs, signed), ...spending(await ownNotes(errand, 1, 2), signed)];
    },
  },
  async "channel-overspend"(errand) {
    const { inputs, signed } = await funded(errand);
    const outputs = inputs.map(({ value, pk }) => ({ value: value + 1, pk }));
    return await paying(errand, { acts: [{ type: "move", inputs, outputs, ...signed }] });
  },
  async "unknown-declaration"(errand) {
    const note = must((await ownNotes(errand, 1, 2))[0], "a note");
    const retire = {
      type: "retire",
      note,
      provider: errand.newSigner(),
      at: errand.node.bound,
      isUndeclared: true,
    } as const;
    return await paying(errand, { acts: [retire] });
  },
};

/** A node needs no ledger to see these flaws. It may accept the others, which only a block's maker must notice. */
const ALWAYS_REFUSED: ReadonlySet<Flaw> = new Set<Flaw>([
  "no-inputs",
  "zero-output",
  "forged-message",
  "too-many-outputs",
  "too-many-messages",
  "message-too-long",
  "larger-than-block",
  "zero-threshold",
  "no-keys",
  "index-twice",
]);

async function forge(errand: Errand, flaw: Flaw): Promise<BuiltTx[]> {
  const how = FORGES[flaw];
  if (typeof how === "function") return [await errand.build(await how(errand))];
  const txs = [];
  // A refusal shows nothing unless the build takes the same operation without the flaw.
  const acts = (await how.each(errand)).filter(({ type }) => errand.canSend(type));
  for (const act of acts) txs.push(await errand.build(await paying(errand, { acts: [act] })));
  return txs;
}

/** Sends the transactions with a flaw. The wallet then rests for some blocks, so that the flaw is all that keeps it out. */
export async function wrong(errand: Errand, flaw: Flaw): Promise<void> {
  const { ctx, node } = errand;
  const txs = await forge(errand, flaw);
  await errand.included();
  const mustRefuse = ALWAYS_REFUSED.has(flaw) && { mustRefuse: true as const };
  let isAccepted = false;
  for (const tx of txs) {
    errand.record(tx.id, { role: "wrong", what: `the flaw ${flaw}`, flaw, ...mustRefuse });
    const answer = await errand.offer({ tx, node: node.planned.name, takers: new Set() }, node);
    if (answer === "accepted") isAccepted = true;
  }
  const until = ctx.feed.head().height + (isAccepted ? 3 : 0);
  // The end of the drive limits this wait.
  while (ctx.feed.head().height < until) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
  // A block that took one has spent the wallet's note. Its next transactions would be lost, and look like a second bug.
  if (txs.some(({ id }) => ctx.feed.txDepth(id) !== undefined)) errand.purse.isSpoilt = true;
}

/** Builds invalid transactions that no block may include. Each has exactly one flaw. */

import { hexToBytes } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { type Signer, signerOf } from "../../../model/chain/keys.ts";
import type { NotePublicKey } from "../../../model/chain/types.ts";
import type { Output, OwnedNote } from "../../../model/node/ledger.ts";
import type { Act, BuiltTx, ChannelSignature } from "../../../model/operations.ts";
import { Abandoned, type ActionRun, type Order, times } from "./action-run.ts";
import { type Channel, configure, depositInto, openChannel, shortBytes, signaturesOf, thread } from "./channels.ts";
import type { ChannelAct, Flaw } from "./flaws.ts";
import { gift, ownNotes } from "./payments.ts";

/** The operations of a deliberately invalid transaction. */
export interface Forgery {
  readonly acts: readonly Act[];
  /** The transaction, if it had to be built before the preparations. */
  readonly tx?: BuiltTx;
  /** Prepares the same transaction without the flaw. Null if no valid version exists. */
  readonly twin: (() => Promise<Order>) | null;
  /** The operation on a channel that has the flaw. */
  readonly in?: ChannelAct;
}

/**
 * Builds the invalid transactions for one flaw.
 * @param types the channel operations that get the flaw
 */
type Forge = (action: ActionRun, types: readonly ChannelAct[]) => Promise<Forgery | readonly Forgery[]>;

/**
 * Builds an invalid transaction. Its change goes to a random key, so that its id differs from that of its valid copy
 * even if only the proof is wrong.
 */
async function forgery(action: ActionRun, wrong: Order, twin: Order | Forgery["twin"], from = action.note) {
  const acts = await action.paid(wrong, from, action.unknownId());
  return { acts, twin: twin === null || typeof twin === "function" ? twin : async () => twin };
}

/** A transfer that pays no fee, or that doesn't balance. */
function bareTransfer(action: ActionRun, inputs: readonly OwnedNote[], value: number): Forgery {
  const pk = action.unknownId();
  return {
    acts: [{ type: "transfer", inputs, outputs: [{ value, pk }] }],
    twin: async () => ({ outputs: [{ value: 1, pk }] }),
  };
}

const configuring =
  (flaw: Partial<Extract<Act, { type: "configure" }>>): Forge =>
  (action) => {
    const { channel } = action.opening(0);
    const right = { type: "configure", channel, keys: [action.newSigner().key], threshold: 1, signatures: [] } as const;
    return forgery(action, { acts: [{ ...right, ...flaw }] }, { acts: [right] });
  };

/**
 * Builds a transaction with oversized messages. Its valid copy has small messages, because megabytes would stall a slow
 * node and fail other checks.
 */
function tooLong(action: ActionRun, count: number, bytes: number): Promise<Forgery> {
  const twin = { acts: thread(action, count, shortBytes(action.limits, count)) };
  return forgery(action, { acts: thread(action, count, bytes) }, twin);
}

type InChannel = Extract<Act, { type: ChannelAct }>;
type WithNotes = Extract<InChannel, { inputs: unknown }>;

/** Returns a valid operation on a channel, after creating the notes that it needs. */
async function rightIn(action: ActionRun, opened: Channel, type: ChannelAct): Promise<InChannel> {
  const { channel, configured: after } = opened;
  if (type === "deposit") return { type, channel, inputs: await ownNotes(action, 1, 2) };
  const signed = { channel, signatures: signaturesOf(action, opened, type) };
  if (type === "configure") return { type, keys: [action.newSigner().key], threshold: 1, after, ...signed };
  const inputs = await depositInto(action, opened, 1);
  return type === "move" ? { type, inputs, outputs: inputs, ...signed } : { type, inputs, ...signed };
}

async function inEach(
  action: ActionRun,
  opened: Channel,
  types: readonly ChannelAct[],
  spoil: (right: InChannel) => Promise<readonly InChannel[]>,
): Promise<Forgery[]> {
  const pairs = [];
  for (const type of types.filter(action.canSend)) {
    if (type !== "configure" && !action.canSend("deposit")) continue;
    const right = await rightIn(action, opened, type);
    pairs.push({ right, wrongs: await spoil(right) });
  }
  // Build the invalid transactions only now, because they all spend the note that the preparations left in the wallet.
  const forgeries = [];
  for (const { right, wrongs } of pairs) {
    const twin = async () => ({ acts: [right] });
    for (const wrong of wrongs) forgeries.push({ ...(await forgery(action, { acts: [wrong] }, twin)), in: wrong.type });
  }
  return forgeries;
}

const missigned =
  (
    spoil: (right: readonly ChannelSignature[], action: ActionRun, channel: Channel) => ChannelSignature[],
    open: (action: ActionRun) => Promise<Channel> = openChannel,
  ): Forge =>
  async (action, types) => {
    const opened = await open(action);
    return await inEach(action, opened, types, async (right) =>
      "signatures" in right ? [{ ...right, signatures: spoil(right.signatures, action, opened) }] : [],
    );
  };

const withNotes =
  (spoil: (right: WithNotes, action: ActionRun) => Promise<(readonly OwnedNote[])[]>): Forge =>
  async (action, types) =>
    inEach(action, await openChannel(action, false), types, async (right) =>
      "inputs" in right
        ? (await spoil(right, action)).map((inputs) => ({
            ...right,
            inputs,
            ...("outputs" in right && { outputs: inputs }),
          }))
        : [],
    );

const withOutputs =
  (spoil: (right: readonly Output[]) => Output[]): Forge =>
  async (action, types) =>
    inEach(action, await openChannel(action, false), types, async (right) =>
      "outputs" in right ? [{ ...right, outputs: spoil(right.outputs) }] : [],
    );

/**
 * Opens a channel that needs two signatures from three keys. With such a channel, a transaction can have an extra or
 * repeated signature without being invalid in a second way.
 */
const twoOfThree = async (action: ActionRun) => configure(action, await openChannel(action, false), 3, 2);

/** Builds a message and the transfer that pays for it. The transfer has a wrong proof. */
const misproved =
  (proofOf: (action: ActionRun) => "none" | Signer): Forge =>
  async (action) => {
    const right = { acts: [action.opening(8)] };
    const { acts, twin } = await forgery(action, right, right);
    return { acts: acts.map((act) => (act.type === "transfer" ? { ...act, wrongProof: proofOf(action) } : act)), twin };
  };

type Declaration = Extract<Act, { provider: unknown }>;

/** Returns two declarations that are each valid alone, but share a ZK key. The wallet must not have declared before. */
async function declaring(action: ActionRun): Promise<readonly [Declaration, Declaration]> {
  if (action.wallet.hasDeclared) throw new Abandoned("the wallet has already declared a provider", "not-started");
  const notes = await ownNotes(action, 2, 2);
  const declaration = (index: number): Declaration => {
    const note = must(notes[index], "a note");
    return { type: "declare", note, provider: signerOf(hexToBytes(note.id)), at: action.node.bound };
  };
  return [declaration(0), declaration(1)];
}

/**
 * Builds invalid transactions with declarations. Each transaction contains the declaration that its flaw needs, so it
 * is invalid in every state of the ledger. No valid copy is sent, because that would use up the wallet's only
 * declaration.
 */
const misdeclared =
  (spoil: (first: Declaration, second: Declaration, action: ActionRun) => Promise<Act[][]>): Forge =>
  async (action) => {
    const wrongs = await spoil(...(await declaring(action)), action);
    return await Promise.all(wrongs.map((acts) => forgery(action, { acts }, null)));
  };

/** Returns the key of another wallet that has no declaration. An existing declaration would add a second flaw. */
async function undeclaredKey({ ctx, node, others }: ActionRun): Promise<NotePublicKey> {
  const listed = (await node.client.declarations?.({ signal: ctx.signal })) ?? [];
  const free = others.find((key) => !listed.some(({ zkId }) => zkId === key));
  if (free === undefined) throw new Abandoned("all other wallets have declared a provider");
  return free;
}

/** Returns the withdrawal of a declaration that the same transaction makes. */
function retiring(declared: Declaration, nonce = 1, note = declared.note): Act {
  return { ...declared, type: "retire", zkId: declared.note.pk, nonce, note };
}

/** Two values that add up to 2^64 + `rest`. Each is exact as a JavaScript number, and JSON prints all its digits. */
const OVERFLOW = { values: [1e19, 8_446_744_073_709_568_000], rest: 16_384 };

/** The curve's neutral element as an Ed25519 key. One signature fits every message, unless the verifier is strict. */
const WEAK_SIGNER: Signer = { key: "01".padEnd(64, "0"), sign: () => hexToBytes("01".padEnd(128, "0")) };

const lastOf = (signatures: readonly ChannelSignature[]) => must(signatures.at(-1), "a signature");
const otherChannelsNotes = async (action: ActionRun) => depositInto(action, await openChannel(action, false), 1);
const ownInput = (action: ActionRun) => async () => ({ inputs: await ownNotes(action, 1, 2) });

/**
 * Spends a private note twice. A wallet proves only the spend of an unspent note, so the second spend is built first.
 * It is invalid on every branch once the other is final.
 */
async function spendAgain(action: ActionRun): Promise<Forgery> {
  const again = await forgery(action, {}, {});
  const tx = await action.build(again.acts);
  await action.send("a payment", { outputs: [gift(action)] });
  await action.reach("final");
  return { ...again, tx };
}

export const FORGES: Readonly<Record<Flaw, Forge>> = {
  "wrong-owner": (action) => forgery(action, {}, {}, { ...action.note, pk: action.random.pick(action.others) }),
  async overspend(action) {
    const { note } = action;
    return bareTransfer(action, [note], action.random.pick([note.value + 1, 2 * note.value, Number.MAX_SAFE_INTEGER]));
  },
  "input-twice": (action) => forgery(action, { inputs: [action.note] }, ownInput(action)),
  // Spends a note that an earlier payment has spent. The fee comes from that payment's change, so the transaction is
  // invalid on every branch, whether the branch has the payment or not.
  async "spent-input"(action) {
    if (!action.chain.features.includes("open-notes")) return await spendAgain(action);
    const spent = action.note;
    await action.send("a payment", { outputs: [gift(action)] });
    await action.perhapsIncluded();
    return await forgery(action, { inputs: [spent] }, ownInput(action));
  },
  "unknown-input": (action) => forgery(action, {}, {}, { ...action.note, id: action.unknownId() }),
  // On a chain with fees, a transaction can have several transfers. A second transfer then pays the fee for the one
  // without inputs.
  async "no-inputs"(action) {
    if (!action.chain.features.includes("fees")) return bareTransfer(action, [], 1);
    const alone = (inputs: readonly OwnedNote[]) => ({ acts: [{ type: "transfer", inputs, outputs: [] } as const] });
    return await forgery(action, alone([]), async () => alone(await ownNotes(action, 1, 2)));
  },
  "zero-output"(action) {
    const pk = action.wallet.key;
    return forgery(action, { outputs: [{ value: 0, pk }] }, { outputs: [{ value: 1, pk }] });
  },
  "forged-message"(action) {
    const [right, forger] = [action.opening(8), action.newSigner()];
    const signer = { key: right.signer.key, sign: (bytes: Uint8Array) => forger.sign(bytes) };
    return forgery(action, { acts: [{ ...right, signer }] }, { acts: [right] });
  },
  "weak-author"(action) {
    const right = action.opening(8);
    return forgery(action, { acts: [{ ...right, signer: WEAK_SIGNER }] }, { acts: [right] });
  },
  async "foreign-author"(action) {
    const first = action.opening(8);
    await action.send("the first message of a channel", { acts: [first] });
    const right = { ...first, parent: action.chain.tipAfter(first) };
    return await forgery(action, { acts: [{ ...right, signer: action.newSigner() }] }, { acts: [right] });
  },
  "unknown-parent"(action) {
    const right = action.opening(8);
    return forgery(action, { acts: [{ ...right, parent: action.unknownId() }] }, { acts: [right] });
  },
  async "stale-parent"(action) {
    const acts = thread(action, action.size(2, 4), 8);
    const right = must(acts.pop(), "a message");
    await action.send("the first messages of a channel", { acts });
    const stale = { ...action.random.pick(acts), inscription: action.random.bytes(8) };
    return await forgery(action, { acts: [stale] }, { acts: [right] });
  },
  async "overflowing-outputs"(action) {
    const pk = action.unknownId();
    const right = { outputs: OVERFLOW.values.map(() => ({ value: OVERFLOW.rest / 2, pk })) };
    const { acts, twin } = await forgery(action, right, right);
    const huge = (output: Output, index: number) => ({ ...output, value: OVERFLOW.values[index] ?? output.value });
    return { acts: acts.map((act) => ("outputs" in act ? { ...act, outputs: act.outputs.map(huge) } : act)), twin };
  },
  "no-fee": async (action) => bareTransfer(action, [action.note], action.note.value),
  // Overspends in the first of two transfers. Only the sum of all transfers must balance, so the overspent amount is
  // more than the second transfer could make up for.
  async "overspend-in-first"(action) {
    const [inputs, pk] = [await ownNotes(action, 1, 2), action.unknownId()];
    const paying = (value: number) => ({ acts: [{ type: "transfer", inputs, outputs: [{ value, pk }] } as const] });
    return await forgery(action, paying(action.note.value), paying(1));
  },
  async "input-in-two-transfers"(action) {
    const inputs = await ownNotes(action, 1, 2);
    const acts = [{ type: "transfer", inputs, outputs: [{ value: 2, pk: action.unknownId() }] } as const];
    return await forgery(action, { acts, inputs }, { acts });
  },
  "missing-proof": misproved(() => "none"),
  "wrong-proof-type": misproved((action) => action.newSigner()),
  // The change adds one output, so the invalid transaction is one output above the limit and its valid copy is exactly
  // at the limit.
  "too-many-outputs"(action) {
    const output = { value: 1, pk: action.unknownId() };
    const outputs = times(action.chain.limits.outputs, () => output);
    return forgery(action, { outputs }, { outputs: outputs.slice(1) });
  },
  "too-many-messages"(action) {
    const acts = thread(action, action.chain.limits.messages + 1, 1);
    return forgery(action, { acts }, { acts: acts.slice(0, -1) });
  },
  "message-too-long": (action) => tooLong(action, 1, action.chain.limits.messageBytes + 1),
  "larger-than-block": (action) => tooLong(action, 2, action.chain.limits.blockBytes / 2),
  "zero-threshold": configuring({ threshold: 0, transferThreshold: 1 }),
  "zero-transfer-threshold": configuring({ transferThreshold: 0 }),
  "no-keys": configuring({ keys: [] }),
  "weak-key": configuring({ keys: [WEAK_SIGNER.key] }),
  "needless-signature": (action, types) =>
    configuring({ signatures: [{ index: 0, signer: action.newSigner() }] })(action, types),
  // The channel's configuration doesn't rotate between its keys, so only the first key may ever write.
  async "out-of-turn"(action) {
    const first = action.opening(8);
    await action.send("the first message of a channel", { acts: [first] });
    const opened = { channel: first.channel, signers: [first.signer], threshold: 1, transferThreshold: 1 };
    const { signers, configured } = await configure(action, opened, 2, 1);
    const next = { ...first, parent: action.chain.tipAfter(first), configured };
    const by = (index: number) => ({ acts: [{ ...next, signer: must(signers[index], "a key") }] });
    return await forgery(action, by(1), by(0));
  },
  // Test both an empty list of signatures and one signature too few, because they reach different code in the node. In
  // a reconfiguration, the shortened list meets the new threshold, but the node must apply the current one.
  async "too-few-signatures"(action, types) {
    const opened = await twoOfThree(action);
    return await inEach(action, opened, types, async (right) =>
      "signatures" in right ? [right.signatures.slice(1), []].map((signatures) => ({ ...right, signatures })) : [],
    );
  },
  "too-many-signatures": missigned(
    (_right, _action, { signers }) => signers.map((signer, index) => ({ signer, index })),
    twoOfThree,
  ),
  async "former-keys"(action, types) {
    const first = await openChannel(action, false);
    const signatures = signaturesOf(action, first, "configure");
    return await missigned(
      () => signatures,
      () => configure(action, first, action.size(1, 3), 1),
    )(action, types);
  },
  "foreign-signature": missigned((right, action) => [
    ...right.slice(0, -1),
    { ...lastOf(right), signer: action.newSigner() },
  ]),
  "index-twice": missigned((right) => [lastOf(right), lastOf(right)], twoOfThree),
  "index-beyond-keys": missigned((right, { random }, { signers }) => [
    ...right.slice(0, -1),
    { ...lastOf(right), index: random.pick([signers.length, 65_535]) },
  ]),
  async "unknown-channel"(action) {
    const wrong = { type: "deposit", channel: action.unknownId(), inputs: await ownNotes(action, 1, 2) } as const;
    const twin = async () => ({ acts: [{ ...wrong, channel: (await openChannel(action, false)).channel }] });
    return await forgery(action, { acts: [wrong] }, twin);
  },
  "spend-deposit": async (action) => forgery(action, { inputs: await otherChannelsNotes(action) }, ownInput(action)),
  "no-notes": withNotes(async () => [[]]),
  "note-twice": withNotes(async ({ inputs }) => [[...inputs, ...inputs]]),
  // A node may wrongly check only the first note of a list, or accept a list in which just one note is valid.
  "foreign-notes": withNotes(async ({ type, inputs }, action) => {
    const foreign = await otherChannelsNotes(action);
    return [foreign, [...inputs, ...foreign], ...(type === "deposit" ? [] : [await ownNotes(action, 1, 2)])];
  }),
  "unknown-note": withNotes(async ({ inputs }, action) => [
    inputs.map((note) => ({ ...note, id: action.unknownId() })),
  ]),
  "spent-note": withNotes(async (_right, action) => {
    const inputs = await ownNotes(action, 1, 2);
    await action.send("a transfer with 2 inputs", { inputs });
    return [inputs];
  }),
  "wrong-depositor": withNotes(async ({ inputs }, { random, others }) => [
    inputs.map((note) => ({ ...note, pk: random.pick(others) })),
  ]),
  "channel-underspend": withOutputs((right) => right.map(({ value, pk }) => ({ value: value - 1, pk }))),
  "channel-zero-output": withOutputs((right) =>
    right.flatMap(({ value, pk }) => [value, 0].map((one) => ({ value: one, pk }))),
  ),
  "channel-overspend": withOutputs((right) => right.map(({ value, pk }) => ({ value: value + 1, pk }))),
  // Send no valid copy. That would need a real declaration, and a wallet's key can declare only once.
  async "unknown-declaration"(action) {
    const note = must((await ownNotes(action, 1, 2))[0], "a note");
    const undeclared = { type: "declare", note, provider: action.newSigner(), at: action.node.bound } as const;
    return await forgery(action, { acts: [retiring(undeclared)] }, null);
  },
  "forged-declaration": misdeclared(async (right, _second, action) => {
    const forger = action.newSigner();
    return [[{ ...right, provider: { key: right.provider.key, sign: (bytes) => forger.sign(bytes) } }]];
  }),
  "weak-provider": misdeclared(async (right) => [[{ ...right, provider: WEAK_SIGNER }]]),
  "zero-port": misdeclared(async (right) => [[{ ...right, at: { ...right.at, testingPort: 0 } }]]),
  "declared-unknown-note": misdeclared(async (right, _second, action) => [
    [{ ...right, note: { ...right.note, id: action.unknownId() } }],
  ]),
  "declared-deposit": misdeclared(async (right, _second, action) => [
    [{ ...right, note: must((await otherChannelsNotes(action))[0], "a note") }],
  ]),
  "declared-foreign-note": misdeclared(async (right, _second, action) => [
    [{ ...right, note: { ...right.note, pk: await undeclaredKey(action) } }],
  ]),
  "locked-twice": misdeclared(async (first, second, action) => [
    [first, { ...second, note: first.note, zkId: await undeclaredKey(action) }],
  ]),
  "provider-twice": misdeclared(async (first, second, action) => [
    [first, { ...second, provider: first.provider, zkId: await undeclaredKey(action) }],
  ]),
  "zk-id-twice": misdeclared(async (first, second) => [[first, second]]),
  "locked-deposit": misdeclared(async (right, _second, action) => [
    [right, { type: "deposit", channel: (await openChannel(action, false)).channel, inputs: [right.note] }],
  ]),
  "withdrawn-twice": misdeclared(async (right) => [[right, retiring(right), retiring(right, 2)]]),
  "stale-nonce": misdeclared(async (right) => [[right, retiring(right, 0)]]),
  "foreign-withdrawal": misdeclared(async (right, _second, { random, others }) => [
    [right, retiring(right, 1, { ...right.note, pk: random.pick(others) })],
  ]),
  // A node checks separately that the note is locked, and that this declaration has locked it.
  "withdrawn-other-note": misdeclared(async (first, second, action) => [
    [first, retiring(first, 1, second.note)],
    [first, { ...second, zkId: await undeclaredKey(action) }, retiring(first, 1, second.note)],
  ]),
  async "locked-input"(action) {
    const [declared] = await declaring(action);
    action.wallet.hasDeclared = true;
    await action.send("a declaration", { acts: [declared] });
    return await forgery(action, { inputs: [declared.note] }, ownInput(action));
  },
};

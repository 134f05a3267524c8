/** The operations that only move notes. */

import { counted } from "../../evidence/text.ts";
import type { RunningNode } from "../../model/cluster.ts";
import type { OwnedNote } from "../../model/ledger.ts";
import { Abandoned, type Errand, times } from "./errand.ts";

const MAX_AMOUNT = 100_000;
const LONGEST_CHAIN = 16;

/** Returns an output of a drawn amount for another wallet. */
export function gift(errand: Errand) {
  return { value: errand.size(1, MAX_AMOUNT), pk: errand.random.pick(errand.others) };
}

export async function payment(errand: Errand): Promise<void> {
  await errand.send("a payment", { outputs: [gift(errand)] });
}

/** The notes go to a key that no node follows, because nodes try each of their notes in the lottery of every slot. */
export async function split(errand: Errand): Promise<void> {
  const count = errand.size(2, errand.chain.limits.outputs);
  const pk = errand.unknownId();
  await errand.send(`${count} outputs`, { outputs: times(count - 1, (index) => ({ value: 1 + (index % 3), pk })) });
}

/** Splits notes of this value off the purse. */
export async function ownNotes(errand: Errand, count: number, value: number): Promise<OwnedNote[]> {
  const outputs = times(count, () => ({ value, pk: errand.purse.key }));
  const { tx } = await errand.send(`${count + 1} outputs`, { outputs });
  return times(count, (index) => tx.noteOf(0, index));
}

export async function join(errand: Errand): Promise<void> {
  const count = errand.size(2, errand.chain.limits.inputs);
  const inputs = await ownNotes(errand, count - 1, 1);
  await errand.perhapsIncluded();
  await errand.send(`${count} inputs`, { inputs });
}

/** Each payment spends the change of the one before, without waiting for a block. */
export async function chain(errand: Errand): Promise<void> {
  const length = errand.size(2, LONGEST_CHAIN);
  for (let place = 1; place <= length; place++) {
    await errand.send(`payment ${place} of a chain of ${length}`, { outputs: [gift(errand)] });
  }
}

/** A client that has missed the answer sends the same bytes again. */
export async function repeat(errand: Errand): Promise<void> {
  const posted = await errand.send("a payment that is sent again", { outputs: [gift(errand)] });
  for (let left = errand.size(1, 3); left > 0; left--) {
    if (errand.ctx.feed.txDepth(posted.tx.id) === undefined) await errand.offer(posted, errand.node);
  }
}

/** Returns a note that can pay one plain transfer. */
async function fare(errand: Errand): Promise<number> {
  const { note } = errand;
  return 1 + (await errand.fee([{ type: "transfer", inputs: [note], outputs: [note] }]));
}

/** Two nodes get different transactions for one note. */
export async function rivals(errand: Errand): Promise<void> {
  const outputs = [{ value: await fare(errand), pk: errand.purse.key }];
  const source = await errand.send("the note for two rivals", { outputs });
  const far = farNode(errand);
  // Beyond a cut, the other node wouldn't learn of the note.
  if (far !== errand.node) await errand.offer(source, far);
  const pair = [];
  for (const node of [errand.node, far]) {
    const tx = await errand.build(await errand.paid({}, source.tx.noteOf(0, 0), errand.unknownId()));
    pair.push({ tx, node: node.planned.name, takers: new Set<string>(), at: node });
  }
  for (const { tx } of pair) errand.record(tx.id, { role: "rival", what: "a rival for one note" });
  errand.purse.outbox.add(pair);
  await Promise.all(pair.map((posted) => errand.offer(posted, posted.at)));
}

/** Chooses a node that a cut separates from the errand's node, or else any other. */
function farNode({ ctx: { cluster }, node, random }: Errand): RunningNode {
  const others = cluster.running().filter(({ planned }) => planned.name !== node.planned.name);
  const cuts = (cluster.links?.() ?? []).filter(({ from, loss }) => from === node.planned.name && loss === 1);
  const beyond = others.filter(({ planned }) => cuts.some(({ to }) => to === planned.name));
  return others.length === 0 ? node : random.pick(beyond.length > 0 ? beyond : others);
}

/** The node's wallet chooses the notes. The expectation `ledger` judges its choice, also if the payment isn't sent. */
export async function funded(errand: Errand): Promise<void> {
  const { client, purse, ctx } = errand;
  if (!errand.canSend("fund")) throw new Abandoned("this build funds no payment");
  // Two clients may ask at once, and each must get other notes.
  const asked = times(errand.random.int(1, 2), async () => client.fund?.(purse.key, gift(errand), ctx.signal));
  const replies = (await Promise.all(asked)).flatMap((reply) => reply ?? []);
  const answers = replies.filter((reply) => "tx" in reply);
  const refusal = replies.find((reply) => "refusal" in reply)?.refusal;
  if (answers.length === 0) throw new Abandoned(`the node refused to fund a payment: ${refusal?.slice(0, 200)}`);
  const notes = answers.map(({ inputs }) => inputs.map(({ id }) => id));
  if (notes.length > 1) ctx.events.emit("operation.funded", { node: errand.node.planned.name, notes });
  // A node that lags chooses notes that the wallet has spent since.
  const made = answers.find(({ inputs }) => inputs.length === 1 && inputs[0]?.id === errand.note.id);
  if (!made) throw new Abandoned("the node chose other notes than the newest");
  await errand.post("a payment that the node funded", made.tx, made.change);
}

/** The node submits a claim itself, and nobody can send it again. So it may get lost. */
export async function claim(errand: Errand): Promise<void> {
  const tx = await errand.client.claim?.(errand.ctx.signal);
  if (!tx) throw new Abandoned("the node has no reward to claim");
  errand.record(tx, { role: "optional", what: "a claim of a reward" });
}

/** Locks a part of the wallet's money for a provider. Half of the declarations are withdrawn again. */
export async function declaration(errand: Errand): Promise<void> {
  const { ctx, purse, random, node } = errand;
  if (purse.hasDeclared) throw new Abandoned("the wallet has already declared a provider");
  purse.hasDeclared = true;
  const [note = errand.note] = await ownNotes(errand, 1, Math.ceil((errand.note.value * random.int(30, 80)) / 100));
  const declared = { note, provider: errand.newSigner(), at: node.bound };
  const { tx } = await errand.send("a declaration", { acts: [{ type: "declare", ...declared }] });
  if (random.int(0, 1) === 0) return;
  // Only the node knows the id of the declaration. The end of the drive limits this wait.
  while (!errand.isAtNode(tx)) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
  await errand.send("the withdrawal of a declaration", { acts: [{ type: "retire", ...declared }] });
}

/** Sends more independent transactions at once than a block holds. */
export async function countBurst(errand: Errand): Promise<void> {
  const { blockTxs, outputs } = errand.chain.limits;
  const count = blockTxs + errand.size(1, blockTxs >> 3);
  const value = await fare(errand);
  const notes: OwnedNote[] = [];
  while (notes.length < count)
    notes.push(...(await ownNotes(errand, Math.min(outputs - 1, count - notes.length), value)));
  const sink = errand.unknownId();
  const txs = [];
  for (const note of notes) txs.push(await errand.build(await errand.paid({}, note, sink)));
  await errand.included();
  await errand.postAll(`one of ${counted(count, "payment")} in a burst`, txs);
}

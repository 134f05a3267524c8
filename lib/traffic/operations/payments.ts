/** The operations that only move notes. */

import { counted } from "../../evidence/text.ts";
import type { RunningNode } from "../../model/cluster.ts";
import type { OwnedNote } from "../../model/ledger.ts";
import { Abandoned, type ActionRun, times } from "./action-run.ts";

const MAX_AMOUNT = 100_000;
const LONGEST_CHAIN = 16;

/** Returns an output of a drawn amount for another wallet. */
export function gift(action: ActionRun) {
  return { value: action.size(1, MAX_AMOUNT), pk: action.random.pick(action.others) };
}

export async function payment(action: ActionRun): Promise<void> {
  await action.send("a payment", { outputs: [gift(action)] });
}

/** The notes go to a key that no node follows, because nodes try each of their notes in the lottery of every slot. */
export async function split(action: ActionRun): Promise<void> {
  const count = action.size(2, action.chain.limits.outputs);
  const pk = action.unknownId();
  await action.send(`${count} outputs`, { outputs: times(count - 1, (index) => ({ value: 1 + (index % 3), pk })) });
}

/** Splits notes of this value off the wallet. */
export async function ownNotes(action: ActionRun, count: number, value: number): Promise<OwnedNote[]> {
  const outputs = times(count, () => ({ value, pk: action.wallet.key }));
  const { tx } = await action.send(`${count + 1} outputs`, { outputs });
  return times(count, (index) => tx.noteOf(0, index));
}

export async function join(action: ActionRun): Promise<void> {
  const count = action.size(2, action.chain.limits.inputs);
  const inputs = await ownNotes(action, count - 1, 1);
  await action.perhapsIncluded();
  await action.send(`${count} inputs`, { inputs });
}

/** Each payment spends the change of the one before, without waiting for a block. */
export async function chain(action: ActionRun): Promise<void> {
  const length = action.size(2, LONGEST_CHAIN);
  for (let place = 1; place <= length; place++) {
    await action.send(`payment ${place} of a chain of ${length}`, { outputs: [gift(action)] });
  }
}

/** A client that has missed the answer sends the same bytes again. */
export async function repeat(action: ActionRun): Promise<void> {
  const posted = await action.send("a payment that is sent again", { outputs: [gift(action)] });
  for (let left = action.size(1, 3); left > 0; left--) {
    if (action.ctx.feed.txDepth(posted.tx.id) === undefined) await action.offer(posted, action.node);
  }
}

/** Returns a note that can pay one plain transfer. */
async function fare(action: ActionRun): Promise<number> {
  const { note } = action;
  return 1 + (await action.fee([{ type: "transfer", inputs: [note], outputs: [note] }]));
}

/** Two nodes get different transactions for one note. */
export async function rivals(action: ActionRun): Promise<void> {
  const outputs = [{ value: await fare(action), pk: action.wallet.key }];
  const source = await action.send("the note for two rivals", { outputs });
  const far = farNode(action);
  // Beyond a cut, the other node wouldn't learn of the note.
  if (far !== action.node) await action.offer(source, far);
  const pair = [];
  for (const node of [action.node, far]) {
    const tx = await action.build(await action.paid({}, source.tx.noteOf(0, 0), action.unknownId()));
    pair.push({ tx, node: node.planned.name, takers: new Set<string>(), at: node });
  }
  for (const { tx } of pair) action.record(tx.id, { role: "rival", what: "a rival for one note" });
  action.wallet.outbox.add(pair);
  await Promise.all(pair.map((posted) => action.offer(posted, posted.at)));
}

/** Chooses a node that a cut separates from the action's node, or else any other. */
function farNode({ ctx: { cluster }, node, random }: ActionRun): RunningNode {
  const others = cluster.running().filter(({ planned }) => planned.name !== node.planned.name);
  const cuts = (cluster.links?.() ?? []).filter(({ from, loss }) => from === node.planned.name && loss === 1);
  const beyond = others.filter(({ planned }) => cuts.some(({ to }) => to === planned.name));
  return others.length === 0 ? node : random.pick(beyond.length > 0 ? beyond : others);
}

/** The node's wallet chooses the notes. The expectation `ledger` judges its choice, also if the payment isn't sent. */
export async function funded(action: ActionRun): Promise<void> {
  const { client, wallet, ctx } = action;
  if (!action.canSend("fund")) throw new Abandoned("this build funds no payment");
  // Two clients may ask at once, and each must get other notes.
  const asked = times(action.random.int(1, 2), async () => client.fund?.(wallet.key, gift(action), ctx.signal));
  const replies = (await Promise.all(asked)).flatMap((reply) => reply ?? []);
  const answers = replies.filter((reply) => "tx" in reply);
  const refusal = replies.find((reply) => "refusal" in reply)?.refusal;
  if (answers.length === 0) throw new Abandoned(`the node refused to fund a payment: ${refusal?.slice(0, 200)}`);
  const notes = answers.map(({ inputs }) => inputs.map(({ id }) => id));
  if (notes.length > 1) ctx.events.emit("operation.funded", { node: action.node.planned.name, notes });
  // A node that lags chooses notes that the wallet has spent since.
  const made = answers.find(({ inputs }) => inputs.length === 1 && inputs[0]?.id === action.note.id);
  if (!made) throw new Abandoned("the node chose other notes than the newest");
  await action.post("a payment that the node funded", made.tx, made.change);
}

/** The node submits a claim itself, and nobody can send it again. So it may get lost. */
export async function claim(action: ActionRun): Promise<void> {
  const { client, ctx, n, node } = action;
  const answer = await client.claim?.(ctx.signal);
  if (!answer) throw new Abandoned("the node has no wallet");
  const { type, ...rest } = answer;
  ctx.events.emit("operation.claimed", { n, node: node.planned.name, answer: type, ...rest });
  if (answer.type !== "accepted") throw new Abandoned(`the node made no claim: ${answer.said}`);
  action.record(answer.tx, { role: "optional", what: "a claim of a reward" });
}

/** Locks a part of the wallet's money for a provider. Half of the declarations are withdrawn again. */
export async function declaration(action: ActionRun): Promise<void> {
  const { ctx, wallet, random, node } = action;
  if (wallet.hasDeclared) throw new Abandoned("the wallet has already declared a provider");
  wallet.hasDeclared = true;
  const [note = action.note] = await ownNotes(action, 1, Math.ceil((action.note.value * random.int(30, 80)) / 100));
  const declared = { note, provider: action.newSigner(), at: node.bound };
  const { tx } = await action.send("a declaration", { acts: [{ type: "declare", ...declared }] });
  if (random.int(0, 1) === 0) return;
  // Only the node knows the id of the declaration. The end of the drive limits this wait.
  while (!action.isAtNode(tx)) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
  await action.send("the withdrawal of a declaration", { acts: [{ type: "retire", ...declared }] });
}

/** Sends more independent transactions at once than a block holds. */
export async function countBurst(action: ActionRun): Promise<void> {
  const { blockTxs, outputs } = action.chain.limits;
  const count = blockTxs + action.size(1, blockTxs >> 3);
  const value = await fare(action);
  const notes: OwnedNote[] = [];
  while (notes.length < count)
    notes.push(...(await ownNotes(action, Math.min(outputs - 1, count - notes.length), value)));
  const sink = action.unknownId();
  const txs = [];
  for (const note of notes) txs.push(await action.build(await action.paid({}, note, sink)));
  await action.included();
  await action.postAll(`one of ${counted(count, "payment")} in a burst`, txs);
}

/** The operations that only move notes. */

import { hexToBytes } from "../../../core/bytes.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { signerOf } from "../../../model/chain/keys.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import type { BuiltTx, ClaimAnswer } from "../../../model/operations.ts";
import { Abandoned, type ActionRun, times } from "./action-run.ts";
import type { KindOfOperation } from "./kind.ts";

const MAX_AMOUNT = 100_000;
const LONGEST_CHAIN = 16;

/** Returns an output for another wallet. */
export function gift(action: ActionRun, value = action.size(1, MAX_AMOUNT)) {
  return { value, pk: action.random.pick(action.others) };
}

export const payment: KindOfOperation = {
  needs: null,
  sizes: { amount: { least: 1, most: () => MAX_AMOUNT } },
  words: ({ amount }) => `pay ${counted(amount, "token")} to another wallet`,
  async run(action, { amount }) {
    await action.aged();
    await action.send("a payment", { outputs: [gift(action, amount)] });
  },
};

/**
 * Sends a transfer with many outputs. They go to a key that no node tracks, because a node tries each of its own notes
 * in every slot's lottery, and many notes would slow it down.
 */
export const split: KindOfOperation = {
  needs: null,
  sizes: { count: { least: 2, most: ({ outputs }) => outputs } },
  words: ({ count }) => `send a transfer with ${count} outputs`,
  async run(action, { count }) {
    await action.aged();
    const pk = action.unknownId();
    await action.send(`a transfer with ${count} outputs`, {
      outputs: times(count - 1, (index) => ({ value: 1 + (index % 3), pk })),
    });
  },
};

/** Creates `count` notes of this value from the wallet's money. */
export async function ownNotes(action: ActionRun, count: number, value: number): Promise<OwnedNote[]> {
  const outputs = times(count, () => ({ value, pk: action.wallet.key }));
  const { tx } = await action.send(`a transfer with ${count + 1} outputs`, { outputs });
  return times(count, (index) => tx.noteOf(0, index));
}

export const join: KindOfOperation = {
  needs: null,
  sizes: { count: { least: 2, most: ({ inputs }) => inputs } },
  words: ({ count }) => `split a note into ${count}, and join them in one transfer`,
  async run(action, { count }) {
    const inputs = await ownNotes(action, count - 1, 1);
    await action.perhapsIncluded();
    await action.send(`a transfer with ${count} inputs`, { inputs });
  },
};

/** Each payment spends the change of the one before, without waiting for a block. */
export const chain: KindOfOperation = {
  needs: null,
  alsoNeeds: "open-notes",
  sizes: { count: { least: 2, most: () => LONGEST_CHAIN } },
  words: ({ count }) => `send ${count} payments at once, each from the change of the last`,
  async run(action, { count }) {
    await action.aged();
    for (let place = 1; place <= count; place++) {
      await action.send(`payment ${place} of a chain of ${count}`, { outputs: [gift(action)] });
    }
  },
};

/**
 * Sends a chain of payments in reverse order. Gossip keeps no order, so a leader can get a payment before the one whose
 * change it spends.
 */
export const reversedChain: KindOfOperation = {
  needs: "any-order",
  alsoNeeds: "open-notes",
  sizes: chain.sizes,
  words: ({ count }) => `make ${count} payments, each from the change of the last, and send the last one first`,
  async run(action, { count }) {
    await action.aged();
    const txs: BuiltTx[] = [];
    for (let from = action.note; txs.length < count; ) {
      const tx = await action.build(await action.paid({ outputs: [gift(action)] }, from));
      txs.push(tx);
      from = tx.noteOf(0, 1);
    }
    const posted = txs.map((tx, index) => {
      const what = `payment ${index + 1} of a reversed chain of ${count}`;
      return action.track(what, tx, tx.noteOf(0, 1), index > 0 ? { isEarly: true } : {});
    });
    for (const one of posted.toReversed()) await action.offer(one, action.node);
  },
};

/** Submits the same transaction again, as a client does when it has missed the answer. */
export const repeat: KindOfOperation = {
  needs: null,
  sizes: { count: { least: 1, most: () => 3 } },
  words: ({ count }) => `send the same payment ${count + 1} times`,
  async run(action, { count }) {
    await action.aged();
    const posted = await action.send("a payment that is sent again", { outputs: [gift(action)] });
    for (let left = count; left > 0; left--) {
      if (action.ctx.feed.txDepth(posted.tx.id) === undefined) await action.offer(posted, action.node);
    }
  },
};

/** Returns the value that a note needs to pay for one plain transfer. */
async function fare(action: ActionRun): Promise<number> {
  const { note } = action;
  return 1 + (await action.fee([{ type: "transfer", inputs: [note], outputs: [note] }]));
}

/** Sends two nodes different transactions that spend the same note. */
export const rivals: KindOfOperation = {
  needs: null,
  sizes: {},
  words: () => "send two nodes different transactions that spend the same note",
  async run(action) {
    const outputs = [{ value: await fare(action), pk: action.wallet.key }];
    const source = await action.send("the note for two rivals", { outputs });
    await action.aged();
    const far = farNode(action);
    // Send the transaction that creates the note to the other node too, because gossip can't cross a partition.
    if (far !== action.node) await action.offer(source, far);
    const pair = [];
    for (const node of [action.node, far]) {
      const tx = await action.build(await action.paid({}, source.tx.noteOf(0, 0), action.unknownId()));
      pair.push({ tx, node: node.planned.name, takers: new Set<string>(), at: node });
    }
    for (const { tx } of pair) action.record(tx.id, { role: "rival", what: "a rival for one note" });
    action.wallet.outbox.add(pair);
    await Promise.all(pair.map((posted) => action.offer(posted, posted.at)));
  },
};

/** Chooses a node that is partitioned from the action's node, or else any other node. */
function farNode({ ctx: { cluster }, node, random }: ActionRun): RunningNode {
  const others = cluster.running().filter(({ planned }) => planned.name !== node.planned.name);
  const cuts = (cluster.links?.() ?? []).filter(({ from, loss }) => from === node.planned.name && loss === 1);
  const beyond = others.filter(({ planned }) => cuts.some(({ to }) => to === planned.name));
  return others.length === 0 ? node : random.pick(beyond.length > 0 ? beyond : others);
}

/**
 * Lets the node's wallet choose the notes for a payment. The check `ledger` judges that choice, even if the payment
 * isn't sent.
 */
export const funded: KindOfOperation = {
  needs: "funding",
  sizes: { count: { least: 1, most: () => 2 } },
  words: ({ count }) =>
    `let the node's wallet fund ${count === 1 ? "a payment, and send it" : "two payments at once, and send one"}`,
  async run(action, { count }) {
    if (!action.canSend("fund")) throw new Abandoned("this build funds no payment", "not-started");
    await action.aged();
    const { client, wallet, ctx } = action;
    const finalBefore = isBehindCut(action) ? await finalHeightOf(action) : undefined;
    // Send the requests at once, as separate clients might. Each must get different notes.
    const asked = times(count, async () => client.fund?.(wallet.key, gift(action), ctx.signal));
    const replies = (await Promise.all(asked)).flatMap((reply) => reply ?? []);
    const answers = replies.filter((reply) => "tx" in reply);
    const refusal = replies.find((reply) => "refusal" in reply)?.refusal;
    if (answers.length === 0)
      throw new Abandoned(`the node refused to fund a payment: ${refusal?.slice(0, 200)}`, "refused");
    const notes = answers.map(({ inputs }) => inputs.map(({ id }) => id));
    if (notes.length > 1) ctx.events.emit("operation.funded", { n: action.n, node: action.node.planned.name, notes });
    // Use only an answer that spends the current note, because a lagging node chooses notes that are already spent.
    const made = answers.find(({ inputs }) => inputs.length === 1 && inputs[0]?.id === action.note.id);
    if (!made) throw new Abandoned("the node chose other notes than the newest");
    await action.post("a payment that the node funded", made.tx, made.change);
    if (finalBefore !== undefined) await fundAgain(action, made.inputs, finalBefore);
  },
};

/**
 * The run relies on a node's wallet to keep a payment's notes reserved for this many final blocks. Real wallets keep
 * them for ten, and the difference is a margin for a wallet that lags.
 */
const RESERVED_BLOCKS = 7;

/**
 * Keeps asking the node to fund further payments until the first payment is in the chain, but sends none of them. The
 * node must not reuse the first payment's notes, even if it abandons a block that included that payment.
 */
async function fundAgain(action: ActionRun, inputs: readonly OwnedNote[], finalBefore: number): Promise<void> {
  const { client, ctx, n, node, wallet } = action;
  const { name } = node.planned;
  const first = inputs.map(({ id }) => id);
  while (wallet.outbox.missing(ctx).length > 0) {
    await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
    const reply = await client.fund?.(wallet.key, gift(action), ctx.signal);
    const final = await finalHeightOf(action);
    // Stop asking if the node has restarted, because a restart clears its wallet's reservations of notes.
    const now = ctx.cluster.node(name);
    if (now.state === "stopped" || now.start !== node.start) return;
    if (final === undefined || final > finalBefore + RESERVED_BLOCKS) return;
    const again = reply && "tx" in reply ? reply.inputs.map(({ id }) => id) : [];
    if (!again.some((id) => first.includes(id))) continue;
    ctx.events.emit("operation.funded", { n, node: name, notes: [first, again] });
    return;
  }
}

function isBehindCut({ ctx, node }: ActionRun): boolean {
  return (ctx.cluster.links?.() ?? []).some(({ from, loss }) => from === node.planned.name && loss === 1);
}

/** Asks the node itself, because the feed's view of it may be old. */
async function finalHeightOf({ ctx, node }: ActionRun): Promise<number | undefined> {
  const { lib } = await node.client.info({ signal: ctx.signal });
  return ctx.feed.block(lib)?.height;
}

/**
 * Asks the node to claim a block reward. The node submits the claim itself, so the workload can't resend it, and it may
 * get lost.
 */
export const claim: KindOfOperation = {
  needs: "node-wallet",
  sizes: {},
  words: () => "let the node claim the reward for one of its blocks",
  async run(action) {
    await action.aged();
    const answer = await askForClaim(action);
    if (answer.type !== "accepted") throw withoutClaim(answer);
  },
};

/** Asks the operation's node for a claim, and records its answer. */
export async function askForClaim(action: ActionRun): Promise<ClaimAnswer> {
  const { client, ctx, n, node } = action;
  const answer = await client.claim?.(ctx.signal);
  if (!answer) throw new Abandoned("the node has no wallet", "not-started");
  const { type, ...rest } = answer;
  ctx.events.emit("operation.claimed", { n, node: node.planned.name, answer: type, ...rest });
  if (answer.type === "accepted") action.record(answer.tx, { role: "optional", what: "a claim of a reward" });
  return answer;
}

export function withoutClaim({ type, said }: Exclude<ClaimAnswer, { type: "accepted" }>): Abandoned {
  return new Abandoned(`the node made no claim: ${said}`, type === "unread" ? "unknown" : "refused");
}

/**
 * Locks a part of the wallet's money to declare a provider. If the action has a seed, it then withdraws the declaration
 * half of the time.
 */
export const declaration: KindOfOperation = {
  needs: "declarations",
  sizes: {},
  words: () => "lock a note, and declare a provider with it",
  async run(action) {
    // Turn the smallest percentages, which are drawn most often, into large ones. A wallet pays from its largest note,
    // so only a lock on that note tests whether the wallet avoids locked notes.
    const drawn = action.size(30, 80);
    const { withdraw } = await declare(action, drawn < 40 ? 100 - drawn : drawn);
    if (action.perhaps()) await withdraw();
  },
};

/** Declares a provider with this share of the wallet's money. */
export async function declare(action: ActionRun, percent: number) {
  const { ctx, wallet, node } = action;
  if (wallet.hasDeclared) throw new Abandoned("the wallet has already declared a provider", "not-started");
  wallet.hasDeclared = true;
  const [note = action.note] = await ownNotes(action, 1, Math.ceil((action.note.value * percent) / 100));
  // Derive the provider from the note, because actions of two wallets may share a seed.
  const declared = { note, provider: signerOf(hexToBytes(note.id)), at: node.bound };
  const { tx } = await action.send("a declaration", { acts: [{ type: "declare", ...declared }] });
  const withdraw = async () => {
    await action.aged();
    // Wait until the node has the declaration, because only the node knows its id. The loop needs no timeout, because
    // the signal aborts when the run's duration is over.
    while (!action.isAtNode(tx)) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
    return await action.send("the withdrawal of a declaration", { acts: [{ type: "retire", ...declared }] });
  };
  return { ...declared, withdraw };
}

/** Sends more independent transactions at once than a block holds. */
export const countBurst: KindOfOperation = {
  needs: null,
  sizes: { count: { least: 1, most: ({ blockTxs }) => Math.max(1, blockTxs >> 3) } },
  alsoNeeds: "open-notes",
  isBurst: true,
  words: ({ count }) => `send ${counted(count, "payment")} more at once than a block holds`,
  async run(action, details) {
    const { blockTxs, outputs } = action.chain.limits;
    const count = blockTxs + details.count;
    const value = await fare(action);
    const notes: OwnedNote[] = [];
    while (notes.length < count)
      notes.push(...(await ownNotes(action, Math.min(outputs - 1, count - notes.length), value)));
    const sink = action.unknownId();
    const txs = [];
    for (const note of notes) txs.push(await action.build(await action.paid({}, note, sink)));
    await action.included();
    await action.postAll(`one of ${counted(count, "payment")} in a burst`, txs);
  },
};

/** The operations that take effect in a later epoch. Each waits for that, and then uses the result. */

import type { HeaderId, TxHash } from "../../../model/chain/types.ts";
import type { BlockFeed } from "../../../model/feed.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import { Abandoned, type ActionRun } from "./action-run.ts";
import type { KindOfOperation } from "./kind.ts";
import { askForClaim, declare, gift, withoutClaim } from "./payments.ts";

/**
 * The percentage of the wallet's money to lock. It makes the locked note the largest, so that the node's wallet needs
 * that note for a large payment.
 */
const LOCKED_PERCENT = 70;
/** The number of attempts to get a claim or a payment from a node, whose wallet may briefly lag behind its chain. */
const ATTEMPTS = 3;
/** The number of blocks between two such requests. */
const PAUSE_BLOCKS = 2;
/** A claim counts as lost if this many blocks have left it out. */
const CLAIM_BLOCKS = 5;

function epochOf({ ctx: { feed, plan } }: ActionRun, block: HeaderId): number {
  return Math.floor((feed.block(block)?.slot ?? 0) / epochSlots(plan));
}

/** Waits until the node's tip is this many blocks above the present head. */
async function afterBlocks(action: ActionRun, blocks: number): Promise<void> {
  const { feed } = action.ctx;
  const due = feed.head().height + blocks;
  await action.until(({ tip, height }) => height >= due && feed.isCanonical(tip));
}

export const unlock: KindOfOperation = {
  needs: "declarations",
  sizes: {},
  isSlow: true,
  words: () => "declare a provider, withdraw it, and spend its note once the lock has ended",
  async run(action) {
    const { feed, signal } = action.ctx;
    const { note, provider, withdraw } = await declare(action, LOCKED_PERCENT);
    const { tx } = await withdraw();
    // Wait until the withdrawal is final, because until then a fork could move it into a later epoch.
    const withdrawn = await action.until(({ lib }) => blockWith(feed, lib, tx.id) ?? false);
    const isUnlockedAt = async (tip: HeaderId) => {
      if (epochOf(action, tip) <= epochOf(action, withdrawn) || !feed.isCanonical(tip)) return false;
      const listed = await action.node.client.declarations?.({ signal });
      const own = listed?.find(({ providerId }) => providerId === provider.key);
      // Also stop waiting once the withdrawal's epoch has passed, so that a node that keeps the declaration for ever
      // doesn't block this operation.
      return !own || epochOf(action, tip) > (own.withdrawnEpoch ?? Infinity);
    };
    let looked: HeaderId | undefined;
    await action.until(async ({ tip }) => {
      if (tip === looked || !feed.isCanonical(tip)) return false;
      const isUnlocked = await isUnlockedAt(tip);
      looked = tip;
      return isUnlocked;
    });
    if (action.canSend("fund")) await fundWith(action, note, isUnlockedAt);
    await action.send("a transfer of a note whose lock has ended", { inputs: [note] });
  },
};

/**
 * Asks the node's wallet for a payment that it can fund only with this note. No payment is sent. A wallet has other
 * reasons to refuse, so a refusal is recorded only if the wallet has just funded a payment from its other note, no block
 * has arrived meanwhile, and the lock has ended on that chain.
 */
async function fundWith(action: ActionRun, note: OwnedNote, isUnlockedAt: (tip: HeaderId) => Promise<boolean>) {
  const { ctx, n, wallet } = action;
  const { signal } = ctx;
  const amount = Math.ceil((note.value + action.note.value) / 2);
  const fund = (value: number) => action.client.fund?.(wallet.key, gift(action, value), signal);
  const tipNow = async () => (await action.node.client.info({ signal })).tip;
  const since = ctx.clock.now();
  for (let left = ATTEMPTS - 1; left > 0; left--) {
    const reply = await fund(amount);
    if (!reply || "tx" in reply) return;
    await afterBlocks(action, PAUSE_BLOCKS);
  }
  // Request the small payment only once, because the wallet then reserves its note and can't fund another.
  const small = await fund(1);
  if (!small || "refusal" in small || small.inputs.some(({ id }) => id === note.id)) return;
  for (let left = ATTEMPTS; left > 0; left--) {
    const tip = await action.until((view) => view.tip);
    const [before, reply, isUnlocked] = [await tipNow(), await fund(amount), await isUnlockedAt(tip)];
    if (!reply || "tx" in reply) return;
    if (isUnlocked && before === tip && (await tipNow()) === tip) {
      const refused = { node: action.node.planned.name, said: reply.refusal, forMs: ctx.clock.now() - since };
      ctx.events.emit("operation.unfunded", { n, note: note.id, ...refused });
      return;
    }
    await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, signal);
  }
}

export const reward: KindOfOperation = {
  needs: "node-wallet",
  sizes: {},
  isSlow: true,
  words: () => "let the node claim the reward for a block of an earlier epoch, and spend that reward",
  async run(action) {
    const { feed, signal } = action.ctx;
    await action.aged();
    await action.until(({ tip }) => epochOf(action, tip) > 0 && tip === feed.head().id);
    const { claim, block } = await finalClaim(action);
    const note = await action.client.rewardOf?.(claim, block, signal);
    if (!note) throw new Abandoned("the node doesn't tell which note the claim has got");
    await action.send("a transfer of a claimed reward", { inputs: [note] });
  },
};

/**
 * Asks the node to claim a reward, repeatedly if necessary, until a claim is in a final block. The block must be final,
 * because the reward's amount and id depend on it.
 */
async function finalClaim(action: ActionRun): Promise<{ readonly claim: TxHash; readonly block: HeaderId }> {
  const { feed } = action.ctx;
  for (let left = ATTEMPTS; left > 0; left--) {
    const answer = await askForClaim(action);
    if (answer.type !== "accepted") {
      if (left === 1 || answer.type === "unread") throw withoutClaim(answer);
      await afterBlocks(action, PAUSE_BLOCKS);
      continue;
    }
    const due = feed.head().height + CLAIM_BLOCKS;
    const block = await action.until(({ lib, height }) => {
      const isLost = height >= due && feed.txDepth(answer.tx) === undefined;
      return isLost ? null : (blockWith(feed, lib, answer.tx) ?? false);
    });
    if (block !== null) return { claim: answer.tx, block };
  }
  throw new Abandoned("no block took the node's claim");
}

/** Returns the block that has a transaction, among a block and its ancestors. */
function blockWith(feed: BlockFeed, from: HeaderId, tx: TxHash): HeaderId | undefined {
  let block = feed.txDepth(tx) === undefined ? undefined : feed.block(from);
  while (block && !block.txs.includes(tx)) block = feed.block(block.parent);
  return block?.id;
}

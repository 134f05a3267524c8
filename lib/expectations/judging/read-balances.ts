import { CodedError, must } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { EventData } from "../../model/events/events.ts";
import type { Account, ChainLedger, DecodedBlock } from "../../model/node/chain-ledger.ts";
import type { RunContext } from "../../model/run-context.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { transfersOf } from "../ledger/transfers.ts";

const CALL_TIMEOUT_MS = 5_000;
/** Number of parallel balance requests to one node. */
const READERS = 8;
/** Time limit in slots for mempools to become empty, and for the feed to see a tip. */
const PATIENCE_SLOTS = 10;
/** Mempools get the mean time of this many blocks to become empty, if that is longer than `PATIENCE_SLOTS`. */
const PATIENCE_BLOCKS = 8;

/**
 * Records the evidence for conservation: the wallets of the genesis, the size of each node's mempool, each validator's
 * balances at its tip, and the transfers of all blocks up to those tips.
 */
export async function readBalances(ctx: RunContext): Promise<void> {
  const ledger = must(await ctx.nodeKind.chainLedger?.(), "the ledger of the chain");
  const wallets = fundedWallets(ledger);
  ctx.events.emit("wallets.funded", { wallets });
  const funded = new Set(wallets.map(({ pk }) => pk));
  const owners = ledger.accounts.filter(({ key, keeper }) => funded.has(key) && keeper === undefined);
  const tips = await Promise.all(
    ctx.cluster.running().map(async (node) => {
      const pending = await emptied(ctx, ledger, node);
      if (pending !== null) ctx.events.emit("node.mempool", { node: node.planned.name, pending });
      if (node.planned.role !== "validator") return null;
      const read = await balancesOf(ctx, ledger, node, owners);
      ctx.events.emit("node.balances", read);
      return read.tip;
    }),
  );
  await recordTransfers(ctx, ledger, new Set(tips.filter((tip) => tip !== null)));
}

/** Returns the notes of the genesis that can be spent. */
function fundedWallets({ genesis, accounts }: ChainLedger): EventData<"wallets.funded">["wallets"] {
  const names = new Map(accounts.map(({ key, name }) => [key, name]));
  const locked = new Set(genesis.flatMap((operation) => (operation.type === "lock" ? [operation.note] : [])));
  return genesis
    .flatMap((operation) => (operation.type === "mint" ? operation.outputs : []))
    .filter(({ id }) => !locked.has(id))
    .map(({ id, owner, value }) => ({ wallet: names.get(owner) ?? owner, pk: owner, note: id, value: String(value) }));
}

/**
 * Waits for an empty mempool, and returns the number of transactions left at the timeout. Some mempools drop useless
 * transactions only when their node leads a slot. If such a node hasn't led by the timeout, the result is null.
 */
async function emptied(ctx: RunContext, ledger: ChainLedger, node: RunningNode): Promise<number | null> {
  const { clock, feed, nodeKind, plan, signal } = ctx;
  const { height } = feed.head();
  // Wait for several blocks, and not just several slots, because only a block takes transactions out of the mempool.
  const until =
    clock.now() + Math.max(PATIENCE_SLOTS * plan.consensus.slotMs, PATIENCE_BLOCKS * blockIntervalMs(plan, nodeKind));
  if (!ledger.readerOf(node).pending) return null;
  const hasLed = () => {
    // Start at the head's parent, because the mempool may not have processed the newest block yet.
    for (let block = feed.block(feed.head().parent); block && block.height > height; block = feed.block(block.parent)) {
      if (feed.leaderOf(block.id) === node.planned.name) return true;
    }
    return false;
  };
  for (;;) {
    const { pendingItems } = await node.client.mempool({ timeoutMs: CALL_TIMEOUT_MS, signal });
    if (pendingItems === 0) return 0;
    if (clock.now() >= until) return ledger.mempoolKnowsChain || hasLed() ? pendingItems : null;
    await clock.sleep(plan.consensus.slotMs / 2, signal);
  }
}

/** Reads all balances at one tip. It leaves out the keys that the node doesn't follow. */
async function balancesOf(
  { signal }: RunContext,
  ledger: ChainLedger,
  node: RunningNode,
  owners: readonly Account[],
): Promise<EventData<"node.balances">> {
  const options = { timeoutMs: CALL_TIMEOUT_MS, signal };
  const reader = ledger.readerOf(node);
  const { tip } = await node.client.info(options);
  const balances: Record<string, string | null> = {};
  const left = [...owners];
  const ask = async () => {
    for (let owner = left.pop(); owner; owner = left.pop()) {
      const said = await reader.holdings(owner.key, tip, options);
      if (said) balances[owner.name] = "failure" in said || (said.tip ?? tip) !== tip ? null : String(said.balance);
    }
  };
  await Promise.all(Array.from({ length: READERS }, ask));
  return { node: node.planned.name, tip, balances };
}

/** Records the transfers of every block up to these tips that moves notes, once per block. */
async function recordTransfers(ctx: RunContext, ledger: ChainLedger, tips: ReadonlySet<HeaderId>): Promise<void> {
  const { feed, clock, plan, signal } = ctx;
  const known = new Set<HeaderId>();
  for (const tip of tips) {
    await waitFor({
      clock,
      what: `block ${tip} to be seen`,
      timeoutMs: PATIENCE_SLOTS * plan.consensus.slotMs,
      intervalMs: plan.consensus.slotMs / 4,
      signal,
      look: () => (feed.block(tip) ? { done: true, value: undefined } : { done: false, seen: "it is not in the feed" }),
    });
    for (let seen = feed.block(tip); seen?.height && !known.has(seen.id); seen = feed.block(seen.parent)) {
      known.add(seen.id);
      if (seen.txs.length === 0 && !ledger.hasRewards) continue;
      const transfers = transfersOf(await fetchBlock(ctx, ledger, seen.id));
      if (transfers) ctx.events.emit("block.transfers", transfers);
    }
  }
}

async function fetchBlock({ cluster, signal }: RunContext, ledger: ChainLedger, id: HeaderId): Promise<DecodedBlock> {
  for (const node of cluster.running()) {
    const block = await ledger.readerOf(node).block(id, false, { timeoutMs: CALL_TIMEOUT_MS, signal });
    if (block) return block;
  }
  throw new CodedError("NR-RUN-FEED", `no running node has the block ${id}`);
}

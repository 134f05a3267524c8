import { genesisNotes } from "../chain/genesis.ts";
import { ledgerHash, noteId, txHash } from "../chain/suite.ts";
import type { Block, HeaderId } from "../chain/types.ts";
import { CodedError } from "../core/errors.ts";
import { waitFor } from "../core/wait.ts";
import type { RunningNode } from "../model/cluster.ts";
import type { EventData } from "../model/events.ts";
import { genesisOf } from "../model/node-kind.ts";
import type { RunContext } from "../model/run-context.ts";
import type { Wallet } from "../model/sign-ahead.ts";
import { blockIntervalMs } from "../plan/forecast.ts";
import { namedFunds } from "./named-funds.ts";

const CALL_TIMEOUT_MS = 5_000;
/** Number of parallel balance requests to one node. */
const READERS = 8;
/** Maximum number of attempts to read all balances at the same tip. */
const MAX_ATTEMPTS = 10;
/** Time limit in slots for mempools to become empty, and for the feed to see a tip. */
const PATIENCE_SLOTS = 10;
/** Mempools get the mean time of this many blocks if that is longer. */
const PATIENCE_BLOCKS = 8;

/**
 * Records the evidence for conservation: the wallets of the genesis, the size of each node's mempool, each validator's
 * balances at its tip, and the transfers of all blocks up to those tips.
 */
export async function readBalances(ctx: RunContext): Promise<void> {
  const wallets = genesisWallets(ctx).map(({ label, pk, note, value }) => ({
    wallet: label,
    pk,
    note,
    value: String(value),
  }));
  wallets.push(...namedFunds(ctx));
  ctx.events.emit("wallets.funded", { wallets });
  const owners = [...new Map(wallets.map(({ wallet, pk }) => [wallet, { label: wallet, pk }])).values()];
  const nodes = ctx.cluster.running();
  const tips = await Promise.all(
    nodes.map(async (node) => {
      ctx.events.emit("node.mempool", { node: node.planned.name, pending: await emptied(ctx, node) });
      if (node.planned.role !== "validator") return null;
      const read = await balancesOf(ctx, node, owners);
      ctx.events.emit("node.balances", read);
      return read.tip;
    }),
  );
  await recordTransfers(ctx, new Set(tips.filter((tip) => tip !== null)));
}

type Funded = Pick<Wallet, "label" | "pk" | "note" | "value">;

/** Returns the wallets with their notes of the genesis. After a snapshot, the run's wallets have later ones. */
function genesisWallets({ nodeKind, plan, wallets }: RunContext): readonly Funded[] {
  if (!plan.snapshot) return wallets;
  const genesis = genesisOf(nodeKind, plan);
  const notes = genesisNotes(genesis).slice(genesis.leaders.length).slice(0, plan.wallets.count);
  return notes.map(({ id, note }, index) => ({ label: `wallet-user-${index}`, ...note, note: id }));
}

/** Waits for an empty mempool. Returns the number of transactions that are left when time is up. */
async function emptied({ clock, nodeKind, plan, signal }: RunContext, { client }: RunningNode): Promise<number> {
  // Only a block empties it.
  const until =
    clock.now() + Math.max(PATIENCE_SLOTS * plan.consensus.slotMs, PATIENCE_BLOCKS * blockIntervalMs(plan, nodeKind));
  for (;;) {
    const { pendingItems } = await client.mempool({ timeoutMs: CALL_TIMEOUT_MS, signal });
    if (pendingItems === 0 || clock.now() >= until) return pendingItems;
    await clock.sleep(plan.consensus.slotMs / 2, signal);
  }
}

/**
 * Reads all balances at one tip.
 * @throws CodedError NR-RUN-FEED when the tip keeps changing
 */
async function balancesOf(
  ctx: RunContext,
  { client, planned }: RunningNode,
  owners: readonly { label: string; pk: string }[],
): Promise<EventData<"node.balances">> {
  const options = { timeoutMs: CALL_TIMEOUT_MS, signal: ctx.signal };
  for (let i = 0; i < MAX_ATTEMPTS; i++) {
    const { tip } = await client.info(options);
    const balances: Record<string, string | null> = {};
    const left = [...owners];
    const reader = async () => {
      for (let wallet = left.pop(); wallet; wallet = left.pop()) {
        const balance = await client.balance(wallet.pk, options);
        balances[wallet.label] = balance === null ? null : String(balance);
      }
    };
    await Promise.all(Array.from({ length: READERS }, reader));
    if ((await client.info(options)).tip === tip) return { node: planned.name, tip, balances };
  }
  throw new CodedError(
    "NR-RUN-FEED",
    `the tip of ${planned.name} changed ${MAX_ATTEMPTS} times while its balances were read`,
  );
}

/** Records the transfers of every non-empty block up to these tips, once per block. */
async function recordTransfers(ctx: RunContext, tips: ReadonlySet<HeaderId>): Promise<void> {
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
    for (let seen = feed.block(tip); seen && !known.has(seen.id); seen = feed.block(seen.parent)) {
      known.add(seen.id);
      if (seen.txs.length === 0) continue;
      ctx.events.emit("block.transfers", { block: seen.id, transfers: transfersOf(await fetchBlock(ctx, seen.id)) });
    }
  }
}

async function fetchBlock({ cluster, signal }: RunContext, id: HeaderId): Promise<Block> {
  for (const { client } of cluster.running()) {
    const block = await client.block(id, { timeoutMs: CALL_TIMEOUT_MS, signal });
    if (block) return block;
  }
  throw new CodedError("NR-RUN-FEED", `no running node has the block ${id}`);
}

function transfersOf({ txs }: Block): EventData<"block.transfers">["transfers"] {
  return txs.map(({ tx }) => {
    const hash = ledgerHash(tx.ledger);
    const outputs = tx.ledger.outputs.map(({ value, pk }, i) => ({
      note: noteId(hash, i, value, pk),
      pk,
      value: String(value),
    }));
    return { tx: txHash(tx), inputs: [...tx.ledger.inputs], outputs };
  });
}

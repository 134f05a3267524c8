import { getOrMake } from "../../../core/get-or-make.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { NoteId, TxHash } from "../../../model/chain/types.ts";
import type { NodeView, SeenBlock } from "../../../model/feed.ts";
import { finalHeight, viewOf, whyNotOnline } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import type { Issued } from "./issued.ts";

/** The transactions of the steps that a node has accepted, by their hashes and by the notes that they spend. */
interface Sent {
  readonly byId: Map<TxHash, Issued>;
  readonly byNote: Map<NoteId, Issued[]>;
}

const sent = new WeakMap<StepTools, Sent>();

function sentBy(tools: StepTools): Sent {
  return getOrMake(sent, tools, () => ({ byId: new Map(), byNote: new Map() }));
}

export function spentBy({ draft: { inputs, deposit } }: Issued): NoteId[] {
  return [...inputs, ...(deposit ? [deposit.note] : [])].map(({ id }) => id);
}

export function noteSent(tools: StepTools, tx: Issued): void {
  const { byId, byNote } = sentBy(tools);
  if (byId.has(tx.sealed.id)) return;
  byId.set(tx.sealed.id, tx);
  for (const note of spentBy(tx)) getOrMake(byNote, note, () => []).push(tx);
}

/**
 * Returns what must happen before a transaction can reach the wanted state on a node: either another step must act, or
 * a pending transaction must make progress.
 * @param tx absent if the steps know only the transaction's hash
 */
export function needOf(
  tools: StepTools,
  tx: Issued | undefined,
  view: NodeView,
  state: "pending" | "included" | "final",
): "step" | "transaction" {
  if (!tx) return "transaction";
  if (!sentBy(tools).byId.has(tx.sealed.id)) return "step";
  return state !== "pending" && finalRival(tools, tx, view) ? "step" : "transaction";
}

/** Yields the blocks from this one back to the oldest that the run knows. */
export function* blocksFrom({ ctx: { feed } }: StepTools, tip: string): Iterable<SeenBlock> {
  for (let block = feed.block(tip); block; block = feed.block(block.parent)) yield block;
}

/** Finds the block of each of these transactions in the chain that ends in `tip`. */
export function blocksWith(tools: StepTools, tip: string, txs: readonly TxHash[]): ReadonlyMap<TxHash, SeenBlock> {
  const wanted = new Set(txs);
  const found = new Map<TxHash, SeenBlock>();
  for (const block of blocksFrom(tools, tip)) {
    for (const tx of block.txs) if (wanted.has(tx)) found.set(tx, block);
    if (found.size === wanted.size) break;
  }
  return found;
}

/**
 * Returns a conflicting transaction that is final on a node: one that the steps sent, and that spends one of the same
 * notes as `tx`.
 */
export function finalRival(tools: StepTools, tx: Issued, view: NodeView): Issued | undefined {
  const { byNote } = sentBy(tools);
  const rivals = spentBy(tx)
    .flatMap((note) => byNote.get(note) ?? [])
    .filter(({ sealed }) => sealed.id !== tx.sealed.id);
  if (rivals.length === 0 || finalHeight(tools, view) === 0) return undefined;
  const final = blocksWith(tools, view.lib, rivals.map(idOf));
  return rivals.find(({ sealed }) => final.has(sealed.id));
}

function idOf({ sealed }: Issued): TxHash {
  return sealed.id;
}

/**
 * Returns null while the ledger may still change: a node has a pending transaction that it may include, or the nodes'
 * chains contain different transactions. Otherwise it returns the newest block with transactions, which all chains
 * share.
 */
export async function restingLedger(tools: StepTools): Promise<string | null> {
  const newest = new Set<string>();
  for (const node of tools.ctx.cluster.running()) {
    const view = viewOf(tools, node.planned.name);
    if ("holds" in view || (await hasLiveTransaction(tools, node, view))) return null;
    if ((await whyNotOnline(node, { signal: tools.ctx.signal })) !== null) return null;
    // A block that the run hasn't read yet may have emptied the mempool.
    const { tip } = await node.client.info({ signal: tools.ctx.signal });
    if (!tools.ctx.feed.block(tip)) return null;
    newest.add(newestWithTransactions(tools, tip)).add(newestWithTransactions(tools, view.tip));
    if (newest.size > 1) return null;
  }
  return [...newest].join();
}

function newestWithTransactions(tools: StepTools, tip: string): string {
  for (const { id, txs } of blocksFrom(tools, tip)) if (txs.length > 0) return id;
  return "none";
}

/** One request asks a mempool for at most this many transactions. */
export const ASKED_AT_ONCE = 1_000;

/**
 * Returns true if a node's mempool has a transaction that a block can still include. Transactions that are invalid,
 * already included or have a spent input don't count.
 */
async function hasLiveTransaction(tools: StepTools, { client }: RunningNode, view: NodeView): Promise<boolean> {
  const options = { signal: tools.ctx.signal };
  const { pendingItems } = await client.mempool(options);
  if (pendingItems === 0) return false;
  const all = [...sentBy(tools).byId.values()].slice(-ASKED_AT_ONCE);
  const included = blocksWith(tools, view.tip, all.map(idOf));
  const spent = all.filter((tx) => tx.isInvalid || included.has(idOf(tx)) || finalRival(tools, tx, view));
  if (spent.length < pendingItems) return true;
  const statuses = await client.txStatus(spent.map(idOf), options);
  return statuses.filter(({ type }) => type === "pending").length < pendingItems;
}

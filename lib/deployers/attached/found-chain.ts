import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError, must } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import type { FoundChain } from "../../model/backend/deployer.ts";
import { genesisNotes } from "../../model/chain/genesis.ts";
import { outputNotes } from "../../model/chain/ledger.ts";
import type { ChainInfo, Genesis, HeaderId, NoteId } from "../../model/chain/types.ts";
import type { SeenBlock } from "../../model/feed.ts";
import { ChainWalk } from "../../model/node/chain-walk.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { Wallet } from "../../model/sign-ahead.ts";
import { RecentBlocks } from "./recent-blocks.ts";

export interface FoundNode {
  readonly name: string;
  readonly client: NodeClient;
}

/** Maximum number of blocks between the tip and the last irreversible block. A healthy network has far fewer. */
const MAX_STEPS = 10_000;

/**
 * Finds the newest block that is final for every node, with its height, and the blocks that are not final yet.
 * @throws CodedError NR-ATTACH-CHAIN if the nodes have different chains
 */
export async function findRoot(
  nodes: readonly FoundNode[],
  signal: AbortSignal,
): Promise<Pick<FoundChain, "root" | "recent">> {
  const recent = new RecentBlocks(signal);
  const tips = await Promise.all(nodes.map(async (node) => ({ node, info: await node.client.info({ signal }) })));
  const chains: { node: FoundNode; root: SeenBlock }[] = [];
  // Read the nodes one at a time, because the blocks fetched from the first cover most blocks of the others.
  for (const { node, info } of tips) chains.push({ node, root: await finalBlock(node, info, recent, signal) });
  const lowest = must(chains.toSorted((a, b) => a.root.height - b.root.height)[0], "a node to attach to");
  const { root } = lowest;
  for (const { node, root: own } of chains) {
    if (await leadsTo(node, own, root, signal)) continue;
    const message = `${node.name} and ${lowest.node.name} have different chains: ${node.name}'s final block ${own.id} at height ${own.height} doesn't descend from ${root.id} at height ${root.height}`;
    throw new CodedError("NR-ATTACH-CHAIN", message, {
      hint: "Pass only addresses of nodes that belong to the same network.",
    });
  }
  return { root, recent: recent.blocks };
}

async function finalBlock(
  node: FoundNode,
  { tip, lib, height }: ChainInfo,
  recent: RecentBlocks,
  signal: AbortSignal,
): Promise<SeenBlock> {
  let steps = 0;
  for (let id = tip; id !== lib; steps++) {
    const block = await recent.read(node.client, id, lib);
    if (!block || steps > MAX_STEPS) {
      const message = `the chain of ${node.name} is broken between its tip ${tip} and its final block ${lib}: after ${steps} blocks, block ${id} is missing`;
      throw new CodedError("NR-ATTACH-CHAIN", message);
    }
    id = block.parent;
  }
  // Nodes don't store the genesis as a block.
  const block = await node.client.outline(lib, { signal });
  const place = { parent: block?.parent ?? "0".repeat(64), slot: block?.slot ?? 0 };
  return { id: lib, ...place, height: height - steps, txs: [], messages: [] };
}

/** Returns true if `root` is the node's final block or one of its ancestors. */
async function leadsTo({ client }: FoundNode, own: SeenBlock, root: SeenBlock, signal: AbortSignal): Promise<boolean> {
  let id: HeaderId = own.id;
  const walk = new ChainWalk();
  for (let height = own.height; height > root.height; height--) {
    walk.visit(id);
    const block = await client.outline(id, { signal });
    if (!block) return false;
    id = block.parent;
  }
  return id === root.id;
}

/** Number of new blocks to observe before estimating the chain's start time. Any single one may arrive late. */
const TIPS = 3;
/** Minimum number of slots between the first and last tip, so that polling delays hardly affect the result. */
const MIN_SLOTS = 4;
/** Timeout for the chain to grow, in slots. With blocks in half of all slots, such a gap has odds of 1 in 10^12. */
const GROWTH_TIMEOUT_SLOTS = 40;
/** The measured slot duration may differ from the planned one by up to this factor. */
const TOLERANCE = 1.5;
/** The clocks of this machine and of a node may differ by this much. */
const CLOCKS_APART_MS = 5_000;

/**
 * Finds out when slot 0 began. If the node doesn't report it, estimates it from the arrival of new blocks: none can
 * appear before its slot begins, so the earliest estimate is the best.
 * @returns wall time in ms since 1970
 * @throws CodedError NR-ATTACH-CHAIN if the chain doesn't grow, NR-ATTACH-SLOTS if its slots have another length
 */
export async function findChainStart(
  { name, client }: FoundNode,
  slotMs: number,
  clock: Clock,
  wallNow: () => number,
  signal: AbortSignal,
): Promise<number> {
  const reported = await client.slots?.({ signal });
  if (reported?.slotMs === null) {
    const elapsed = wallNow() - reported.chainStartMs;
    const isFar = Math.abs(Math.max(0, elapsed) - reported.slot * slotMs) > slotMs + CLOCKS_APART_MS;
    if (isFar) throw otherSlots(`about ${formatDuration(Math.round(elapsed / (reported.slot + 0.5)))}`, slotMs);
    return reported.chainStartMs;
  }
  if (reported) {
    if (reported.slotMs !== slotMs) throw otherSlots(formatDuration(reported.slotMs), slotMs);
    return reported.chainStartMs;
  }
  const seen: { readonly slot: number; readonly at: number }[] = [];
  let last = (await client.info({ signal })).slot;
  await waitFor({
    clock,
    what: `the chain of ${name} to grow`,
    timeoutMs: GROWTH_TIMEOUT_SLOTS * slotMs,
    intervalMs: Math.max(10, Math.min(200, slotMs / 20)),
    signal,
    code: "NR-ATTACH-CHAIN",
    facets: { hint: "Attach to a network that produces blocks." },
    async look() {
      const { slot, height } = await client.info({ signal });
      if (slot > last) seen.push({ slot, at: wallNow() });
      last = slot;
      const span = slot - (seen[0]?.slot ?? slot);
      if (seen.length >= TIPS && span >= MIN_SLOTS) return { done: true, value: undefined };
      return { done: false, seen: `height ${height}, slot ${slot}, ${seen.length} new tips` };
    },
  });
  const [first = { slot: 0, at: 0 }] = seen;
  const end = seen.at(-1) ?? first;
  const measured = (end.at - first.at) / (end.slot - first.slot);
  if (measured > slotMs * TOLERANCE || measured < slotMs / TOLERANCE) {
    throw otherSlots(`about ${formatDuration(Math.round(measured))}`, slotMs);
  }
  return Math.min(...seen.map(({ slot, at }) => at - slot * slotMs));
}

function otherSlots(theirs: string, slotMs: number): CodedError {
  const message = `the network's slots last ${theirs}, but the plan expects ${formatDuration(slotMs)}`;
  return new CodedError("NR-ATTACH-SLOTS", message, {
    hint: "Set the network's slot length with CONSENSUS_SLOT_TIME, --profile or consensus() in the scenario.",
  });
}

/**
 * Returns the genesis wallets, each with its largest unspent note at the node's tip. Omits wallets without notes.
 * @throws CodedError NR-ATTACH-CHAIN if the chain has another genesis
 */
export async function unspentOf(
  wallets: readonly Wallet[],
  genesis: Genesis,
  client: NodeClient,
  signal: AbortSignal,
): Promise<readonly Wallet[]> {
  const owners = new Set(wallets.map(({ pk }) => pk));
  const notes = new Map<NoteId, { readonly pk: string; readonly value: bigint }>();
  const spent = new Set<NoteId>();
  for (const { id, note } of genesisNotes(genesis)) if (owners.has(note.pk)) notes.set(id, note);
  const { tip } = await client.info({ signal });
  for (let id: HeaderId = tip; id !== genesis.id; ) {
    const block = await client.block(id, { signal });
    if (!block) {
      const message = `the chain begins at ${id}, which is not the genesis of the run that deployed it`;
      throw new CodedError("NR-ATTACH-CHAIN", message);
    }
    for (const { tx } of block.txs) {
      for (const input of tx.ledger.inputs) spent.add(input);
      for (const { id: made, note } of outputNotes(tx.ledger)) if (owners.has(note.pk)) notes.set(made, note);
    }
    id = block.header.parent;
  }
  return wallets.flatMap((wallet) => {
    const own = [...notes].filter(([id, { pk }]) => pk === wallet.pk && !spent.has(id));
    const [largest] = own.toSorted(([, a], [, b]) => (a.value < b.value ? 1 : -1));
    return largest ? [{ ...wallet, note: largest[0], value: largest[1].value }] : [];
  });
}

import type { NotePublicKey, TxHash } from "../../chain/types.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { SeenBlock } from "../../model/feed.ts";
import type { LedgerClient, OwnedNote } from "../../model/ledger.ts";
import type { NamedWallets } from "../../model/node-chain.ts";
import { countsAsFailure, StepFailure, wrongUse } from "../failure.ts";
import { runningNode, viewOf } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import { sorted } from "./funding.ts";

const chains = new WeakMap<StepTools, NamedWallets>();

/** Returns how wallets work on the run's chain. */
export function walletChain(tools: StepTools): NamedWallets {
  const { nodeKind, plan } = tools.ctx;
  return getOrMake(chains, tools, () => {
    const chain = nodeKind.chain?.namedWallets?.(plan);
    if (chain) return chain;
    throw wrongUse(`steps can't use wallets on ${plan.nodeKind} nodes`, "Use embedded or logos nodes.");
  });
}

/** @throws CodedError NR-NODE-STATE if the node isn't running */
export function ledgerOn(tools: StepTools, node: string): LedgerClient {
  return walletChain(tools).at(runningNode(tools, node).client);
}

type Listing = { readonly at: string; readonly notes: readonly OwnedNote[] };
const listings = new WeakMap<StepTools, Map<string, Listing>>();

/** Returns the notes of a key on a node's own chain, smallest first. The node is asked again when its tip has moved. */
export async function notesOn(tools: StepTools, node: string, owner: NotePublicKey): Promise<readonly OwnedNote[]> {
  const known = getOrMake(listings, tools, () => new Map<string, Listing>());
  const view = viewOf(tools, node);
  const at = "tip" in view ? `${view.start} ${view.tip}` : undefined;
  const last = known.get(`${node} ${owner}`);
  if (last && last.at === at) return last.notes;
  const notes = sorted(await ledgerOn(tools, node).notes(owner, tools.ctx.signal));
  if (at !== undefined) known.set(`${node} ${owner}`, { at, notes });
  return notes;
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

/** Returns the number of blocks that a transaction may need. If it reaches no peer, it waits for its own node to lead. */
export function blocksToInclude({ ctx }: StepTools): number {
  return 2 + ctx.cluster.running().length;
}

/** The reason why an attempt can't succeed yet. */
export class NotYet {
  readonly seen: string;

  constructor(seen: string) {
    this.seen = seen;
  }
}

/**
 * Repeats an attempt until it succeeds. Errors of a running node count as "not yet", because a node's wallet can lag
 * behind its chain.
 */
export async function patiently<T>(
  tools: StepTools,
  { node, expected, withinMs }: { readonly node: string; readonly expected: string; readonly withinMs: number },
  attempt: () => Promise<T | NotYet>,
): Promise<T> {
  const { clock, signal } = tools.ctx;
  const deadline = clock.now() + withinMs;
  for (;;) {
    runningNode(tools, node);
    const result = await attempt().catch((thrown: unknown) => {
      signal.throwIfAborted();
      if (thrown instanceof CodedError && countsAsFailure(thrown)) return new NotYet(errorText(thrown));
      throw thrown;
    });
    if (!(result instanceof NotYet)) return result;
    const left = deadline - clock.now();
    if (left <= 0) throw new StepFailure({ nodes: [node], expected, seen: result.seen });
    await clock.sleep(Math.min(tools.lookMs, left), signal);
  }
}

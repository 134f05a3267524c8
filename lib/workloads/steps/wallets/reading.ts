import { CodedError, errorText } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import type { NotePublicKey } from "../../../model/chain/types.ts";
import type { LedgerClient, OwnedNote } from "../../../model/node/ledger.ts";
import type { NamedWallets } from "../../../model/node/node-chain.ts";
import { countsAsFailure, StepFailure, wrongUse } from "../failure.ts";
import { runningNode, viewOf } from "../nodes/views.ts";
import { Outlook } from "../outlook.ts";
import type { Need } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { sorted } from "./funding.ts";

const chains = new WeakMap<StepTools, NamedWallets>();

/** Returns the wallet functions for the run's kind of node. */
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

type Listing = { readonly at: string; readonly t: number; readonly notes: readonly OwnedNote[] };
/** A node's wallet can lag behind its tip, so a list of notes is used for at most this long, in ms. */
const LISTING_MS = 2_000;
const listings = new WeakMap<StepTools, Map<string, Listing>>();

/** Returns the notes of a key on a node's own chain, smallest first. The node is asked again when its tip has moved. */
export async function notesOn(tools: StepTools, node: string, owner: NotePublicKey): Promise<readonly OwnedNote[]> {
  const known = getOrMake(listings, tools, () => new Map<string, Listing>());
  const view = viewOf(tools, node);
  const at = "tip" in view ? `${view.start} ${view.tip}` : undefined;
  const last = known.get(`${node} ${owner}`);
  const t = tools.ctx.clock.now();
  if (last && last.at === at && t - last.t < LISTING_MS) return last.notes;
  const notes = sorted(await ledgerOn(tools, node).notes(owner, tools.ctx.signal));
  if (at !== undefined) known.set(`${node} ${owner}`, { at, t, notes });
  return notes;
}

/**
 * Returns the number of blocks that a transaction may need to be included. That grows with the number of nodes, because
 * a transaction that reaches no peer has to wait until its own node makes a block.
 */
export function blocksToInclude({ ctx }: StepTools): number {
  return 2 + ctx.cluster.running().length;
}

/** The reason why an attempt can't succeed yet. */
export class NotYet {
  readonly seen: string;

  /** Set if time alone won't help. */
  readonly needs: Need | undefined;

  constructor(seen: string, needs?: Need) {
    this.seen = seen;
    this.needs = needs;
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
  const outlook = new Outlook(tools, deadline);
  for (;;) {
    runningNode(tools, node);
    const result = await attempt().catch((thrown: unknown) => {
      signal.throwIfAborted();
      if (thrown instanceof CodedError && countsAsFailure(thrown)) return new NotYet(errorText(thrown));
      throw thrown;
    });
    if (!(result instanceof NotYet)) {
      outlook.end();
      return result;
    }
    const why = await outlook.whyHopeless(result.seen, [result.needs]);
    if (why !== null) throw new StepFailure({ nodes: [node], expected, seen: `${result.seen}; ${why}` });
    const left = deadline - clock.now();
    if (left <= 0) throw new StepFailure({ nodes: [node], expected, seen: result.seen });
    await clock.sleep(Math.min(tools.lookMs, left), signal);
  }
}

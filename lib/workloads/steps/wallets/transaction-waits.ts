import { CodedError, errorText } from "../../../core/errors.ts";
import type { NodeView, SeenBlock } from "../../../model/feed.ts";
import { shown } from "../../../plan/shown.ts";
import { type Check, checkKeys, type WaitOptions } from "../check.ts";
import { timeForBlend } from "../deadline.ts";
import { countsAsFailure, wrongUse } from "../failure.ts";
import { askEach } from "../nodes/state-waits.ts";
import { finalHeight, nodesText, runningNode, viewOf } from "../nodes/views.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import {
  amountOf,
  NEEDS_LOGOS,
  type NodeRef,
  type Quantity,
  readQuantity,
  runningNames,
  someNodes,
} from "./arguments.ts";
import type { Issued } from "./issued.ts";
import { MOST_DESCRIBED, watchMany } from "./many-waits.ts";
import { blocksToInclude, walletChain } from "./reading.ts";
import { hasOutlivedNodes, type KnownTransaction, offer, type Watched, watchedOf } from "./transaction.ts";
import { blocksWith, finalRival, needOf } from "./under-way.ts";

export interface OnOptions extends WaitOptions {
  /** The nodes whose own chains and mempools count; by default all that run. */
  readonly on?: NodeRef | readonly NodeRef[];
}

/** The options of `toBeRefused`. */
export interface RefusalOptions {
  /** The nodes that receive the transaction; by default the node that it was prepared with. */
  readonly via?: NodeRef | readonly NodeRef[];
  /** A text or pattern that the node's reason for refusing must contain. */
  readonly reason?: string | RegExp;
}

/** The waits for a transaction, or for each of several. These waits need only the transaction's hash. */
export interface InclusionWaits {
  /**
   * Waits until the transaction is in each node's mempool. The next block may remove the transaction from the mempool
   * again.
   * @example await expect(tx).toBePending({ on: node });
   */
  toBePending(options?: OnOptions): Promise<void>;
  /**
   * Waits until the transaction is in a block of each node's chain.
   * @example await expect(tx).toBeIncluded();
   */
  toBeIncluded(options?: OnOptions): Promise<void>;
  /**
   * Waits until the transaction is in a final block of each node's chain.
   * @example await expect(tx).toBeFinal();
   */
  toBeFinal(options?: OnOptions): Promise<void>;
}

/** The waits for a signed transaction, or for each of several. */
export interface TransactionWaits extends InclusionWaits {
  /**
   * Submits a prepared transaction, and expects the node to refuse it at once.
   * @example await expect(tx).toBeRefused({ via: node });
   */
  toBeRefused(options?: RefusalOptions): Promise<void>;
}

/** The waits for the mempools of nodes. */
export interface MempoolWaits {
  /**
   * Waits until each node's mempool has this many transactions.
   * @example await expect(nodes).toHavePending(0);
   */
  toHavePending(count: Quantity, options?: WaitOptions): Promise<void>;
}

/** The place at which a node has a transaction. */
interface Place {
  readonly block: SeenBlock | undefined;
  readonly isFinal: boolean;
  readonly isPending: boolean;
}

/** The blocks of both kinds of node hold this many transactions. */
const TXS_PER_BLOCK = 1_024;

export function watchedNodes(tools: StepTools, options: OnOptions | undefined): readonly string[] {
  const isGiven = typeof options === "object" && options !== null && "on" in options;
  return isGiven ? someNodes(tools, "on", options.on as NodeRef) : runningNames(tools);
}

/** @param isWanted false for `not` */
export function transactionWaits(
  tools: StepTools,
  transactions: readonly KnownTransaction[],
  check: Check,
  isWanted: boolean,
): TransactionWaits {
  const txs = transactions.map(watchedOf);
  const subject = txs.length === 1 && txs[0] ? txs[0].label : `${txs.length} transactions`;
  const toInclude = () => blocksToInclude(tools) + Math.floor(txs.length / TXS_PER_BLOCK);
  const wait = (state: "pending" | "included" | "final", blocks: number, options: OnOptions | undefined) => {
    const nodes = watchedNodes(tools, options);
    const looks = nodes.map((node) =>
      txs.length > MOST_DESCRIBED
        ? watchMany(tools, node, txs, state, isWanted)
        : () => lookOn(tools, node, txs, state),
    );
    const look = async () => {
      const sights = (await Promise.all(looks.map((one) => one()))).flat();
      if (state === "pending" && isWanted && sights.every(({ holds }) => holds === false)) checkKept(tools, txs);
      return sights;
    };
    const verb = `be ${state} on ${nodesText(nodes)}`;
    // Allow extra time for transactions that pass through Blend. If only a transaction's hash is known and the chain
    // has mining, it may be a miner's reward claim, which miners send through Blend.
    const isBlended = txs.some(({ issued }) => (issued ? issued.wasBlended : tools.ctx.plan.chain?.mining));
    const extraMs = isBlended ? timeForBlend(tools) : 0;
    return check({ subject, verb, nodes, blocks, extraMs, options, ownOptions: ["on"], look });
  };
  return {
    // A transaction enters a mempool without a block, but needs a block to leave it.
    toBePending: (options) => wait("pending", isWanted ? 0 : toInclude(), options),
    toBeIncluded: (options) => wait("included", toInclude(), options),
    toBeFinal: (options) => wait("final", toInclude() + tools.ctx.plan.consensus.k, options),

    toBeRefused(options = {}) {
      checkKeys("toBeRefused", options, ["via", "reason"]);
      const { reason = "" } = options;
      if (typeof reason !== "string" && !(reason instanceof RegExp)) {
        throw wrongUse(`reason needs a text or a pattern, not ${shown(reason)}`, "Write { reason: /input/ }.");
      }
      const given = "via" in options ? someNodes(tools, "via", options.via as NodeRef) : undefined;
      const signed = txs.map(({ issued, label }) => {
        if (issued) return issued;
        throw wrongUse(
          `toBeRefused can't submit ${label}, because only its hash is known`,
          "Prepare one with a wallet.",
        );
      });
      const nodes = given ?? [...new Set(signed.map(({ via }) => via))];
      const send = (tx: Issued) =>
        askEach(tools, given ?? [tx.via], async ({ planned: { name } }) => {
          const said = await offer(tools, tx, name);
          if (said === null) return { holds: false, seen: `${name} accepted ${nameOf(tx.sealed)}`, isFinal: true };
          const holds = typeof reason === "string" ? said.includes(reason) : said.search(reason) !== -1;
          return { holds, seen: `${name} refused ${nameOf(tx.sealed)}: ${said}`, isFinal: true };
        });
      const why = reason === "" ? "" : ` with ${reason instanceof RegExp ? reason : shown(reason)}`;
      const look = async () => (await Promise.all(signed.map(send))).flat();
      return check({ subject, verb: `be refused by ${nodesText(nodes)}${why}`, nodes, blocks: 0, options: {}, look });
    },
  };
}

/**
 * Throws a usage error if a step waits for transactions that were lost in restarts, on nodes that don't store their
 * mempools. Such a loss isn't the nodes' fault.
 */
function checkKept(tools: StepTools, txs: readonly Watched[]): void {
  const haveOutlived = txs.every(({ issued }) => issued && hasOutlivedNodes(tools, issued));
  if (!haveOutlived || walletChain(tools).keepsMempool) return;
  throw wrongUse("embedded nodes keep their mempools only in memory, and all have restarted", NEEDS_LOGOS);
}

async function lookOn(
  tools: StepTools,
  node: string,
  txs: readonly Watched[],
  state: "pending" | "included" | "final",
): Promise<readonly Sight[]> {
  const view = viewOf(tools, node);
  if ("holds" in view) return [view];
  const ids = txs.map(({ id }) => id);
  const blocks = blocksWith(tools, view.tip, ids);
  // Only a wait for `pending` needs the mempool status of every transaction. The other waits ask only about
  // transactions that aren't in the chain, to describe where they are.
  const asked = state === "pending" ? ids : ids.filter((id) => !blocks.has(id));
  let pending: ReadonlySet<string>;
  try {
    const { client } = runningNode(tools, node);
    const statuses = asked.length > 0 ? await client.txStatus(asked, { signal: tools.ctx.signal }) : [];
    pending = new Set(asked.filter((_, index) => statuses[index]?.type === "pending"));
  } catch (thrown) {
    if (!(thrown instanceof CodedError) || !countsAsFailure(thrown)) throw thrown;
    return [{ holds: null, seen: errorText(thrown), nodes: [node] }];
  }
  return txs.map((tx) => {
    const block = blocks.get(tx.id);
    const isFinal = block !== undefined && block.height <= finalHeight(tools, view);
    const place = { block, isFinal, isPending: pending.has(tx.id) };
    const holds = { pending: place.isPending, included: block !== undefined, final: isFinal }[state];
    const needs = holds || (block && state === "final") ? undefined : needOf(tools, tx.issued, view, state);
    const seen = placeText(tools, tx, view, place);
    return { holds, seen, nodes: [node], isFinal: isFinal && !place.isPending, needs };
  });
}

function placeText(tools: StepTools, tx: Watched, view: NodeView, { block, isFinal, isPending }: Place): string {
  const has = `${view.node} has ${nameOf(tx)}`;
  if (block) {
    const final = isFinal ? "which is final" : `and is final up to height ${finalHeight(tools, view)}`;
    return `${has} ${isPending ? "in its mempool and " : ""}in the block at height ${block.height}, ${final}`;
  }
  const where = isPending ? "in its mempool, but not in its chain" : "neither in its mempool nor in its chain";
  const rival = tx.issued && finalRival(tools, tx.issued, view);
  const lost = rival ? `, and ${rival.label} has spent one of its notes in a final block` : "";
  return `${has} ${where} of height ${view.height}${tx.issued ? historyText(tx.issued) : ""}${lost}`;
}

function historyText(tx: Issued): string {
  const unsent = tx.sentDuring ? "" : `, and it was ${tx.wasRefused ? "refused" : "never submitted"}`;
  const cheap = tx.fee < tx.minFee ? `, and its fee lacks ${amountOf(tx.minFee - tx.fee)}` : "";
  return `${unsent}${tx.wasBlended ? ", and it was sent through Blend" : ""}${cheap}`;
}

function nameOf({ id }: { readonly id: string }): string {
  return `transaction ${id.slice(0, 8)}`;
}

export function mempoolWaits(tools: StepTools, nodes: readonly string[], check: Check): MempoolWaits {
  return {
    toHavePending(count, options) {
      const { text, has } = readQuantity("toHavePending", count, "pending transaction");
      const look = () =>
        askEach(tools, nodes, async ({ planned, client }) => {
          const { pendingItems } = await client.mempool({ signal: tools.ctx.signal });
          const seen = `${planned.name} has ${amountOf(pendingItems, "pending transaction")}`;
          return { holds: has(pendingItems), seen, needs: pendingItems === 0 ? "transaction" : undefined };
        });
      const blocks = blocksToInclude(tools);
      return check({ subject: nodesText(nodes), verb: `have ${text}`, nodes, blocks, options, look });
    },
  };
}

import { getOrMake } from "../../../core/get-or-make.ts";
import type { TxHash } from "../../chain/types.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import { branchOf, type ChainEvidence, type SeenEvent } from "./chain.ts";
import { foldProposals, logsNoBlock } from "./leaders.ts";
import type { Acceptance } from "./transactions.ts";

/**
 * Returns how long a transaction must have been pending before the run asks the nodes about it, in ms. A younger
 * transaction may still be on its way to them.
 */
export function tracedFromMs(slotMs: number): number {
  return Math.min(slotMs, 500);
}

/**
 * A pending transaction whose status the run asked the nodes for. If a node builds the transaction itself, it has a new
 * id each time it is sent.
 */
export interface Traced {
  readonly tx: TxHash;
  /** True if a node built it. */
  readonly isMade: boolean;
  readonly acceptances: readonly Acceptance[];
  readonly traces: readonly EventOf<"tx.traced">[];
  /** The blocks of all branches that contain it. */
  readonly blocks: readonly SeenEvent[];
}

export function foldTraces(events: readonly RunEvent[], chain: ChainEvidence): readonly Traced[] {
  const traced = new Map(
    [
      ...Map.groupBy(
        events.filter((event) => event.type === "tx.traced"),
        ({ tx }) => tx,
      ),
    ].map(([tx, traces]) => [
      tx,
      { tx, isMade: false, acceptances: [] as Acceptance[], traces, blocks: [] as SeenEvent[] },
    ]),
  );
  if (traced.size === 0) return [];
  for (const { tx, made, node, t, duplicate = false } of events.filter((event) => event.type === "tx.accepted")) {
    const one = traced.get(made ?? tx);
    if (!one) continue;
    one.isMade ||= made !== undefined;
    one.acceptances.push({ node, t, duplicate });
  }
  for (const block of chain.blocks.values()) for (const tx of block.txs) traced.get(tx)?.blocks.push(block);
  return [...traced.values()];
}

/**
 * The tolerance, in ms, for comparing the time of a mempool answer with the times at which the run observed the node's
 * chain and blocks.
 */
const SLACK_MS = 5_000;

type MempoolRules = Pick<EventOf<"mempool.rules">, "evictsWhenLeading" | "reportsIncluded">;

/**
 * Decides whether a healthy node may rightly answer that it doesn't know a transaction that was in its mempool earlier.
 */
export class Forgetting {
  readonly #rules: MempoolRules;
  readonly #chain: ChainEvidence;
  readonly #views: ReadonlyMap<string, readonly EventOf<"chain.view">[]>;
  readonly #events: readonly RunEvent[];
  readonly #branches = new Map<string, ReadonlySet<string>>();

  constructor(events: readonly RunEvent[], chain: ChainEvidence, rules: MempoolRules) {
    this.#rules = rules;
    this.#chain = chain;
    this.#views = Map.groupBy(
      events.filter((event) => event.type === "chain.view"),
      ({ node }) => node,
    );
    this.#events = events;
  }

  /**
   * Returns true if the node may have evicted a transaction from its mempool in this period. A leader does that with
   * transactions that aren't valid in the block that it builds.
   */
  mayHaveEvicted(node: string, from: number, to: number): boolean {
    if (!this.#rules.evictsWhenLeading) return false;
    if (logsNoBlock(this.#events, node)) return true;
    const own = foldProposals(this.#events).get(node) ?? [];
    return own.some(({ at, evicted }) => evicted !== 0 && at >= from - SLACK_MS && at <= to + SLACK_MS);
  }

  /**
   * Returns true if the transaction may have been in the node's own chain at this time, and nodes of this kind report
   * such a transaction as unknown.
   */
  mayHaveIncluded(node: string, { blocks }: Traced, t: number): boolean {
    if (this.#rules.reportsIncluded || blocks.length === 0) return false;
    const views = this.#views.get(node) ?? [];
    const first = Math.max(
      0,
      views.findLastIndex((view) => view.t <= t - SLACK_MS),
    );
    return views
      .slice(first)
      .filter((view) => view.t <= t + SLACK_MS)
      .some(({ tip }) => !this.#chain.blocks.has(tip) || blocks.some(({ block }) => this.#branch(tip).has(block)));
  }

  #branch(tip: string): ReadonlySet<string> {
    return getOrMake(
      this.#branches,
      tip,
      () =>
        new Set(
          branchOf(this.#chain.blocks, tip)
            .slice(-RECENT_BLOCKS)
            .map(({ block }) => block),
        ),
    );
  }
}

/** How many recent blocks to search. A transaction is resent long before its block is this deep. */
const RECENT_BLOCKS = 100;

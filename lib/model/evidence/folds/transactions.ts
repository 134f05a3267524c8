import { getOrMake } from "../../../core/get-or-make.ts";
import type { HeaderId, TxHash } from "../../chain/types.ts";
import type { RunEvent } from "../../events/events.ts";
import { type ChainEvidence, foldChain } from "./chain.ts";
import { foldFinality } from "./finality.ts";
import type { Draft, Start } from "./start.ts";

/** A node that accepted a transaction, and when, in ms on the run's clock. */
export interface Acceptance {
  readonly node: string;
  readonly t: number;
  /** True if the node already had the transaction. */
  readonly duplicate: boolean;
  /** The transaction's id, if the node built it. */
  readonly made?: TxHash;
}

export interface TxRefusal {
  /** False if the node didn't answer. Known only for transactions that are invalid on purpose. */
  readonly answered?: boolean;
  readonly node: string;
  readonly reason: string;
  /** True if no other node was asked afterwards. */
  readonly final: boolean;
  readonly t: number;
}

/** The history of one scheduled transaction, from its schedule to the chain. */
export interface TxLife extends Start {
  /** True if the transaction was skipped because the generator itself was late. */
  readonly missedByGenerator: boolean;
  /** The transaction's hash; null if it was never sent. */
  readonly tx: TxHash | null;
  /** The defect of a deliberately invalid transaction; null for valid ones. */
  readonly invalid: string | null;
  /** Nodes must refuse the transaction once their LIB reaches this height; null if they may accept it. */
  readonly refusedFrom: number | null;
  readonly acceptances: readonly Acceptance[];
  readonly refusals: readonly TxRefusal[];
  /** Orphaned blocks that contain the transaction. */
  readonly orphanedIn: readonly HeaderId[];
  /** Time when the transaction's block first became final on any node; null if it wasn't final in the window. */
  readonly finalAt: number | null;
}

/** Builds the history of every scheduled transaction, up to the event `untilSeq`. */
export function foldTransactions(events: readonly RunEvent[], untilSeq = Number.POSITIVE_INFINITY): readonly TxLife[] {
  const lives: Draft<TxLife>[] = [];
  const byWorkload = new Map<string, Map<number, Draft<TxLife>>>();
  const numbered = (workload: string) => getOrMake(byWorkload, workload, () => new Map<number, Draft<TxLife>>());
  // A transaction that every node refused may be submitted again under a new number. Responses belong to the latest.
  const byTx = new Map<TxHash, Draft<TxLife>>();
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "tx.planned") {
      const life = draft(event);
      lives.push(life);
      numbered(event.workload).set(event.n, life);
    }
    if (event.type === "tx.missed") {
      const life = numbered(event.workload).get(event.n);
      if (!life) continue;
      life.missed = event.why;
      life.missedByGenerator = event.generator ?? false;
      if (event.blocked) life.wasBlocked = true;
    }
    if (event.type === "tx.waited") {
      const life = numbered(event.workload).get(event.n);
      if (life) life.wasBlocked = true;
    }
    if (event.type === "tx.invalid") {
      const life = numbered(event.workload).get(event.n);
      if (!life) continue;
      life.invalid = event.kind;
      life.refusedFrom = event.refusedFrom ?? null;
    }
    if (event.type === "tx.submitted") {
      const life = numbered(event.workload).get(event.n);
      if (!life) continue;
      life.startedAt ??= event.t;
      life.tx = event.tx;
      life.askedOf = [...life.askedOf, event.node];
      byTx.set(event.tx, life);
    }
    if (event.type === "tx.accepted") {
      const life = byTx.get(event.tx);
      if (!life) continue;
      life.acceptances = [
        ...life.acceptances,
        { node: event.node, t: event.t, duplicate: event.duplicate ?? false, ...(event.made && { made: event.made }) },
      ];
      if (event.made === undefined) continue;
      life.tx = event.made;
      byTx.set(event.made, life);
    }
    if (event.type === "tx.refused") {
      const { node, reason, final, t, answered } = event;
      const life = byTx.get(event.tx);
      if (life)
        life.refusals = [...life.refusals, { node, reason, final, t, ...(answered !== undefined && { answered }) }];
    }
  }
  place(byTx, foldChain(events, untilSeq));
  const { finalAt } = foldFinality(events, untilSeq);
  for (const life of byTx.values()) life.finalAt = (life.block && finalAt(life.block.height)) ?? null;
  return lives;
}

/** Finds the blocks that contain the transactions. */
function place(byTx: ReadonlyMap<TxHash, Draft<TxLife>>, chain: ChainEvidence): void {
  for (const block of chain.blocks.values()) {
    for (const tx of block.txs) {
      const life = byTx.get(tx);
      if (!life) continue;
      if (chain.isCanonical(block.block)) life.block = block;
      else life.orphanedIn = [...life.orphanedIn, block.block];
    }
  }
}

/** A shared empty list saves memory, because a run can have hundreds of thousands of transactions. */
const NONE: readonly never[] = [];

function draft({ workload, n, intended }: { workload: string; n: number; intended: number }): Draft<TxLife> {
  return {
    workload,
    n,
    intended,
    startedAt: null,
    missed: null,
    missedByGenerator: false,
    tx: null,
    invalid: null,
    refusedFrom: null,
    askedOf: NONE,
    acceptances: NONE,
    refusals: NONE,
    block: null,
    orphanedIn: NONE,
    finalAt: null,
  };
}

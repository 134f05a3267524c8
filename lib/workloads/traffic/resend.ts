/** Decides when workloads resend a transaction, and records each attempt. */

import type { RunningNode } from "../../model/backend/cluster.ts";
import type { TxHash } from "../../model/chain/types.ts";
import { offerToNodes, type Refusal } from "./offer.ts";
import type { PlannedStart } from "./open-loop.ts";
import type { WorkloadStage } from "./stage.ts";

/** A transaction is sent again if this many blocks pass without including it. */
const PATIENCE_BLOCKS = {
  /** Resend early: a duplicate is harmless, and all later messages of the channel wait for this one. */
  "signed message": 2,
  "signed transfer": 3,
  operation: 4,
  /** Wait longer, because the node builds a new transaction for each attempt. */
  "built transaction": 5,
  /** Wait longest, because inclusion normally takes about three blocks, and each attempt makes a new message. */
  "built message": 8,
} as const;

/** Returns true if a transaction sent at the height `since` has waited so long that it is probably lost. */
export function isOverdue(what: keyof typeof PATIENCE_BLOCKS, since: number, height: number): boolean {
  return height - since >= PATIENCE_BLOCKS[what];
}

/** The delivery state of a transaction that may have to be resent. */
export interface Offered {
  /** True while the transaction is being offered to nodes. */
  offering: boolean;
  /** Height of the canonical chain when the transaction was last offered. */
  offeredAt: number;
  /** The last node that accepted the transaction; undefined if none has. */
  node: string | undefined;
  /** The time of that acceptance, in ms on the run's clock. */
  acceptedAt?: number;
}

interface Attempts<Accepted> {
  /** Returns the id by which events name the next attempt. */
  nextId(): TxHash;
  submit(node: RunningNode): Promise<Accepted | Refusal>;
  onAccepted?(answer: Accepted): void;
}

/** Offers a scheduled transaction to nodes, and records each attempt. Returns false if no node has ever accepted it. */
export async function offerScheduled<Accepted extends { readonly duplicate?: boolean; readonly made?: TxHash }>(
  { ctx, random, workload }: WorkloadStage,
  sent: Offered & PlannedStart,
  { nextId, submit, onAccepted }: Attempts<Accepted>,
): Promise<boolean> {
  const { clock, events, feed, signal } = ctx;
  const { n, intended } = sent;
  let tx = "";
  const submitting = (node: string) => {
    tx = nextId();
    events.emit("tx.submitted", { workload, n, tx, node, intended });
  };
  const refused = (node: string, reason: string, final: boolean) =>
    events.emit("tx.refused", { tx, node, reason, final });
  sent.offering = true;
  try {
    const taken = await offerToNodes(ctx, random, { avoid: sent.node, submitting, refused }, signal, submit);
    sent.offeredAt = feed.head().height;
    if (taken) {
      const { duplicate, made } = taken.answer;
      events.emit("tx.accepted", { tx, node: taken.node, ...(duplicate && { duplicate }), ...(made && { made }) });
      sent.node = taken.node;
      sent.acceptedAt = clock.now();
      onAccepted?.(taken.answer);
    } else if (sent.node === undefined && tx === "") {
      events.emit("tx.missed", { workload, n, intended, why: "no node was running to accept it" });
    }
    return sent.node !== undefined;
  } finally {
    sent.offering = false;
  }
}

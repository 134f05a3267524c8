import type { RunningNode } from "../../model/backend/cluster.ts";
import type { TxHash } from "../../model/chain/types.ts";
import { offerToNodes, type Refusal } from "./offer.ts";
import type { PlannedStart } from "./open-loop.ts";
import type { WorkloadStage } from "./stage.ts";

/** The last acceptance of a transaction. */
export interface Offered {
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
  const { clock, events, signal } = ctx;
  const { n, intended } = sent;
  let tx = "";
  const submitting = (node: string) => {
    tx = nextId();
    events.emit("tx.submitted", { workload, n, tx, node, intended });
  };
  const refused = (node: string, reason: string, final: boolean) =>
    events.emit("tx.refused", { tx, node, reason, final });
  const taken = await offerToNodes(ctx, random, { avoid: sent.node, submitting, refused }, signal, submit);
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
}

import { txHash } from "../../../model/chain/suite.ts";
import { submitTo } from "../offer.ts";
import type { PlannedStart } from "../open-loop.ts";
import type { WorkloadStage } from "../stage.ts";
import type { Forgery } from "./content.ts";

/** Submits an invalid transaction to every running node. */
export async function submitInvalid(
  { ctx, workload }: WorkloadStage,
  { n, intended }: PlannedStart,
  { kind, signed, refusedFrom }: Forgery,
): Promise<void> {
  const { cluster, events, signal } = ctx;
  const tx = txHash(signed.tx);
  const nodes = cluster.running();
  events.emit("tx.invalid", { workload, n, tx, kind, ...(refusedFrom !== null && { refusedFrom }) });
  for (const [i, node] of nodes.entries()) {
    const { name } = node.planned;
    events.emit("tx.submitted", { workload, n, tx, node: name, intended });
    const answer = await submitTo(node, signed, signal);
    if ("duplicate" in answer)
      events.emit("tx.accepted", { tx, node: name, ...(answer.duplicate && { duplicate: true }) });
    else {
      const final = i === nodes.length - 1;
      events.emit("tx.refused", { tx, node: name, reason: answer.refused, final, answered: !answer.isUnanswered });
    }
  }
  if (nodes.length > 0) return;
  events.emit("tx.missed", { workload, n, intended, why: "no node was running to receive it" });
}

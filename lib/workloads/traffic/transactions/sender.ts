import type { RunningNode } from "../../../model/backend/cluster.ts";
import { txHash } from "../../../model/chain/suite.ts";
import type { HeadChange } from "../../../model/feed.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { submitTo } from "../offer.ts";
import type { PlannedStart } from "../open-loop.ts";
import { offerScheduled } from "../resend.ts";
import { WorkloadStage } from "../stage.ts";
import { traceWaiting } from "../tracing.ts";
import type { Forgery } from "./content.ts";
import type { Transfer } from "./lane.ts";
import type { Lanes } from "./lanes.ts";

/** Offers transfers to nodes during one stage, and offers them again if a reorganisation or a node loses them. */
export class Sender extends WorkloadStage {
  readonly #lanes: Lanes;

  constructor(workload: string, ctx: RunContext, lanes: Lanes) {
    super(workload, ctx);
    this.#lanes = lanes;
  }

  /** Follows the chain while `main` runs. Calls `moved` after each change of the canonical chain. */
  during(main: () => Promise<void>, moved?: (change: HeadChange) => void): Promise<void> {
    return this.followChain(main, (change) => {
      const orphaned = this.#lanes.follow(change);
      traceWaiting(this, this.#lanes.underWay());
      for (const transfer of orphaned) this.send(transfer);
      for (const transfer of this.#lanes.overdue(this.ctx.feed.head().height)) this.send(transfer);
      moved?.(change);
    });
  }

  /** Offers a transfer to nodes in the background, unless it is already being offered. */
  send(transfer: Transfer): void {
    if (!transfer.offering) this.tasks.add(this.#offer(transfer));
  }

  /** Submits an invalid transaction to every running node, in the background. */
  sendInvalid(start: PlannedStart, forgery: Forgery): void {
    this.tasks.add(this.#submitToAll(start, forgery));
  }

  async #offer(transfer: Transfer): Promise<void> {
    const submit = (node: RunningNode) => submitTo(node, transfer.signed, this.ctx.signal);
    const isTaken = await offerScheduled(this, transfer, { nextId: () => transfer.tx, submit });
    if (!isTaken && transfer.height === null) this.#lanes.withdraw(transfer);
  }

  async #submitToAll({ n, intended }: PlannedStart, { kind, signed, refusedFrom }: Forgery): Promise<void> {
    const { cluster, events, signal } = this.ctx;
    const { workload } = this;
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
}

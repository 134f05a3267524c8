import { txHash } from "../../chain/suite.ts";
import type { TxHash } from "../../chain/types.ts";
import type { HeadChange } from "../../model/feed.ts";
import type { RunContext } from "../../model/run-context.ts";
import { offerTx, submitTo } from "../offer.ts";
import type { PlannedStart } from "../open-loop.ts";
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
    if (transfer.offering) return;
    transfer.offering = true;
    this.tasks.add(this.#offer(transfer));
  }

  /** Submits an invalid transaction to every running node, in the background. */
  sendInvalid(start: PlannedStart, forgery: Forgery): void {
    this.tasks.add(this.#submitToAll(start, forgery));
  }

  async #offer(transfer: Transfer): Promise<void> {
    const { events, feed, signal } = this.ctx;
    const { workload } = this;
    const { tx, n, intended } = transfer;
    let asked = 0;
    const submitting = (node: string) => {
      asked++;
      events.emit("tx.submitted", { workload, n, tx, node, intended });
    };
    const refused = (node: string, reason: string, final: boolean) =>
      events.emit("tx.refused", { tx, node, reason, final });
    try {
      const offer = { tx: transfer.signed, avoid: transfer.node, submitting, refused };
      const taken = await offerTx(this.ctx, this.random, offer, signal);
      if (taken) {
        this.#recordAccepted(tx, taken.node, taken.answer.duplicate);
        transfer.node = taken.node;
        transfer.acceptedAt = this.ctx.clock.now();
      } else if (transfer.node === undefined && transfer.height === null) {
        this.#lanes.withdraw(transfer);
        if (asked === 0) events.emit("tx.missed", { workload, n, intended, why: "no node was running to accept it" });
      }
      transfer.offeredAt = feed.head().height;
    } finally {
      transfer.offering = false;
    }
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
      if ("duplicate" in answer) this.#recordAccepted(tx, name, answer.duplicate);
      else {
        const final = i === nodes.length - 1;
        events.emit("tx.refused", { tx, node: name, reason: answer.refused, final, answered: !answer.isUnanswered });
      }
    }
    if (nodes.length > 0) return;
    events.emit("tx.missed", { workload, n, intended, why: "no node was running to receive it" });
  }

  #recordAccepted(tx: TxHash, node: string, duplicate: boolean): void {
    this.ctx.events.emit("tx.accepted", duplicate ? { tx, node, duplicate } : { tx, node });
  }
}

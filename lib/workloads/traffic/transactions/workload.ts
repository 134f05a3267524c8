import { txHash } from "../../../model/chain/suite.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { submitTo } from "../offer.ts";
import { type PlannedStart, type Stretch, steady, transactionLoop } from "../open-loop.ts";
import { Senders } from "../senders.ts";
import { WorkloadStage } from "../stage.ts";
import { recordMempoolRules } from "../tracing.ts";
import { type Tracked, Tracker } from "../tracker.ts";
import { Content, type Forgery } from "./content.ts";
import { keptForgeries } from "./kept-forgeries.ts";
import { walletSenders } from "./kept-wallets.ts";
import { Lanes } from "./lanes.ts";
import { LimitTrials, type ProbeWatch } from "./limit-trials.ts";
import { loadStages, staged } from "./load.ts";
import type { TransactionsOptions } from "./options.ts";
import { signingAhead, whileSigning } from "./signing.ts";

/** Sends transfers at a steady rate, in stages, or in search of the highest rate that the network sustains. */
export class TransactionsWorkload implements Workload {
  readonly name: string;
  readonly #options: TransactionsOptions;
  #tracker: Pick<Tracker<Tracked>, "resend" | "settle"> | undefined;

  constructor(name: string, options: TransactionsOptions) {
    this.name = name;
    this.#options = options;
  }

  async start(ctx: RunContext): Promise<void> {
    const { users, rate, per, stages, limit } = this.#options;
    const interval = blockIntervalMs(ctx.plan, ctx.nodeKind);
    const kept = ctx.nodeKind.chain?.keptWallets?.(ctx.plan);
    if (kept) {
      const keys = kept.keys.slice(0, users ?? kept.keys.length);
      const senders = new Senders(this.name, walletSenders(keys, this.#options, ctx), ctx.plan.consensus.k);
      this.#tracker = senders.tracker;
      await senders.drive(
        ctx,
        staged(loadStages(this.#options), interval),
        "wallet",
        keptForgeries(this.name, this.#options, kept, ctx),
      );
      return;
    }
    recordMempoolRules(ctx);
    const wallets = ctx.wallets.slice(0, users ?? ctx.wallets.length);
    const ahead = await signingAhead(this.#options, ctx, wallets, interval);
    const lanes = new Lanes(wallets, ctx.plan.consensus.k, ahead);
    const { tracker } = lanes;
    this.#tracker = tracker;
    const stage = new WorkloadStage(this.name, ctx);
    const content = new Content(this.#options, lanes, ctx);
    const loopOver = (stretch: Stretch, watch?: ProbeWatch) =>
      transactionLoop(ctx, this.name, {
        ...stretch,
        plan: (start) => watch?.planned(start),
        begin(start) {
          const invalid = content.invalid(start.n);
          if (invalid !== null) {
            stage.tasks.add(submitInvalid(stage, start, invalid));
            watch?.forget(start.n);
            return null;
          }
          const lane = lanes.take(ctx.feed.head().height);
          if (!lane) return `no wallet is free: all ${wallets.length} have a transaction that isn't in the chain yet`;
          const transfer = lane.next(start, content.recipient(lane));
          watch?.signed(transfer);
          tracker.send(stage, transfer);
          return null;
        },
      });
    if (limit !== null) {
      const search = new LimitTrials({ workload: this.name, ctx, limit, per, lanes, loopOver });
      await tracker.during(
        stage,
        () => whileSigning(ahead, () => search.run()),
        (change) => search.moved(change),
      );
      return;
    }
    const schedule =
      stages.length > 0
        ? staged(loadStages(this.#options), interval)
        : steady((per === "block" ? interval : 1_000) / rate);
    const loop = loopOver({ from: ctx.clock.now(), until: ctx.driveEnds, schedule });
    await tracker.during(
      stage,
      () => whileSigning(ahead, () => loop.run(ctx.signal)),
      () => loop.dispatch(),
    );
  }

  async resend(ctx: RunContext): Promise<void> {
    await this.#tracker?.resend(new WorkloadStage(this.name, ctx));
  }

  async settle(ctx: RunContext): Promise<void> {
    await this.#tracker?.settle(new WorkloadStage(this.name, ctx));
  }
}

/** Submits an invalid transaction to every running node. */
async function submitInvalid(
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

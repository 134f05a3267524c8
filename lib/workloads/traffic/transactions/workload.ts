import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { type Stretch, steady, transactionLoop } from "../open-loop.ts";
import { Senders } from "../senders.ts";
import { allIncluded, untilOver } from "../stage.ts";
import { recordMempoolRules } from "../tracing.ts";
import { Content } from "./content.ts";
import { keptForgeries } from "./kept-forgeries.ts";
import { walletSenders } from "./kept-wallets.ts";
import { Lanes } from "./lanes.ts";
import { LimitTrials, type ProbeWatch } from "./limit-trials.ts";
import { loadStages, staged } from "./load.ts";
import type { TransactionsOptions } from "./options.ts";
import { Sender } from "./sender.ts";
import { signingAhead, whileSigning } from "./signing.ts";

/** Sends transfers at a steady rate, in stages, or in search of the highest rate that the network sustains. */
export class TransactionsWorkload implements Workload {
  readonly name: string;
  readonly #options: TransactionsOptions;
  #lanes: Lanes | undefined;
  /** Used instead of lanes when the nodes manage the wallets. */
  #senders: Senders | undefined;

  constructor(name: string, options: TransactionsOptions) {
    this.name = name;
    this.#options = options;
  }

  async start(ctx: RunContext): Promise<void> {
    const { users, rate, per, stages, limit } = this.#options;
    const interval = blockIntervalMs(ctx.plan, ctx.nodeKind);
    const kept = ctx.nodeKind.chain?.keptWallets?.(ctx.plan);
    if (kept) {
      const senders = walletSenders(kept.keys.slice(0, users ?? kept.keys.length), this.#options, ctx);
      this.#senders = new Senders(this.name, senders);
      await this.#senders.drive(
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
    this.#lanes = lanes;
    const sender = new Sender(this.name, ctx, lanes);
    const content = new Content(this.#options, lanes, ctx);
    const loopOver = (stretch: Stretch, watch?: ProbeWatch) =>
      transactionLoop(ctx, this.name, {
        ...stretch,
        plan: (start) => watch?.planned(start),
        begin(start) {
          const invalid = content.invalid(start.n);
          if (invalid !== null) {
            sender.sendInvalid(start, invalid);
            watch?.forget(start.n);
            return null;
          }
          const lane = lanes.take(ctx.feed.head().height);
          if (!lane) return `no wallet is free: all ${wallets.length} have a transaction that isn't in the chain yet`;
          sender.send(lanes.open(lane, start, content.recipient(lane)));
          return null;
        },
      });
    if (limit !== null) {
      const search = new LimitTrials({ workload: this.name, ctx, limit, per, lanes, loopOver });
      await sender.during(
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
    await sender.during(
      () => whileSigning(ahead, () => loop.run(ctx.signal)),
      () => loop.dispatch(),
    );
  }

  async resend(ctx: RunContext): Promise<void> {
    await this.#senders?.resend(ctx);
    await this.#resendDuring(ctx, () => untilOver(ctx));
  }

  /** Resends lost transfers until the chain has all of them. */
  async settle(ctx: RunContext): Promise<void> {
    await this.#senders?.settle(ctx);
    await this.#resendDuring(ctx, (lanes) =>
      allIncluded(ctx, "transaction", () => {
        const left = lanes.underWay();
        return left[0] ? `${left.length} are missing, the first is ${left[0].tx}` : null;
      }),
    );
  }

  async #resendDuring(ctx: RunContext, wait: (lanes: Lanes) => Promise<void>): Promise<void> {
    const lanes = this.#lanes;
    if (!lanes) return;
    const sender = new Sender(this.name, ctx, lanes);
    await sender.during(async () => {
      lanes.resync(ctx.feed);
      for (const transfer of lanes.underWay()) if (transfer.node === undefined) sender.send(transfer);
      await wait(lanes);
    });
  }
}

import { getOrMake } from "../../../core/get-or-make.ts";
import type { Random } from "../../../core/random.ts";
import { type ChannelId, type MessageId, ZERO_ID } from "../../../model/chain/types.ts";
import type { BlockFeed } from "../../../model/feed.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { channelIdOf } from "../data-availability/channel.ts";
import { inscribe } from "../inscribe.ts";
import { steady } from "../open-loop.ts";
import { Senders, type TxSender } from "../senders.ts";
import { WorkloadStage } from "../stage.ts";
import { ratePerMs } from "../transactions/load.ts";
import { channelCount, type InscriptionsOptions } from "./options.ts";

/** Writes messages to channels in turn, at a steady rate. */
export class InscriptionsWorkload implements Workload {
  readonly name: string;
  readonly #options: InscriptionsOptions;
  #senders: Senders | undefined;

  constructor(name: string, options: InscriptionsOptions) {
    this.name = name;
    this.#options = options;
  }

  async start(ctx: RunContext): Promise<void> {
    const { rate, per, size } = this.#options;
    const interval = blockIntervalMs(ctx.plan, ctx.nodeKind);
    const count = channelCount(this.#options, interval);
    const senders = Array.from({ length: count }, (_, index) => channel(channelIdOf(this.name, index), size, ctx));
    this.#senders = new Senders(this.name, senders, ctx.plan.consensus.k);
    await this.#senders.drive(ctx, steady(1 / ratePerMs(rate, per, interval)), "channel");
  }

  async resend(ctx: RunContext): Promise<void> {
    await this.#senders?.tracker.resend(new WorkloadStage(this.name, ctx));
  }

  async settle(ctx: RunContext): Promise<void> {
    await this.#senders?.tracker.settle(new WorkloadStage(this.name, ctx));
  }
}

function channel(id: ChannelId, size: number, ctx: RunContext): TxSender {
  // Each retry gets new bytes: the December 2025 nodes never accept a transaction again once its block was orphaned.
  const streams = new Map<number, Random>();
  return {
    async send(node, { n }, signal) {
      const parent = lastMessage(ctx.feed, id);
      const inscription = getOrMake(streams, n, () => ctx.random(`inscription ${n}`)).bytes(size);
      const made = await inscribe(node, { channel: id, parent, inscription }, ctx, signal);
      return made.accepted ? { tx: made.tx } : { refused: `${made.status}: ${made.reason}` };
    },
  };
}

/** Returns a channel's latest message in the canonical chain. The next message must have it as its parent. */
function lastMessage(feed: BlockFeed, channel: ChannelId): MessageId {
  for (let block = feed.block(feed.head().id); block; block = feed.block(block.parent)) {
    const last = block.messages.findLast((message) => message.channel === channel);
    if (last) return last.id;
  }
  return ZERO_ID;
}

import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { OpenLoop, steady } from "../open-loop.ts";
import { allIncluded, untilOver } from "../stage.ts";
import { channelsOpened, type DataAvailabilityOptions } from "./capacity.ts";
import { type BlobLayout, Channel, channelIdOf } from "./channel.ts";
import { Delivery } from "./delivery.ts";

/**
 * If message ids aren't predictable, the first blob is delayed by this many blocks. A channel then can't accept a blob
 * until its opening inscription is in the chain.
 */
const OPENING_BLOCKS = 3;

/** Opens channels with inscriptions and writes blobs to them in turn, at a steady rate. */
export class DataAvailabilityWorkload implements Workload {
  readonly name: string;
  readonly #options: DataAvailabilityOptions;
  #channels: readonly Channel[] = [];
  #next = 0;

  constructor(name: string, options: DataAvailabilityOptions) {
    this.name = name;
    this.#options = options;
  }

  async start(ctx: RunContext): Promise<void> {
    const layout: BlobLayout = ctx.nodeKind.chain?.predictableMessageIds ? ctx.plan.da : null;
    const { pipeline, blobRate, blobSize } = this.#options;
    const count = channelsOpened(this.#options);
    // The chain of a snapshot may already have this workload's channels, and a channel can be opened only once.
    const owner = ctx.plan.snapshot ? `${this.name} after ${ctx.feed.head().id}` : this.name;
    const ids = Array.from({ length: count }, (_, index) => channelIdOf(owner, index));
    this.#channels = ids.map((id) => new Channel(id, pipeline, layout, ctx.plan.consensus.k));
    const delivery = new Delivery(this.name, ctx, this.#channels);
    const from = ctx.clock.now();
    const interval = blockIntervalMs(ctx.plan, ctx.nodeKind);
    const loop = new OpenLoop({
      clock: ctx.clock,
      from: layout === null ? from + OPENING_BLOCKS * interval : from,
      until: ctx.driveEnds,
      schedule: steady(interval / blobRate),
      patienceMs: ctx.plan.consensus.slotMs,
      plan: ({ n, intended }) => {
        const channel = ids[n % count] as string;
        ctx.events.emit("blob.planned", { workload: this.name, n, channel, intended, size: blobSize });
      },
      begin: ({ n, intended }) => {
        const channel = this.#channelWithRoom();
        if (!channel) return `no channel is free: all ${count} have reached their limit of pending messages`;
        const data = ctx.random(`payload ${n}`).bytes(blobSize);
        delivery.send(channel, channel.append({ type: "blob", n, data }, intended));
        return null;
      },
      miss: (start, why, generator) =>
        ctx.events.emit("blob.missed", {
          workload: this.name,
          ...start,
          why,
          ...(generator ? { generator } : { blocked: true }),
        }),
    });
    const main = () => {
      for (const channel of this.#channels) {
        const inscription = new TextEncoder().encode(`Test channel inscription ${channel.id}`);
        delivery.send(channel, channel.append({ type: "inscription", inscription }, ctx.clock.now()));
      }
      return loop.run(ctx.signal);
    };
    await delivery.during(main, () => loop.dispatch());
  }

  /** Returns the next channel, in round-robin order, that has room for another message. */
  #channelWithRoom(): Channel | undefined {
    for (let i = 0; i < this.#channels.length; i++) {
      const channel = this.#channels[(this.#next + i) % this.#channels.length] as Channel;
      if (!channel.hasRoom()) continue;
      this.#next = (this.#next + i + 1) % this.#channels.length;
      return channel;
    }
    return undefined;
  }

  async resend(ctx: RunContext): Promise<void> {
    await new Delivery(this.name, ctx, this.#channels).during(() => untilOver(ctx));
  }

  /** Resends lost messages until the chain has all of them. Those that no node ever accepted count as failed. */
  async settle(ctx: RunContext): Promise<void> {
    const delivery = new Delivery(this.name, ctx, this.#channels);
    const pending = () => {
      const left = this.#channels.flatMap((channel) => channel.underWay());
      return left[0] ? `${left.length} are missing; ${left[0].lastError ?? "a node accepted the first one"}` : null;
    };
    try {
      await delivery.during(() => allIncluded(ctx, "channel message", pending));
    } finally {
      delivery.giveUp();
    }
  }
}

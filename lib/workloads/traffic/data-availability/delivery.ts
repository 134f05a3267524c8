import { bytesToHex } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import type { Random } from "../../../core/random.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { blake2b256 } from "../../../model/chain/blake2b.ts";
import { txHash } from "../../../model/chain/suite.ts";
import type { BlobId, SignedTx } from "../../../model/chain/types.ts";
import { channelSigner } from "../../../model/chain/wallet.ts";
import type { HeadChange } from "../../../model/feed.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { inscribe } from "../inscribe.ts";
import { offerTx, requestError } from "../offer.ts";
import { WorkloadStage } from "../stage.ts";
import { Tracker } from "../tracker.ts";
import type { Channel, Content, Message } from "./channel.ts";

/**
 * Returns the timeout for a dispersal: five slots, plus 2 s for work that doesn't scale with the slot length. An
 * executor responds once every subnetwork has its share, which takes milliseconds while all nodes are up.
 */
function dispersalTimeoutMs(slotMs: number): number {
  return 5 * slotMs + 2_000;
}

type BlobContent = Extract<Content, { type: "blob" }>;

/** Delivers the channels' messages to nodes during one stage, and records the outcome. */
export class Delivery extends WorkloadStage {
  readonly #trackers: ReadonlyMap<Channel, Tracker<Message>>;
  readonly #executors: Random;

  constructor(workload: string, ctx: RunContext, channels: readonly Channel[]) {
    super(workload, ctx);
    this.#trackers = new Map(channels.map((channel) => [channel, this.#trackerOf(channel)]));
    this.#executors = ctx.random("executors");
  }

  #trackerOf(channel: Channel): Tracker<Message> {
    const tracker = new Tracker<Message>({
      attempt: (_, message) => this.#deliver(channel, message),
      // Tell the tracker only whether a message is in the chain. The channel itself tracks how deep its messages are,
      // and decides which are final.
      depthOf: (message) => (channel.isConfirmed(message) ? 0 : undefined),
      finalDepth: Infinity,
      // If only nodes can compute message ids, a message's parent id is unknown until the previous message is in the
      // chain.
      ...(this.ctx.nodeKind.chain?.predictableMessageIds && this.ctx.plan.da
        ? { kind: "signed message" }
        : { kind: "built message", senderOf: () => channel }),
    });
    for (const message of channel.unburied()) tracker.add(message);
    return tracker;
  }

  /** Follows the chain while `main` runs. Calls `moved` after each change of the canonical chain. */
  during(main: () => Promise<void>, moved?: () => void): Promise<void> {
    const follow = (change?: HeadChange) => {
      for (const [channel, tracker] of this.#trackers) {
        if (change) channel.follow(change);
        else channel.resync(this.ctx.feed);
        this.#recordUnanswered(channel);
        tracker.follow(this, change);
      }
    };
    follow();
    return this.followChain(main, (change) => {
      follow(change);
      moved?.();
    });
  }

  /** Delivers a new message in the background. */
  send(channel: Channel, message: Message): void {
    must(this.#trackers.get(channel), `the tracker of channel ${channel.id}`).send(this, message);
  }

  /** Records the messages that were never delivered. */
  giveUp(): void {
    const { events } = this.ctx;
    for (const channel of this.#trackers.keys()) {
      for (const { content, sentAt, lastError } of channel.underWay()) {
        if (sentAt !== null) continue;
        const why = lastError ?? "no node answered before the run settled";
        if (content.type === "inscription") events.emit("inscription.failed", { channel: channel.id, why });
        if (content.type === "blob") events.emit("blob.failed", { workload: this.workload, n: content.n, why });
      }
    }
  }

  /** Retries every half slot until a node accepts the message or it appears in the chain. */
  async #deliver(channel: Channel, message: Message): Promise<boolean> {
    const { clock, plan, signal } = this.ctx;
    while (!channel.isConfirmed(message)) {
      const { parent } = message;
      // Count the delivery only if the message still has the same parent. A reorganisation may have replaced the parent
      // during the request.
      if ((await this.#deliverOnce(channel, message)) && message.parent === parent) return true;
      await clock.sleep(plan.consensus.slotMs / 2, signal);
    }
    return false;
  }

  /** Records messages that reached the chain although no node acknowledged them. */
  #recordUnanswered(channel: Channel): void {
    const { events, feed, nodeKind } = this.ctx;
    for (const message of channel.takeUnanswered()) {
      const { content, id, blob, askedOf: node } = message;
      message.sentAt = feed.head().height;
      if (id === null || node === null) continue;
      if (content.type === "inscription") events.emit("inscription.accepted", { channel: channel.id, message: id });
      if (content.type !== "blob" || blob === null) continue;
      const idOf = nodeKind.blobCode?.().idOf;
      const data = message.earlier.find((bytes) => idOf?.(bytes) === blob) ?? content.data;
      this.#recordDispersed(message, { ...content, data }, blob, node);
    }
  }

  #recordDispersed({ id, recorded }: Message, { n, data }: BlobContent, blob: BlobId, node: string): void {
    const digest = bytesToHex(blake2b256(data));
    recorded.add(blob);
    this.ctx.events.emit("blob.dispersed", { workload: this.workload, n, blob, message: id, node, data: digest });
  }

  /**
   * Gives a message new bytes if real nodes may have seen it before. They never include the same message twice, even if
   * its dispersal failed or its block was abandoned.
   */
  #renew(channel: Channel, message: Message): void {
    const { content, askedOf, earlier, n } = message;
    if (askedOf === null || content.type === "buried" || this.ctx.nodeKind.chain?.predictableMessageIds) return;
    const { length } = content.type === "blob" ? content.data : content.inscription;
    channel.renew(message, this.ctx.random(`retry ${channel.id} ${n} ${earlier.length}`).bytes(length));
  }

  /**
   * Makes one attempt to deliver a message. A blob is first dispersed by an executor. After that the holders have its
   * shares, so a retry only resubmits the transaction.
   */
  async #deliverOnce(channel: Channel, message: Message): Promise<boolean> {
    const { content, sentAt } = message;
    if (content.type === "buried") return true;
    if (content.type === "inscription" && this.ctx.nodeKind.chain?.keptWallets) {
      this.#renew(channel, message);
      return this.#inscribeByNode(channel, message);
    }
    if (content.type === "blob" && sentAt === null) return this.#disperse(channel, message);
    const signed = channel.transactionOf(message);
    if (content.type === "inscription") return signed !== null && this.#inscribe(channel, message, signed);
    if (signed !== null && (await this.#offerAgain(channel, message, content.n, signed))) return true;
    return this.#disperse(channel, message);
  }

  async #inscribe(channel: Channel, message: Message, signed: SignedTx): Promise<boolean> {
    const { events } = this.ctx;
    const id = must(message.id, `the id of the inscription of channel ${channel.id}`);
    const fields = { workload: this.workload, channel: channel.id, message: id, tx: txHash(signed.tx) };
    const taken = await this.#offer(message, signed, (node) =>
      events.emit("inscription.submitted", { ...fields, node, intended: message.intended }),
    );
    if (taken) events.emit("inscription.accepted", { channel: channel.id, message: id });
    return taken;
  }

  /** Asks each running node once, in random order, to write an inscription from its own wallet. */
  async #inscribeByNode(channel: Channel, message: Message): Promise<boolean> {
    const { cluster, events, signal } = this.ctx;
    if (message.content.type !== "inscription") return true;
    const { inscription } = message.content;
    const id = must(message.id, `the id of the inscription of channel ${channel.id}`);
    const { parent, intended } = message;
    for (const node of this.random.shuffle(cluster.running())) {
      const { name } = node.planned;
      message.askedOf = name;
      try {
        const made = await inscribe(node, { channel: channel.id, parent, inscription }, this.ctx, signal);
        if (made.accepted) {
          const fields = { workload: this.workload, channel: channel.id, message: id, tx: made.tx };
          events.emit("inscription.submitted", { ...fields, node: name, intended });
          events.emit("inscription.accepted", { channel: channel.id, message: id });
          return true;
        }
        message.lastError = `${name}: ${made.status}: ${made.reason}`;
      } catch (thrown) {
        message.lastError = `${name}: ${requestError(thrown, signal)}`;
      }
    }
    return false;
  }

  #offerAgain(channel: Channel, message: Message, n: number, signed: SignedTx): Promise<boolean> {
    const { intended } = message;
    const fields = { workload: this.workload, n, channel: channel.id, intended };
    return this.#offer(message, signed, (node) => this.ctx.events.emit("blob.submitted", { ...fields, node }));
  }

  async #offer(message: Message, tx: SignedTx, record: (node: string) => void): Promise<boolean> {
    const submitting = (node: string) => {
      message.askedOf = node;
      record(node);
    };
    const refused = (node: string, reason: string) => {
      message.lastError = `${node}: ${reason}`;
    };
    const offer = { tx, avoid: message.askedOf ?? undefined, submitting, refused };
    return (await offerTx(this.ctx, this.random, offer, this.ctx.signal)) !== null;
  }

  /** Asks each running executor once, in random order, to disperse a blob. */
  async #disperse(channel: Channel, message: Message): Promise<boolean> {
    const { cluster } = this.ctx;
    const executors = cluster.running().filter(({ planned }) => planned.role === "executor");
    if (executors.length === 0) message.lastError = "no executor is running";
    for (const executor of this.#executors.shuffle(executors)) {
      if (channel.isConfirmed(message)) return true;
      this.#renew(channel, message);
      const { content } = message;
      if (content.type !== "blob" || (await this.#disperseOn(executor, channel, message, content))) return true;
    }
    return false;
  }

  async #disperseOn(executor: RunningNode, channel: Channel, message: Message, content: BlobContent): Promise<boolean> {
    const { events, plan, signal } = this.ctx;
    const node = executor.planned.name;
    const { intended, parent } = message;
    message.askedOf = node;
    events.emit("blob.submitted", { workload: this.workload, n: content.n, channel: channel.id, node, intended });
    try {
      const { blob } = await executor.client.disperse(
        { channel: channel.id, parent, signer: channelSigner().key, data: content.data },
        { timeoutMs: dispersalTimeoutMs(plan.consensus.slotMs), signal },
      );
      this.#recordDispersed(message, content, blob, node);
      return true;
    } catch (thrown) {
      message.lastError = `${node}: ${requestError(thrown, signal)}`;
      return false;
    }
  }
}

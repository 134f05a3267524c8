import { bytesToHex, concatBytes } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { blake2b256 } from "../../../model/chain/blake2b.ts";
import { encodeBlob } from "../../../model/chain/blob.ts";
import { messageId } from "../../../model/chain/suite.ts";
import { type BlobId, type ChannelId, type MessageId, type SignedTx, ZERO_ID } from "../../../model/chain/types.ts";
import { blobMessageId, signBlobOp, signInscription } from "../../../model/chain/wallet.ts";
import type { BlockFeed, HeadChange, SeenBlock } from "../../../model/feed.ts";
import { type Tracked, UNSENT } from "../tracker.ts";

export type Content =
  | { readonly type: "inscription"; readonly inscription: Uint8Array }
  | { readonly type: "blob"; readonly n: number; readonly data: Uint8Array }
  /** The message is final and will never be resent, so its bytes have been dropped. */
  | { readonly type: "buried" };

/** `n` is its position in the channel, from 0. `sentAt` is null until a node has accepted it. */
export interface Message extends Tracked {
  content: Content;
  /** Scheduled time, ms on the run's clock. */
  readonly intended: number;
  /** Id of the previous message. */
  parent: MessageId;
  /** The message's id; null until it is known. */
  id: MessageId | null;
  /** Id of the blob; null for an inscription, or until it is known. */
  blob: BlobId | null;
  /** The bytes of earlier attempts. Any of them may still reach the chain instead of the latest. */
  earlier: readonly Uint8Array[];
  /** The blobs whose dispersal was recorded. */
  readonly recorded: Set<BlobId>;
  /** The last node that the message was sent to; null if it was never sent. */
  askedOf: string | null;
  /** The error of the last failed delivery. */
  lastError: string | null;
}

/** The share counts that are needed to compute a blob's id; null if only the executor can compute it. */
export type BlobLayout = { readonly shares: number; readonly needed: number } | null;

/**
 * A channel as its only writer sees it: a list of messages, each of which refers to its predecessor. The order never
 * changes, so message i of the list is also message i in the canonical chain. Resending a message is harmless even if
 * an earlier attempt succeeded: all attempts name the same parent, so the chain takes only one.
 */
export class Channel {
  readonly id: ChannelId;
  readonly #window: number;
  readonly #layout: BlobLayout;
  readonly #messages: Message[] = [];
  /** Maximum number of messages that a reorganisation can remove. */
  readonly #reachable: number;
  #buried = 0;
  #unanswered: Message[] = [];
  /** The channel's messages in the canonical chain, oldest first. */
  #canonical: MessageId[] = [];

  /**
   * @param window maximum number of pending messages; more than one requires a layout
   * @param finalityDepth the chain's security parameter
   */
  constructor(id: ChannelId, window: number, layout: BlobLayout, finalityDepth: number) {
    this.id = id;
    this.#window = layout === null ? 1 : window;
    this.#layout = layout;
    this.#reachable = this.#window * (finalityDepth + 1);
  }

  hasRoom(): boolean {
    return this.#messages.length - this.#confirmed() < this.#window;
  }

  append(content: Content, intended: number): Message {
    const message: Message = {
      ...UNSENT,
      n: this.#messages.length,
      content,
      intended,
      parent: ZERO_ID,
      id: null,
      blob: null,
      earlier: [],
      recorded: new Set(),
      askedOf: null,
      lastError: null,
    };
    this.#messages.push(message);
    this.#link(message);
    return message;
  }

  /** Returns the messages that the canonical chain doesn't have, oldest first. */
  underWay(): readonly Message[] {
    return this.#messages.slice(this.#confirmed());
  }

  isConfirmed(message: Message): boolean {
    return message.n < this.#confirmed();
  }

  /** Returns the messages that can still be sent, oldest first. */
  unburied(): readonly Message[] {
    return this.#messages.slice(this.#buried);
  }

  /** Gives a message other bytes, and so another id, for its next attempt. */
  renew(message: Message, bytes: Uint8Array): void {
    const { content } = message;
    if (content.type === "buried") return;
    message.earlier = [...message.earlier, content.type === "blob" ? content.data : content.inscription];
    message.content = content.type === "blob" ? { ...content, data: bytes } : { ...content, inscription: bytes };
    this.#predict(message);
  }

  /** Returns messages that reached the chain although no node acknowledged them. Each is returned only once. */
  takeUnanswered(): readonly Message[] {
    const taken = this.#unanswered;
    this.#unanswered = [];
    return taken;
  }

  /** Applies a change of the canonical chain. */
  follow(change: HeadChange): void {
    const left = change.removed.flatMap((block) => this.#ownIn(block)).length;
    if (left > 0) this.#canonical.splice(-left);
    this.#extend(change.added.flatMap((block) => this.#ownIn(block)));
    // After a reorganisation, resend the pending messages at once. Real nodes forget a message once it was in a block,
    // so they won't include it again by themselves.
    if (left > 0 && this.#layout === null) for (const message of this.underWay()) message.sentAt = null;
    this.#bury();
  }

  #bury(): void {
    for (; this.#buried < this.#confirmed() - this.#reachable; this.#buried++) {
      const message = this.#messages[this.#buried];
      if (message) Object.assign(message, { content: { type: "buried" }, earlier: [] });
    }
  }

  /** Reads the whole channel from the feed, to catch up on chain changes that weren't followed. */
  resync(feed: BlockFeed): void {
    const blocks: SeenBlock[] = [];
    for (let block: SeenBlock | undefined = feed.head(); block; block = feed.block(block.parent)) blocks.push(block);
    this.#canonical = [];
    this.#extend(blocks.reverse().flatMap((block) => this.#ownIn(block)));
  }

  /** Adopts the message ids found in the chain and links later messages to them. */
  #extend(seen: SeenBlock["messages"]): void {
    for (const { id, blob } of seen) {
      const message = this.#messages[this.#canonical.length];
      this.#canonical.push(id);
      if (!message) continue;
      message.blob = blob;
      const isEarlierAttempt = this.#layout === null && blob !== null && !message.recorded.has(blob);
      if (message.sentAt === null || isEarlierAttempt) this.#unanswered.push(message);
      if (message.id === id) continue;
      message.id = id;
      for (const later of this.#messages.slice(this.#canonical.length)) this.#link(later);
    }
  }

  #link(message: Message): void {
    const before = this.#messages[message.n - 1];
    const parent = before ? (before.id ?? ZERO_ID) : ZERO_ID;
    if (message.parent === parent && message.id !== null) return;
    message.parent = parent;
    message.sentAt = null;
    this.#predict(message);
  }

  #predict(message: Message): void {
    const { content } = message;
    if (content.type === "inscription") message.id = messageIdIn(this.#inscription(message, content.inscription));
    if (content.type !== "blob") return;
    message.blob = this.#layout && encodeBlob(content.data, this.#layout.shares, this.#layout.needed).blob;
    const { blob, parent } = message;
    message.id = blob && blobMessageId({ channel: this.id, parent, blob, size: content.data.length });
  }

  /** Returns the transaction that writes the message to the chain; null if only a node can make it. */
  transactionOf(message: Message): SignedTx | null {
    const { content, blob, parent } = message;
    if (content.type === "inscription") return this.#inscription(message, content.inscription);
    if (content.type !== "blob" || this.#layout === null || blob === null) return null;
    return signBlobOp({ channel: this.id, parent, blob, size: content.data.length });
  }

  #inscription({ parent }: Message, inscription: Uint8Array): SignedTx {
    return signInscription({ channel: this.id, inscription, parent });
  }

  /** Returns the number of messages that the canonical chain has. */
  #confirmed(): number {
    return Math.min(this.#canonical.length, this.#messages.length);
  }

  #ownIn(block: SeenBlock): SeenBlock["messages"] {
    return block.messages.filter(({ channel }) => channel === this.id);
  }
}

function messageIdIn({ tx }: SignedTx): MessageId {
  return messageId(must(tx.ops[0], "the operation of a channel message"));
}

const text = new TextEncoder();

/**
 * Returns the id of a workload's channel `index`: `chn_wrkd`, 16 bytes for the workload, and the index as a big-endian
 * u64. The 16 bytes are zeros for a workload named after its kind, as in the Rust framework. For others, they are
 * the start of the name's BLAKE2b-256, which keeps the workloads' channels apart.
 */
export function channelIdOf(workload: string, index: number): ChannelId {
  const place = new Uint8Array(8);
  new DataView(place.buffer).setBigUint64(0, BigInt(index));
  const owner = workload === "data-availability" ? new Uint8Array(16) : blake2b256(text.encode(workload)).slice(0, 16);
  return bytesToHex(concatBytes(text.encode("chn_wrkd"), owner, place));
}

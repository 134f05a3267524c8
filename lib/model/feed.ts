import type { Transfer } from "./chain/encoding.ts";
import type { BlobId, ChannelId, HeaderId, Hex32, MessageId, TxHash } from "./chain/types.ts";

/** A block without the bodies of its transactions, as the feed keeps it for workloads and judgements. */
export interface SeenBlock {
  /** The id of the block's header. */
  readonly id: HeaderId;
  /** The id of the previous block. */
  readonly parent: HeaderId;
  /** The block's height, where the genesis block has height 0. */
  readonly height: number;
  /** The slot in which the block was made. */
  readonly slot: number;
  /** The hashes of the block's transactions. */
  readonly txs: readonly TxHash[];
  /** The messages that its transactions write to channels. */
  readonly messages: readonly { readonly channel: ChannelId; readonly id: MessageId; readonly blob: BlobId | null }[];
}

/** The parts of a block that every node kind can report. The height is derived from the parent's. */
export interface BlockOutline extends Omit<SeenBlock, "height"> {
  /** The key that signed the header. */
  readonly leaderKey: string;
  /**
   * Set if the header's key is new in each block, and so doesn't identify the leader. The node kind then finds the
   * leader from these values.
   */
  readonly election?: {
    readonly entropy: Hex32;
    /** The block's transfers, whose notes may win later slots. */
    readonly transfers: readonly Transfer[];
  };
  /** Number of transactions that `txs` lacks, because this program can't read them. */
  readonly unreadable?: number;
}

/** A change of the canonical chain. */
export interface HeadChange {
  /** The blocks that left the chain, newest first. */
  readonly removed: readonly SeenBlock[];
  /** The blocks that joined the chain, oldest first. */
  readonly added: readonly SeenBlock[];
}

/**
 * Collects all blocks that any node reports. The canonical chain is the longest chain of a running node, and between
 * equally long chains, the one whose tip has the smaller id. The feed follows every node, so it keeps working when a
 * node restarts.
 */
export interface BlockFeed {
  /**
   * Returns the newest block of the longest chain, or the genesis block (height 0) before the first block.
   * @example const { height } = feed.head();
   */
  head(): SeenBlock;
  /**
   * Returns a block of any branch, or undefined if no node has shown it.
   * @example const parent = feed.block(feed.head().parent);
   */
  block(id: HeaderId): SeenBlock | undefined;
  /**
   * Checks whether this block is in the canonical chain, which is the longest chain of any running node.
   * @example const isKept = feed.isCanonical(block.id);
   */
  isCanonical(id: HeaderId): boolean;
  /**
   * Returns the node that made a block, or null if neither the block's header nor a node's log has identified that node
   * yet.
   * @example const leader = feed.leaderOf(block.id);
   */
  leaderOf(id: HeaderId): string | null;
  /**
   * Calls `listener` after each change of the canonical chain. Returns a function that unsubscribes it.
   * @example const unsubscribe = feed.subscribe(({ removed }) => console.log(removed.length));
   */
  subscribe(listener: (change: HeadChange) => void): () => void;
  /**
   * Returns the number of blocks on top of the canonical block that contains this transaction, which is 0 for the tip.
   * Returns undefined if no canonical block contains the transaction.
   * @example const depths = block.txs.map((hash) => feed.txDepth(hash));
   */
  txDepth(tx: TxHash): number | undefined;
  /**
   * Returns the number of blocks on top of the canonical block that contains this message; undefined if no canonical
   * block contains it.
   */
  messageDepth(message: MessageId): number | undefined;
  /**
   * Returns each node's last report about its chain.
   * @example const views = feed.views();
   */
  views(): readonly NodeView[];
}

/** A node's last report about its chain. */
export interface NodeView {
  readonly node: string;
  /** The number of times that the node had been started when it made the report; 1 until its first restart. */
  readonly start: number;
  readonly tip: HeaderId;
  readonly height: number;
  readonly lib: HeaderId;
  /** The reason why the last request to the node failed; absent if it succeeded. */
  readonly silence?: string;
}

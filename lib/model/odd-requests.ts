import type { RunningNode } from "./backend/cluster.ts";
import type { ChannelId, HeaderId, NotePublicKey, TxHash } from "./chain/types.ts";
import type { SeenBlock } from "./feed.ts";
import type { NodeRequest } from "./node/node-client.ts";

/** JSON whose whole numbers can have any size. */
export type Value = string | number | bigint | boolean | null | readonly Value[] | { readonly [key: string]: Value };

/** The values that a sample request to a node's API can use, such as ids and keys. All of them come from this run. */
export interface RequestMaterial {
  readonly node: { readonly bound: Pick<RunningNode["bound"], "host" | "testingPort"> };
  readonly tip: HeaderId;
  readonly slot: number;
  /** A transaction of the chain, or an unknown id while the chain has none. */
  readonly tx: TxHash;
  /** The key of a wallet that nothing else uses. */
  readonly key: NotePublicKey;
  /** An id that nothing in the chain has. It is a valid key too. */
  readonly unknown: string;
  /** The fork digest that transactions must carry, if the node requires one. */
  readonly forkDigest?: string | undefined;
}

/**
 * The values that the requests for comparing the API answers of two builds can use. Here, `key` belongs to a wallet
 * that takes part in transfers.
 */
export interface ProbeMaterial extends RequestMaterial {
  /** Returns the block at this depth below the node's tip, or the first block if the chain is shorter. */
  belowTip(depth: number): SeenBlock;
  /** Returns the block at this depth below the node's last final block, or else the first block. */
  belowFinal(depth: number): SeenBlock;
  /**
   * The blocks that this round of requests asks about. In a short run, the rounds together cover all blocks of the
   * chain.
   */
  readonly blocks: readonly SeenBlock[];
  /** Those of `blocks` that aren't final, so that a node still has their ledgers. */
  readonly liveBlocks: readonly HeaderId[];
  /** The channels with recent messages. In the last round of requests, all channels that ever had a message. */
  readonly channels: readonly ChannelId[];
  /** The keys of the wallets that every node follows. */
  readonly keys: readonly NotePublicKey[];
  /** Set in the last round of requests of a short run, which has enough time to request the whole chain. */
  readonly isSurvey: boolean;
  /** The key of a wallet with several notes that nothing else uses. */
  readonly spareKey: NotePublicKey | undefined;
}

export interface RequestParts {
  readonly url?: Value | undefined;
  readonly body?: Value | undefined;
}

/** One route of a node's API, with a sample request whose fields the workload replaces with odd values. */
export interface RouteSample {
  readonly method: NodeRequest["method"];
  /**
   * The route's path. `{name}` stands for the field of that name in the request's `url`. The other fields of `url` form
   * the query string.
   */
  readonly path: string;
  /** Returns a sample request. It has only fields that the node reads. */
  sample?(material: RequestMaterial): RequestParts;
  /**
   * Returns the requests that a comparison sends to this route, keyed by names that describe their parameters. They
   * must not change the chain. The default for a GET route is its `sample`.
   */
  probes?(material: ProbeMaterial): Readonly<Record<string, RequestParts | RequestParts[]>>;
  /**
   * The fields of the answer that may differ from node to node, as paths such as `peers.*.id`. All other fields must be
   * equal on nodes that have the same tip, even fields that a later build adds.
   */
  readonly ownFields?: "all" | readonly string[];
  /**
   * Set if a node's local state, such as its mempool, decides whether it accepts the request, so that two healthy nodes
   * may answer differently.
   */
  readonly isOwnDecision?: true;
  /** Set if a node's local state also decides whether it answers with a server error. */
  readonly hasOwnErrors?: true;
  /**
   * Set if each request makes the node compute a proof or reserve a note, so that a comparison of builds sends only a
   * few.
   */
  readonly isCostly?: true;
  /** Set if a node pays for the request with a note of the wallet, which it may keep reserved even after a refusal. */
  readonly spendsNote?: true;
  /** For a payment that the node sends to the chain: the field that names who gets the change. */
  readonly changeField?: string;
  /** Set if the request claims the reward for one of the node's blocks. */
  readonly claimsReward?: true;
  /** Set if the answer is a stream with one value per line. */
  readonly lines?: "finite" | "endless";
  /**
   * The fields in a stream of blocks whose values depend on when the node received the block, and so may differ between
   * nodes.
   */
  readonly momentFields?: readonly string[];
  /** Set if the route gets only malformed requests, because others would change the node's settings or never end. */
  readonly onlyMalformed?: true;
  /** The HTTP status with which this route is designed to refuse invalid requests, if that status isn't a 4xx. */
  readonly refusesWith?: number;
  /** Returns true if a request is known to end the node. */
  isFatal?(request: RequestParts): boolean;
}

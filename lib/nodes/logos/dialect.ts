/** The differences between builds of the node. Each folder of `generations` describes the builds of one generation. */

import type { Json } from "../../model/json.ts";
import type { RenderedFile } from "../../model/node/node-program.ts";
import type { DownloadEncoding, PeerRules } from "../../model/peer.ts";
import type { KeyPair } from "../real/keys.ts";
import type { NetworkPlan } from "../real/network.ts";
import type { GenesisBlock, GenesisOrder } from "./files/genesis.ts";
import type { KeyedNode, NodeKeys } from "./keys.ts";
import type { NoteScheme } from "./note-scheme.ts";

/** The abilities that not every generation has. */
export type Ability =
  /** Transactions cost fees, wallets reserve notes, and a declaration lasts until it is withdrawn. */
  | "fees"
  /** Blocks name uncles. These builds also tell the phase of their start, and send transactions through Blend. */
  | "uncles"
  | "mining"
  /** The deployment file can schedule later eras, and transactions name the era's fork. */
  | "eras";

/** The keys of one node. */
export interface KeyRing extends NodeKeys {
  /** Further keys that the node pays from and leads with. */
  readonly wallets: readonly KeyPair[];
  /** Keys that the node only signs with. */
  readonly others: readonly KeyPair[];
}

/** The format of a node's own files and of its transactions, as opposed to the genesis and the deployment file. */
export interface NodeDialect {
  readonly notes: NoteScheme;
  readonly downloads: DownloadEncoding;
  /**
   * The forged blocks that reach their rule only by one way, or by none. A forged block has a false proof too, and a
   * node that checks this proof first never looks at the flaw.
   */
  readonly forgeWays?: Readonly<Partial<Record<keyof PeerRules["forges"], "gossip" | "download" | null>>>;
  /** Numbers the layout of the database. A node starts with an empty one beside a database of another layout. */
  readonly stateVersion?: number;
  /** False if the node knows only gRPC for OTLP, and so has no setting for the protocol. */
  readonly choosesProtocol: boolean;
  /** Set if a node's own file names the release that it was written for. The node rewrites a file that names none. */
  readonly namesVersion?: true;
  /** Spells a number of seconds. */
  duration(seconds: number): Json;
  /** Returns Kademlia's setting for the time between two searches for peers. */
  peerSearch(seconds: number): Json;
  /** Returns the settings and further files that give a node its keys. */
  keyFiles(keys: KeyRing): { readonly config: Json; readonly files: readonly RenderedFile[] };
  /** Returns the id of a provider's declaration. Absent if the node's file takes the declaration itself. */
  declarationId?(node: KeyedNode): string;
}

/** The format of all files of a build. */
export interface Dialect extends NodeDialect {
  readonly abilities: readonly Ability[];
  genesis(order: GenesisOrder): GenesisBlock;
  /**
   * Returns the deployment file without the plan's patch. All nodes must get the same file: nodes with different
   * parameters connect at first, but diverge later.
   * @param chain the chain's name, which also separates its messages from those of other networks
   */
  deployment(plan: NetworkPlan, chain: string, genesis: GenesisBlock): Json;
  /** The format of an older generation whose chain this build can continue, and its own format on such a chain. */
  readonly continues?: { readonly older: Dialect["genesis"]; readonly as: Dialect };
}

/** Rewrites the durations of a patch that are written as in release 0.2, such as `1.000000000`, so that it suits every build. */
export function respellDurations(patch: Json, dialect: NodeDialect): Json {
  return JSON.parse(JSON.stringify(patch), (_key, value) =>
    typeof value === "string" && /^\d+\.\d{9}$/.test(value) ? dialect.duration(Number(value)) : value,
  );
}

export function isWhole(dialect: NodeDialect): dialect is Dialect {
  return "abilities" in dialect;
}

/** Returns true if a build is known to have an ability. That is unknown if another tool writes its deployment file. */
export function isAbleTo(dialect: NodeDialect, ability: Ability): boolean {
  return isWhole(dialect) && dialect.abilities.includes(ability);
}

/**
 * The forms of the setting that makes a node push metrics: a mapping since 0.3.2, and a tagged variant before. The
 * mapping is tried first, because old nodes are sure to refuse it, whereas new ones might only ignore the variant.
 */
export const METRICS_FORMS = ["mapping", "variant"] as const;
export type MetricsForm = (typeof METRICS_FORMS)[number];

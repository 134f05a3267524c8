import type { RunningNode } from "./backend/cluster.ts";
import type { HeaderId, NotePublicKey, TxHash } from "./chain/types.ts";
import type { NodeRequest } from "./node/node-client.ts";

/** JSON whose whole numbers can have any size. */
export type Value = string | number | bigint | boolean | null | readonly Value[] | { readonly [key: string]: Value };

/** What a sample request can refer to. All of it belongs to the run. */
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

export interface RequestParts {
  readonly url?: Value | undefined;
  readonly body?: Value | undefined;
}

/** One route of a node's API, with a request whose fields the workload makes odd. */
export interface RouteSample {
  readonly method: NodeRequest["method"];
  /** `{name}` stands for the field of that name in `url`. Its other fields make the query. */
  readonly path: string;
  /** Has only fields that the node reads. */
  sample?(material: RequestMaterial): RequestParts;
  /** Set if a request that the node can read would change its settings, or never end. It gets only others. */
  readonly onlyMalformed?: true;
  /** The status with which this API refuses by design, if that isn't a 4xx. */
  readonly refusesWith?: number;
  /** Returns true if a request is known to end the node. */
  isFatal?(request: RequestParts): boolean;
}

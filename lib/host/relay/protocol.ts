import type { Address } from "../../model/backend/binding.ts";
import type { LinkCondition } from "../../model/conditions.ts";

/** A node that a relay serves. A port of 0 lets the system choose one. */
export interface RelayedNode {
  readonly name: string;
  /** The address at which the node listens for its peers, and from which it sends to them. */
  readonly source: Address;
  /** The relay address at which the node reaches each neighbour, by the neighbour's name. */
  readonly ends: Readonly<Record<string, Address>>;
  /** An extra port that all other nodes dial at one address. The node listens at `target`, and the others dial `at`. */
  readonly front?: { readonly target: Address; readonly at: Address };
  /**
   * The node's proxied TCP and UDP ports. Services and custom nodes dial them at `host` instead of the host in
   * `source`.
   */
  readonly gates?: { readonly host: string; readonly ports: readonly number[] };
  /** The address of the node's own time server. */
  readonly time?: Address;
}

/** The sockets of a relay. */
export interface RelaySpec {
  readonly seed: string;
  /** Lets the relay find out which node of this run is sending to a shared UDP or TCP proxy port. */
  readonly runId?: string;
  readonly nodes: readonly RelayedNode[];
  /** The address of this relay, and of each neighbour's relay. Set if other relays serve some of the neighbours. */
  readonly tunnel?: { readonly own: Address; readonly others: Readonly<Record<string, Address>> };
}

/** The faults that are currently active. */
export interface RelayFaults {
  readonly links: readonly LinkCondition[];
  /** Added to each node's time, in ms. */
  readonly clockOffsetsMs: Readonly<Record<string, number>>;
}

export const NO_RELAY_FAULTS: RelayFaults = { links: [], clockOffsetsMs: {} };

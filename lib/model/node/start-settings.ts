import type { Json } from "../plan.ts";

/** The settings that steps and upgrades choose for a node's starts, on top of the plan. */
export interface StartSettings {
  /** The nodes that it dials. By default, these are its neighbours in the layout. */
  readonly peers?: readonly string[];
  /** The peers from which it downloads the chain before it goes online. */
  readonly downloadFrom?: readonly string[];
  /**
   * Set if the node gives up its initial block download as quickly as it would with its default settings. Otherwise the
   * run configures it to keep trying.
   */
  readonly isImpatient?: true;
  /** Further arguments for its program. */
  readonly args?: readonly string[];
  /** Merged into its configuration, after the plan's patch. */
  readonly patch?: Json;
  /** The name of one of the plan's programs. By default, it is the program that the plan gives the node. */
  readonly program?: string;
}

/** The identity by which other nodes know a node. */
export interface NodeIdentity {
  readonly peerId: string;
  /** The multiaddress at which peers dial it, with its peer id. */
  readonly address: string;
  /** The multiaddress at which it listens for Blend, if it can be a provider. */
  readonly blendAddress?: string;
  /** Public keys in hex, as far as its kind has them. */
  readonly keys: { readonly [Name in "stake" | "fees" | "blend" | "blendSigning"]?: string };
}

import { apiUrlOf } from "../../../model/backend/binding.ts";
import type { NodeIdentity } from "../../../model/node/start-settings.ts";
import { kindName } from "../../../model/traits.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";

/** A node's ids, addresses and public keys. They are known before it starts, and never change. */
export interface Identity {
  /** The id by which other nodes know this node. */
  readonly peerId: string;
  /** The multiaddress at which other nodes connect to this node, including its peer id. */
  readonly address: string;
  /** The multiaddress at which the node listens for Blend, and which it declares as a provider. */
  readonly blendAddress: string;
  /** The base URL of the node's HTTP API, without a trailing slash. */
  readonly apiUrl: string;
  /** The key that owns the node's stake, in hex. */
  readonly stakeKey: string;
  /** The key that owns the notes from which the node pays fees, in hex. */
  readonly feeKey: string;
  /** The node's zero-knowledge key for Blend, in hex. */
  readonly blendKey: string;
  /** The Ed25519 key that identifies the node as a Blend provider, in hex. */
  readonly blendSigningKey: string;
}

/**
 * Adds the properties of {@link Identity} to a node. One that the node's kind lacks throws when it is read. They aren't
 * enumerable, so that printing or comparing the node doesn't throw.
 */
export function withIdentity<Node extends { readonly name: string }>(tools: StepTools, node: Node): Node & Identity {
  const { name } = node;
  const { bound, ctx } = tools;
  const lookUp = (property: string, pick: (identity: NodeIdentity) => string | undefined) => {
    const identity = bound.identityOf?.(name);
    const value = identity && pick(identity);
    if (value !== undefined) return value;
    throw wrongUse(
      `${kindName(ctx.nodeKind.name)} nodes have no ${property}`,
      "See docs/step-by-step.md for what each kind has.",
    );
  };
  const getters: Record<keyof Identity, () => string> = {
    peerId: () => lookUp("peerId", ({ peerId }) => peerId),
    address() {
      if (!ctx.cluster.node(name).bound.relay) return lookUp("address", ({ address }) => address);
      throw wrongUse(`${name} is behind relays, so each peer has another address for it`, "Use peers or connect.");
    },
    blendAddress: () => lookUp("blendAddress", ({ blendAddress }) => blendAddress),
    apiUrl: () => apiUrlOf(ctx.cluster.node(name).bound),
    stakeKey: () => lookUp("stakeKey", ({ keys }) => keys.stake),
    feeKey: () => lookUp("feeKey", ({ keys }) => keys.fees),
    blendKey: () => lookUp("blendKey", ({ keys }) => keys.blend),
    blendSigningKey: () => lookUp("blendSigningKey", ({ keys }) => keys.blendSigning),
  };
  for (const [property, get] of Object.entries(getters)) Object.defineProperty(node, property, { get });
  return node as Node & Identity;
}

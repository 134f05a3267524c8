import { apiUrlOf } from "../../../model/backend/binding.ts";
import type { NodeIdentity } from "../../../model/node/start-settings.ts";
import { kindName } from "../../../model/traits.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";

/** A node's ids, addresses and public keys. They are known before it starts, and never change. */
export interface Identity {
  /** The id by which its peers know it. */
  readonly peerId: string;
  /** The multiaddress at which other nodes dial it, with its peer id. */
  readonly address: string;
  /** The multiaddress at which it listens for Blend, and that its declaration names. */
  readonly blendAddress: string;
  /** The base URL of its API, without a final slash. */
  readonly apiUrl: string;
  /** The key with which it takes part in the lottery, in hex. */
  readonly stakeKey: string;
  /** The key whose notes pay its fees, in hex. */
  readonly feeKey: string;
  /** Its zero-knowledge key for Blend, in hex. */
  readonly blendKey: string;
  /** Its Ed25519 key for Blend, in hex. It identifies a provider. */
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
      "See docs/reference/steps-nodes.md for what each kind has.",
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

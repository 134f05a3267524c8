import * as v from "valibot";
import { must } from "../../core/errors.ts";

const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65535));

const addressSchema = v.object({ host: v.string(), port });
export type Address = v.InferOutput<typeof addressSchema>;

/** A node's addresses. They stay the same when it restarts. */
const boundNodeSchema = v.object({
  name: v.string(),
  /** IP address. Node configurations don't accept host names. */
  host: v.string(),
  /** Address to listen on, if `host` belongs to a Kubernetes Service instead of the node itself. */
  listen: v.optional(v.string()),
  apiPort: port,
  /** The base URL of an attached node's API, without a final slash, if it has TLS or a path. */
  apiUrl: v.optional(v.string()),
  testingPort: port,
  /** Port for connections between nodes. */
  peerPort: port,
  /**
   * The address and ports at which the runner reaches the node. Set only if the runner can't reach the address that the
   * node's peers use. The node then listens on all interfaces.
   */
  reach: v.optional(v.object({ host: v.string(), apiPort: port, testingPort: port })),
  /**
   * Set if the node's peer traffic passes through relays, the proxies that inject link faults. The node must then send
   * from the host `from`, and dial each neighbour at its address in `to`. Other nodes reach its Blend port at the
   * address `front`.
   */
  relay: v.optional(
    v.object({ from: v.string(), to: v.record(v.string(), addressSchema), front: v.optional(addressSchema) }),
  ),
  /**
   * The host of a proxy in front of the node's ports, if it has one. Services and custom nodes dial this host instead
   * of the node, so that the proxy can inject link faults.
   */
  gate: v.optional(v.string()),
  /** The node's own time server, as `HOST:PORT`. Set if faults shift its clock. */
  timeServer: v.optional(v.string()),
});
export type BoundNode = v.InferOutput<typeof boundNodeSchema>;

/**
 * The addresses of the nodes and the start time of the chain. The backend reserves them for a run before the nodes'
 * configuration files are generated.
 */
export const BindingSchema = v.object({
  runId: v.string(),
  /** The name of the chain, if a snapshot brought it from another run. By default it is `runId`. */
  chainId: v.optional(v.string()),
  /** Wall-clock time of slot 0, in ms since 1970: the time of the reservation plus 1 s. */
  chainStartMs: v.number(),
  /**
   * The original time of slot 0, as stored in the nodes' databases. Set only if the run starts from a snapshot and has
   * shifted the chain's start time.
   */
  firstStartMs: v.optional(v.number()),
  nodes: v.array(boundNodeSchema),
  /**
   * The addresses of the plan's services. A service is stored in the same form as a node, so its ports fill the three
   * port fields of a node, in order.
   */
  services: v.optional(v.array(boundNodeSchema)),
});
export type Binding = v.InferOutput<typeof BindingSchema>;

/**
 * Returns the addresses at which services and custom nodes dial a node. If the node has a proxy in front of its ports
 * (`gate`), they dial the proxy, so that link faults apply.
 */
export function asDialled(bound: BoundNode): BoundNode {
  return { ...bound, host: bound.gate ?? bound.host };
}

/** Returns a node's addresses. */
export function boundNode(binding: { readonly nodes: readonly BoundNode[] }, name: string): BoundNode {
  return must(
    binding.nodes.find((node) => node.name === name),
    `the address of ${name}`,
  );
}

/** Returns the URL at which this machine reaches a node's API. */
export function apiUrlOf(bound: BoundNode): string {
  const { host, apiPort } = bound.reach ?? bound;
  return bound.apiUrl ?? `http://${host.includes(":") ? `[${host}]` : host}:${apiPort}`;
}

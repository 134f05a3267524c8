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
   * The address and ports that the runner uses if it can't reach those that peers use. The node then listens on all
   * interfaces.
   */
  reach: v.optional(v.object({ host: v.string(), apiPort: port, testingPort: port })),
  /**
   * Set if relays carry the node's links. The node must send from the host `from`, and reaches each neighbour at its
   * address in `to`. All nodes reach its Blend port at `front`.
   */
  relay: v.optional(
    v.object({ from: v.string(), to: v.record(v.string(), addressSchema), front: v.optional(addressSchema) }),
  ),
  /** Set if a relay is in front of the node's ports: the host at which services and custom nodes reach them. */
  gate: v.optional(v.string()),
  /** The node's own time server, as `HOST:PORT`. Set if faults shift its clock. */
  timeServer: v.optional(v.string()),
});
export type BoundNode = v.InferOutput<typeof boundNodeSchema>;

/** The addresses and start time that the backend reserved for a run, before any file is rendered. */
export const BindingSchema = v.object({
  runId: v.string(),
  /** The name of the chain, if a snapshot brought it from another run. By default it is `runId`. */
  chainId: v.optional(v.string()),
  /** Wall-clock time of slot 0, in ms since 1970: the time of the reservation plus 1 s. */
  chainStartMs: v.number(),
  /** The original time of slot 0, as stored in the nodes' states. Set if a run from a snapshot has moved slot 0. */
  firstStartMs: v.optional(v.number()),
  nodes: v.array(boundNodeSchema),
  /** The addresses of the plan's services. A service's ports fill the three port fields of a node, in order. */
  services: v.optional(v.array(boundNodeSchema)),
});
export type Binding = v.InferOutput<typeof BindingSchema>;

/** Returns the addresses that services and custom nodes dial. These go through any gate, so that link faults apply. */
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

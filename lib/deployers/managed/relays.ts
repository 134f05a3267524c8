import type { RelayedNode, RelayFaults } from "../../host/relay/protocol.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { Capability } from "../../model/backend/capability.ts";
import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import { isService } from "../../model/service.ts";

/** What the relays (proxies between nodes) are used for in a run. */
export interface RelayTasks {
  /** True if the relays carry all packets between nodes, and so inject all link faults. */
  readonly links: boolean;
  /** True if the relays serve each node its own time. */
  readonly clocks: boolean;
  /**
   * Set if relays carry the connections of services and custom nodes. Maps the host of a service or node to its relay's
   * host.
   */
  readonly gateOf?: ((host: string) => string) | undefined;
}

/** Controls the relays of a run. */
export interface Relays extends RelayTasks {
  set(faults: RelayFaults, signal?: AbortSignal): Promise<void>;
  counts(node: string): Promise<readonly FilteredPeer[]>;
}

/**
 * Returns the jobs of the relays in a run; null if the run needs no relays.
 * @param relayed the faults that the backend can inject only with relays
 * @param holdsLayout true if relays must also keep nodes from connecting to anyone but their planned neighbours
 */
export function relayTasks(
  { plan: { topology }, nodeKind, needs }: Pick<DeployContext, "plan" | "nodeKind" | "needs">,
  relayed: readonly Capability[],
  holdsLayout = false,
): RelayTasks | null {
  if (!nodeKind.program.worksWithRelays) return null;
  const wanted = needs.filter((need) => relayed.includes(need));
  const nodes = topology.nodes.filter((node) => !isService(node));
  const isMesh = nodes.every(({ neighbours }) => neighbours.length === nodes.length - 1);
  const links = wanted.some((need) => need !== "clock.offset") || (holdsLayout && !isMesh);
  const clocks = wanted.includes("clock.offset");
  return links || clocks ? { links, clocks } : null;
}

/** Returns true if link faults may affect services or custom nodes. Their connections then need TCP proxies (gates). */
export function needsGates({ plan, nodeKind, needs }: Pick<DeployContext, "plan" | "nodeKind" | "needs">): boolean {
  const hasMembers = plan.services !== undefined || nodeKind.program.needsGates === true;
  return hasMembers && needs.some((need) => need.startsWith("link."));
}

/** Returns a node's addresses, together with the addresses of its relay. */
export function behindRelay(
  bound: BoundNode,
  { source, ends, front, gates, time }: RelayedNode,
  { links }: RelayTasks,
): BoundNode {
  return {
    ...bound,
    ...(links && { relay: { from: source.host, to: ends, ...(front && { front: front.at }) } }),
    ...(gates && { gate: gates.host }),
    ...(time && { timeServer: `${time.host}:${time.port}` }),
  };
}

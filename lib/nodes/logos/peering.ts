import { type Binding, type BoundNode, boundNode } from "../../model/backend/binding.ts";
import type { Json, Plan } from "../../model/plan.ts";
import { quic } from "../real/network.ts";

/** Returns true if the nodes must keep to the addresses that they were given: those of neighbours, or of relays. */
export function isConfined({ topology: { nodes } }: Plan, binding: Binding): boolean {
  return (
    nodes.some(({ neighbours }) => neighbours.length < nodes.length - 1) || binding.nodes.some(({ relay }) => relay)
  );
}

/**
 * Returns the address at which a node dials a neighbour. The address has no peer id, because the node would pass an
 * address with a peer id on to other nodes.
 */
export function addressOf(binding: Binding, node: string, neighbour: string): string {
  const { host, peerPort } = boundNode(binding, neighbour);
  const address = boundNode(binding, node).relay?.to[neighbour] ?? { host, port: peerPort };
  return quic(address.host, address.port);
}

/**
 * Returns the address that a node declares for Blend. All other nodes dial that address, so it must be a proxy's
 * address if link faults are to affect Blend.
 */
export function blendAddressOf({ host, testingPort, relay }: BoundNode): string {
  return relay?.front ? quic(relay.front.host, relay.front.port) : quic(host, testingPort);
}

/** Returns the setting for the addresses that a node dials when it starts. */
export function dialConfig(addresses: readonly string[]): Json {
  return { network: { backend: { initial_peers: addresses } } };
}

/** Returns the setting for a node's initial download. The node exits if none of these peers serves it. */
export function downloadConfig(peerIds: readonly string[]): Json {
  return { cryptarchia: { network: { bootstrap: { ibd: { peers: peerIds } } } } };
}

/**
 * Returns the settings that keep a node from finding peers by itself.
 * @param dialled the neighbours that it dials when it starts
 */
export function peeringConfig(
  dialect: { peerSearch(seconds: number): Json },
  binding: Binding,
  node: string,
  dialled: readonly string[],
): Json {
  const { relay } = boundNode(binding, node);
  const swarm = {
    ...(relay && { host: relay.from }),
    // Turn off the cache of peer addresses. Peers announce their real addresses, and a node that remembered them would
    // bypass the proxies that inject link faults.
    identify: { cache_size: 0 },
    // Kademlia has no setting that turns peer discovery off, and public addresses enter its routing table even with
    // manual inserts. So limit its packets to one byte, which is too small for any request.
    kademlia: { kbucket_inserts: "manual", ...(dialect.peerSearch(0) as object), max_packet_size: 1 },
  };
  return { network: { backend: { swarm, initial_peers: dialled.map((peer) => addressOf(binding, node, peer)) } } };
}

import { must } from "../../../core/errors.ts";
import { NO_RELAY_FAULTS, type RelayedNode, type RelayFaults } from "../../../host/relay/protocol.ts";
import { type Binding, type BoundNode, boundNode } from "../../../model/backend/binding.ts";
import type { FilteredPeer } from "../../../model/backend/cluster.ts";
import type { PlannedNode } from "../../../model/plan.ts";
import type { Launch } from "../../kubernetes/supervisor/protocol.ts";
import { behindRelay, type Relays, type RelayTasks } from "../../managed/relays.ts";
import { POD_PORTS } from "../objects.ts";
import type { SupervisedPod } from "./supervised-pod.ts";

/** A node behind a relay listens only on this address, so no packet can bypass the relay. */
const INSIDE = "127.0.0.1";
/** Relays reach each other at this UDP port of the Services. Nodes use the same port number only for TCP. */
const TUNNEL_PORT = POD_PORTS.apiPort;
const TIME_PORT = 18_084;
/** The relay's port for a node's first neighbour. The other neighbours get the following ports. */
const FIRST_END_PORT = 20_000;

/** The relays (fault-injecting proxies) of a run in a cluster. Each pod's supervisor runs one for its node. */
export class PodRelays implements Relays {
  readonly links: boolean;
  readonly clocks: boolean;
  /** The pod of each node. */
  readonly pods = new Map<string, SupervisedPod>();
  readonly #seed: string;
  #faults = NO_RELAY_FAULTS;

  constructor(seed: string, { links, clocks }: RelayTasks) {
    this.#seed = seed;
    this.links = links;
    this.clocks = clocks;
  }

  /** Returns a node's addresses, together with the addresses of its relay. */
  bind(node: PlannedNode, bound: BoundNode): BoundNode {
    return behindRelay(bound, this.#relayed(node), this);
  }

  /** Adds the relay and the active faults to a node's start instructions, because a new pod doesn't know the faults. */
  addTo(launch: Launch, node: PlannedNode, binding: Binding): Launch {
    const others = node.neighbours.map((peer) => [peer, { host: boundNode(binding, peer).host, port: TUNNEL_PORT }]);
    const tunnel = { own: { host: "0.0.0.0", port: TUNNEL_PORT }, others: Object.fromEntries(others) };
    const spec = { seed: this.#seed, nodes: [this.#relayed(node)], ...(this.links && { tunnel }) };
    return { ...launch, relay: { spec, faults: this.#faults } };
  }

  async set(faults: RelayFaults): Promise<void> {
    this.#faults = faults;
    await Promise.all([...this.pods.values()].map((pod) => pod.callIfUp("relay", faults)));
  }

  async counts(node: string): Promise<readonly FilteredPeer[]> {
    return (await must(this.pods.get(node), `the pod of ${node}`).callIfUp("relayed", { node })) ?? [];
  }

  #relayed({ name, neighbours }: PlannedNode): RelayedNode {
    const ends = this.links ? neighbours.map((peer, i) => [peer, { host: INSIDE, port: FIRST_END_PORT + i }]) : [];
    return {
      name,
      source: { host: INSIDE, port: POD_PORTS.peerPort },
      ends: Object.fromEntries(ends),
      ...(this.clocks && { time: { host: INSIDE, port: TIME_PORT } }),
    };
  }
}

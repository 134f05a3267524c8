import { getOrMake } from "../../core/get-or-make.ts";
import { deriveBytes } from "../../core/random.ts";
import { type Binding, boundNode } from "../../model/backend/binding.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { type NetworkPlan, walletNotes } from "../real/network.ts";
import { UNITS_PER_STAKE } from "../real/restrictions.ts";
import { type KeyedNode, serviceAddresses } from "./config.ts";
import { type Genesis, genesisOf, type Service } from "./genesis.ts";
import { nodeKeys, walletKeys } from "./keys.ts";

/** The parts of a network that can be computed without running the prover. */
export interface NomosNetwork {
  readonly nodes: ReadonlyMap<string, KeyedNode & PlannedNode>;
  readonly genesis: Genesis;
}

/** Derives the secret identity of a node from the run's public seed. */
export function identityOf(seed: string, name: string): Uint8Array {
  return deriveBytes(seed, "nomos", name);
}

const cache = new WeakMap<Binding, NomosNetwork>();

/** Creates the keys and the genesis. The result is cached for each set of addresses. */
export function networkOf({ seed, topology, wallets }: NetworkPlan, binding: Binding): NomosNetwork {
  return getOrMake(cache, binding, () => {
    const nodes = topology.nodes.map((node) => {
      const bound = boundNode(binding, node.name);
      // The APIs use TCP, so their port numbers are free for the two UDP services.
      const addresses = { ...bound, blendPort: bound.testingPort, daPort: bound.apiPort };
      return { ...node, addresses, keys: nodeKeys(identityOf(seed, node.name)) };
    });
    const services: readonly Service[] = nodes.some(({ role }) => role === "executor") ? ["DA", "BN"] : ["BN"];
    const stakes = nodes.map(({ keys, stake, addresses }) => ({
      keys,
      stake: stake * UNITS_PER_STAKE,
      addresses: serviceAddresses(addresses),
    }));
    const genesis = genesisOf(stakes, services, walletNotes(wallets, walletKeys(wallets.count)));
    return { nodes: new Map(nodes.map((node) => [node.name, node])), genesis };
  });
}

import { must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { deriveBytes } from "../../core/random.ts";
import { type Binding, type BoundNode, boundNode } from "../../model/binding.ts";
import type { Plan } from "../../model/plan.ts";
import { UNITS_PER_STAKE, UNITS_PER_TOKEN } from "../real/money.ts";
import { walletTokens } from "../wallet-tokens.ts";
import { type Addresses, type KeyedNode, serviceAddresses } from "./config.ts";
import { type Genesis, genesisOf, type Service } from "./genesis.ts";
import { nodeKeys, walletKeys } from "./keys.ts";

/** The parts of a plan that the files of nodes depend on. */
export type NomosPlan = Pick<Plan, "seed" | "consensus" | "topology" | "wallets">;

/** Everything that follows from a plan and its addresses without a proof. */
export interface NomosNetwork {
  readonly nodes: ReadonlyMap<string, KeyedNode>;
  readonly genesis: Genesis;
}

/** Derives the secret identity of a node from the run's public seed. */
export function identityOf(seed: string, name: string): Uint8Array {
  return deriveBytes(seed, "nomos", name);
}

const made = new WeakMap<Binding, NomosNetwork>();

/** Makes the keys and the genesis, once for each binding. */
export function networkOf({ seed, topology, wallets }: NomosPlan, binding: Binding): NomosNetwork {
  return getOrMake(made, binding, () => {
    const nodes = new Map(
      topology.nodes.map(({ name, role }): [string, KeyedNode] => [
        name,
        { role, addresses: addressesOf(boundNode(binding, name)), keys: nodeKeys(identityOf(seed, name)) },
      ]),
    );
    const services: readonly Service[] = topology.nodes.some(({ role }) => role === "executor") ? ["DA", "BN"] : ["BN"];
    const stakes = topology.nodes.map(({ name, stake }) => {
      const { keys, addresses } = must(nodes.get(name), `the keys of ${name}`);
      return { keys, stake: stake * UNITS_PER_STAKE, addresses: serviceAddresses(addresses) };
    });
    const keys = walletKeys(wallets.count);
    const notes = walletTokens(wallets).map((tokens, index) => ({
      value: tokens * UNITS_PER_TOKEN,
      pk: must(keys[index], `wallet ${index}`).public,
    }));
    return { nodes, genesis: genesisOf(stakes, services, notes) };
  });
}

/** The binding's ports are free for TCP and UDP alike, so each serves both. */
function addressesOf({ host, listen, apiPort, testingPort, peerPort }: BoundNode): Addresses {
  return { host, listen, apiPort, testingPort, peerPort, blendPort: testingPort, daPort: apiPort };
}

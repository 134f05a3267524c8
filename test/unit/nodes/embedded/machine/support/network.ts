import { randomStream } from "../../../../../../lib/core/random.ts";
import { VirtualClock } from "../../../../../../lib/deployers/simulation/virtual-clock.ts";
import type { LinkModel } from "../../../../../../lib/deployers/simulation/virtual-links.ts";
import { VirtualNetwork } from "../../../../../../lib/deployers/simulation/virtual-network.ts";
import { fastBlake2b } from "../../../../../../lib/model/chain/blake2b.ts";
import { buildGenesis } from "../../../../../../lib/model/chain/genesis.ts";
import { signerOf } from "../../../../../../lib/model/chain/keys.ts";
import type { ConsensusParams, DaParams, Genesis } from "../../../../../../lib/model/chain/types.ts";
import { leaderSecret, type Wallet, walletOf, walletSecret } from "../../../../../../lib/model/chain/wallet.ts";
import type { MachineConfig, Output } from "../../../../../../lib/nodes/embedded/machine/types.ts";
import { createSharedMemo, type SharedMemo } from "../../../../../../lib/nodes/embedded/machine/verifier.ts";

// Wait for the fast hash to compile. Synchronous tests would otherwise use the slow hash throughout.
await fastBlake2b;

/** Start of slot 0. Leaves time for nodes to start and connect. */
export const CHAIN_START = 1_000;
export const WALLET_VALUE = 100n;

export const CONSENSUS: ConsensusParams = { slotMs: 1_000, k: 10, f: 0.9, tieBreak: "smaller-id" };

export type Topology = "star" | "full" | "sparse";

/** The nodes of a test network and their common configuration. */
export interface Fixture {
  readonly names: readonly string[];
  readonly genesis: Genesis;
  readonly wallets: readonly Wallet[];
  readonly memo: SharedMemo;
  config(name: string): MachineConfig;
}

export interface FixtureOptions {
  readonly nodes: number;
  readonly wallets?: number;
  /** The number of executors among the nodes; 0 by default. */
  readonly executors?: number;
  readonly consensus?: Partial<ConsensusParams>;
  readonly topology?: Topology;
  /** Data-availability parameters; none by default. */
  readonly da?: Partial<DaParams>;
  readonly seed?: string;
}

const NO_DA: DaParams = { shares: 1, needed: 1, members: [[]], samples: 0 };

/** Derives keys, genesis and configurations from a seed. */
export function createFixture(options: FixtureOptions): Fixture {
  const { nodes, wallets: walletCount = 0, executors = 0, topology = "full", seed = "world" } = options;
  const names = Array.from({ length: nodes }, (_, i) =>
    i < nodes - executors ? `validator-${i}` : `executor-${i - (nodes - executors)}`,
  );
  const secrets = new Map(names.map((name) => [name, leaderSecret(seed, name)]));
  const wallets = Array.from({ length: walletCount }, (_, i) => walletOf(walletSecret(seed, i)));
  const genesis = buildGenesis({
    nodes: names.map((name) => ({ name, leaderKey: signerOf(secretOf(secrets, name)).key })),
    wallets: wallets.map(({ pk }) => ({ pk, value: WALLET_VALUE })),
  });
  const neighbours = neighboursOf(names, topology, seed);
  const da: DaParams = { ...NO_DA, ...options.da };
  return {
    names,
    genesis,
    wallets,
    memo: createSharedMemo(),
    config: (name) => ({
      identity: {
        name,
        role: name.startsWith("executor") ? "executor" : "validator",
        leaderSecret: secretOf(secrets, name),
      },
      genesis,
      consensus: { ...CONSENSUS, ...options.consensus },
      da,
      chainStart: CHAIN_START,
      neighbours: neighbours.get(name) ?? [],
    }),
  };
}

function secretOf(secrets: ReadonlyMap<string, Uint8Array>, name: string): Uint8Array {
  return secrets.get(name) ?? new Uint8Array(32);
}

/**
 * Returns each node's neighbours. `sparse` is a ring with two additional random links per node, to keep paths short.
 */
function neighboursOf(names: readonly string[], topology: Topology, seed: string): Map<string, string[]> {
  const sets = new Map(names.map((name) => [name, new Set<string>()]));
  const link = (a: string, b: string) => {
    if (a === b) return;
    sets.get(a)?.add(b);
    sets.get(b)?.add(a);
  };
  const random = randomStream(seed, "topology");
  names.forEach((name, i) => {
    if (topology === "star") link(name, names[0] as string);
    else if (topology === "full") for (const other of names) link(name, other);
    else {
      link(name, names[(i + 1) % names.length] as string);
      link(name, random.pick(names));
      link(name, random.pick(names));
    }
  });
  return new Map([...sets].map(([name, set]) => [name, [...set]]));
}

export interface NetworkOptions {
  readonly seed?: string;
  readonly link?: Partial<LinkModel>;
  readonly memo?: SharedMemo;
  readonly watch?: (node: string, output: Output) => void;
  /** Nodes to start at time 0; all by default. */
  readonly up?: readonly string[];
  /** Returns how far a node's clock is ahead of the common one, in ms. */
  readonly skew?: (name: string) => number;
}

/** Creates a network of a fixture's nodes with fast links, and starts it. */
export function createNetwork(
  fixture: Fixture,
  options: NetworkOptions = {},
): { network: VirtualNetwork; clock: VirtualClock } {
  const clock = new VirtualClock();
  const network = new VirtualNetwork({
    clock,
    seed: options.seed ?? "network",
    link: { delayMs: 20, jitterMs: 30, loss: 0, ...options.link },
    memo: options.memo ?? fixture.memo,
    ...(options.watch ? { watch: options.watch } : {}),
  });
  for (const name of fixture.names) network.add(fixture.config(name), options.skew?.(name) ?? 0);
  for (const name of options.up ?? fixture.names) network.start(name);
  return { network, clock };
}

/** Lets nodes reach only nodes in their own group. Those without one form a group together. */
export function partition(network: VirtualNetwork, groups: readonly (readonly string[])[]): void {
  const names = network.names();
  const groupOf = (name: string) => groups.findIndex((group) => group.includes(name));
  const cut = { delayMs: 0, jitterMs: 0, loss: 1, blocked: true };
  for (const name of names) {
    const others = names.filter((other) => groupOf(other) !== groupOf(name));
    network.impose(name, Object.fromEntries(others.map((other) => [other, cut])));
  }
}

/** Ends the partition. */
export function heal(network: VirtualNetwork): void {
  for (const name of network.names()) network.impose(name, {});
}

/** Returns the start time of a slot. */
export function slotTime(slot: number, slotMs = CONSENSUS.slotMs): number {
  return CHAIN_START + slot * slotMs;
}

import * as v from "valibot";
import type { Json } from "../json.ts";
import { NodeSettingsSchema } from "./node-settings.ts";

// The type is annotated because the inferred one would expand infinitely in declaration files.
const patch: v.GenericSchema<unknown, Json> = v.custom<Json>(
  (value) => typeof value === "object" && value !== null && !Array.isArray(value),
  "an object",
);

const from = (least: number) => v.pipe(v.number(), v.integer(), v.minValue(least));

/** Blend needs this many providers. With fewer, nodes spread their blocks by plain gossip. */
export const LEAST_PROVIDERS = 2;
/** The shortest inactivity period that nodes accept, in epochs. */
export const LEAST_INACTIVITY = 2;
/** The longest time from the start of a run to the genesis, in ms: one day. */
export const LATEST_GENESIS_MS = 86_400_000;

const blend = v.object({
  /** The number of nodes, from the first on, that the genesis declares as providers. Null for all. */
  providers: v.nullable(from(0)),
  /** The number of providers that a message passes. */
  layers: from(1),
  /** The longest time for which a provider holds a message back, in slots. */
  maxDelaySlots: from(1),
  /** With fewer providers than this, nodes fall back to plain gossip. */
  minProviders: from(LEAST_PROVIDERS),
  /** A provider that proves no activity for this many epochs is dropped. */
  inactivityEpochs: from(LEAST_INACTIVITY),
});
export type BlendSettings = v.InferOutput<typeof blend>;

/** The lengths of an epoch's three phases, each in units of k / f slots. */
const epoch = v.object({ stakeStabilization: from(1), nonceBuffer: from(1), nonceStabilization: from(1) });
export type EpochPhases = v.InferOutput<typeof epoch>;

const mining = v.object({
  /** The size of one mining reward in the first epoch, in the chain's smallest units. */
  reward: from(1),
  /** The number of such rewards that the pool holds at the genesis. */
  rewards: from(1),
  /** One of 2^difficulty attempts wins. */
  difficulty: from(1),
});
export type MiningSettings = v.InferOutput<typeof mining>;

const era = v.object({
  /** The epoch with which the era begins. */
  epoch: from(1),
  uncleWindow: v.optional(from(1)),
  /** The most transactions of a block, and the most bytes that they may take. */
  blockTransactions: v.optional(from(1)),
  blockBytes: v.optional(from(1)),
  /** The least value with which a provider can be declared. */
  minStake: v.optional(from(1)),
  /** Patch that is merged into the era's parameters. */
  patch: v.optional(patch),
});
export type Era = v.InferOutput<typeof era>;

export const TESTNET_NAMES = ["testnet-0.2", "testnet-0.3"] as const;
type TestnetName = (typeof TESTNET_NAMES)[number];

/**
 * The settings in which the public testnets differ from each other. Blend adjusts its difficulty so that a block has
 * about `transactionsPerBlock` transactions.
 */
export const TESTNETS = {
  "testnet-0.2": { k: 120, transactionsPerBlock: 512 },
  "testnet-0.3": { k: 1_000, transactionsPerBlock: 12 },
} as const satisfies Record<TestnetName, object>;

/** Returns the network that `publicNetwork` names. The meaning of `true` never changes, because stored plans have it. */
export function testnetName(publicNetwork: true | TestnetName): TestnetName {
  return publicNetwork === true ? "testnet-0.2" : publicNetwork;
}

/** Schema of the settings that `chainWith` makes. */
export const ChainDefinitionSchema = v.object({
  /** Set if the chain uses a public network's values for all settings that the scenario leaves out. */
  publicNetwork: v.optional(v.union([v.literal(true), v.picklist(TESTNET_NAMES)])),
  blend: v.optional(blend),
  epoch: v.optional(epoch),
  mining: v.optional(mining),
  /** The eras after the first, in order. Each keeps the parameters of the one before, unless it sets them. */
  eras: v.optional(v.array(era)),
  /**
   * For a genesis in the future: the time from when the run reserves its addresses until slot 0. Profiles don't scale
   * it.
   */
  genesisInMs: v.optional(v.pipe(v.number(), v.gtValue(0), v.maxValue(LATEST_GENESIS_MS))),
  /** For a genesis in the past: the time from slot 0 until the run reserves its addresses. Profiles don't scale it. */
  genesisAgoMs: v.optional(v.pipe(v.number(), v.gtValue(0), v.maxValue(LATEST_GENESIS_MS))),
  settings: v.optional(NodeSettingsSchema),
  /** Patch that is merged into the deployment file of all nodes. */
  deploymentPatch: v.optional(patch),
});
export type ChainDefinition = v.InferOutput<typeof ChainDefinitionSchema>;

export const DEFAULT_BLEND: BlendSettings = {
  providers: null,
  layers: 1,
  maxDelaySlots: 1,
  minProviders: LEAST_PROVIDERS,
  inactivityEpochs: LEAST_INACTIVITY,
};
export const DEFAULT_MINING: MiningSettings = { reward: 1_000_000, rewards: 1_000, difficulty: 1 };
export const DEFAULT_EPOCH: EpochPhases = { stakeStabilization: 3, nonceBuffer: 3, nonceStabilization: 4 };

/** The parts of a plan that decide its chain's providers and times. */
interface Network {
  readonly chain?: ChainDefinition | undefined;
  readonly consensus: { readonly k: number; readonly f: number };
  readonly topology: { readonly nodes: readonly { readonly name: string }[] };
}

/** Returns the names of the nodes that the genesis declares as Blend providers. */
export function providersOf({ chain, topology: { nodes } }: Network): readonly string[] {
  return chain?.blend ? nodes.slice(0, chain.blend.providers ?? nodes.length).map(({ name }) => name) : [];
}

/**
 * Returns the longest time for which Blend holds a block back, in slots; 0 without Blend. The block waits for its
 * sender's next round, and then at each layer.
 */
export function blendDelaySlots(plan: Network): number {
  const settings = plan.chain?.blend;
  if (!settings || providersOf(plan).length < settings.minProviders) return 0;
  return 1 + settings.layers * settings.maxDelaySlots;
}

/** Returns the number of slots in an epoch, for nodes that have epochs. */
export function epochSlots({ chain, consensus: { k, f } }: Network): number {
  const { stakeStabilization, nonceBuffer, nonceStabilization } = chain?.epoch ?? DEFAULT_EPOCH;
  return (stakeStabilization + nonceBuffer + nonceStabilization) * Math.floor(k / f);
}

/** Returns true if an era begins after one slot, and by another. That makes earlier transactions invalid. */
export function isEraBetween(plan: Network, after: number, until: number): boolean {
  const firstSlots = plan.chain?.eras?.map(({ epoch }) => epoch * epochSlots(plan)) ?? [];
  return firstSlots.some((slot) => after < slot && slot <= until);
}

/** Returns the limits that the plan sets for the block of a slot. A limit that it doesn't set is infinite. */
export function blockLimitsAt(plan: Network, slot: number): { readonly txs: number; readonly bytes: number } {
  const { eras = [], settings = {} } = plan.chain ?? {};
  const begun = eras.filter(({ epoch }) => epoch * epochSlots(plan) <= slot);
  return {
    txs: [settings, ...begun].flatMap((one) => one.blockTransactions ?? []).at(-1) ?? Infinity,
    bytes: begun.flatMap((one) => one.blockBytes ?? []).at(-1) ?? Infinity,
  };
}

/** The bytes of transactions that a real node's block usually holds. */
export const USUAL_BLOCK_BYTES = 2 * 2 ** 20;

/** Returns how many transactions of unknown size may fill a block under the plan's own limits. */
export function countFilling(plan: Network, slot: number): number {
  const { txs, bytes } = blockLimitsAt(plan, slot);
  return bytes < USUAL_BLOCK_BYTES ? 1 : txs;
}

/** Returns how long the nodes have to wait for slot 0. @param leastMs what the backend needs */
export function genesisDelayMs({ chain }: Pick<Network, "chain">, leastMs = 0): number {
  return Math.max(leastMs, chain?.genesisInMs ?? 0);
}

/** Returns the time of slot 0, counted from the reservation of the addresses. It is negative for a past genesis. */
export function genesisOffsetMs(plan: Pick<Network, "chain">, leastMs: number): number {
  const agoMs = plan.chain?.genesisAgoMs;
  return agoMs === undefined ? genesisDelayMs(plan, leastMs) : -agoMs;
}

/** Returns the time for which a node that starts in a running network may follow the chain without leading, in ms. */
export function bootstrapMs({ chain }: Pick<Network, "chain">): number {
  return chain?.settings?.bootstrapPeriodMs ?? 0;
}

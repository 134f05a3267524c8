import { type BlendSettings, DEFAULT_BLEND, TESTNETS, testnetName } from "../../../model/node/chain-definition.ts";
import type { Consensus } from "../../../model/node/node-chain.ts";
import type { Json } from "../../../model/plan.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import { isObject, merge } from "../../merge.ts";
import { epochConfig, type NetworkPlan } from "../../real/network.ts";
import { BLEND_FROM } from "../../real/restrictions.ts";
import { tagged } from "../../real/yaml.ts";
import type { Dialect } from "../dialect.ts";
import { ECONOMY } from "../economy.ts";
import { POOL, rewardRates, rewardSettings } from "../mining.ts";
import { LEARNING_RATE } from "../protocol.ts";
import type { GenesisBlock } from "./genesis.ts";

/**
 * The smallest uncle window that nodes accept; the public network has 12. A restarted node loads no blocks below its
 * last final one, and permanently refuses a block whose uncle branches off below that. A short window makes that rare.
 */
export const UNCLE_WINDOW = 1;

/** Keeps the nodes on plain gossip, even if some declare themselves as providers. */
export const NO_BLEND: BlendSettings = { ...DEFAULT_BLEND, minProviders: BLEND_FROM };
const PUBLIC_MIN_STAKE = 1_000_000_000;

/** Returns the minimum stake of a declaration. The wallets of `operations` can't meet the public network's minimum. */
export function minStakeOf({ chain, workloads = [] }: NetworkPlan): number {
  return chain?.publicNetwork && !workloads.some(isWorkloadThat("sendsOperations")) ? PUBLIC_MIN_STAKE : 1;
}

export const BLEND_WORK = {
  base_difficulty: 19,
  target_transactions_per_block: 512,
  max_step: 2,
  damping_num: 1,
  damping_den_offset: 1,
};
/**
 * Lowers the difficulty of Blend's proof of work. Each node mines a few solutions in every epoch, which would keep a
 * core busy at the usual difficulty.
 */
export const EASY_BLEND_WORK = { ...BLEND_WORK, base_difficulty: 8 };
/** Disables proof-of-work rewards, so that only stake produces blocks and income. */
const NO_REWARD = {
  minimum_difficulty: 19,
  ema_smoothing_factor: 9,
  ema_smoothing_precision: 10,
  target_claims_per_block: 100,
  rate_num: 0,
  rate_den: 1,
  pow_share: 0,
  share_den: 100,
  slot_window: 100,
};
const FIRST_REWARD = { reward_pool_genesis: POOL, epoch_reward_genesis: 1_000_000, target_claim_per_block: 1 };

/**
 * Returns the file that defines a chain. All nodes must get the same file: nodes with different parameters connect at
 * first, but diverge later.
 * @param chain the chain's name, which also separates its messages from those of other networks
 */
export function deploymentFile(dialect: Dialect, plan: NetworkPlan, chain: string, genesis: GenesisBlock): object {
  const file = merge(unpatched(dialect, plan, chain, genesis) as Json, plan.chain?.deploymentPatch);
  const eras = isObject(file) ? (file["eras"] ?? null) : null;
  if (!isObject(eras)) return file as object;
  // Convert the eras to a `Map`, because their keys must be numbers in the YAML file, and JSON has only string keys.
  const numbered = Object.entries(eras).map(
    ([key, era]) => [/^\d+$/.test(key) ? Number(key) : key, withTag(era, dialect.layout.eraTag)] as const,
  );
  return { ...(file as object), eras: new Map(numbered) };
}

/**
 * Adds the era's YAML tag unless the patch has one. A patch may omit the tag, so that it also works with releases that
 * have no tags.
 */
function withTag(era: Json, tag: string | undefined): Json {
  if (tag === undefined || !isObject(era)) return era;
  const { [`!${tag}`]: inside, ...rest } = era;
  return Object.keys(rest).some((key) => key.startsWith("!")) ? era : tagged(tag, merge(rest, inside));
}

function unpatched(dialect: Dialect, plan: NetworkPlan, chain: string, genesis: GenesisBlock): object {
  const blend = blendOf(dialect, plan);
  const cryptarchia = consensusOf(dialect, plan);
  const time = timeOf(dialect, plan.consensus);
  if (dialect.layout.hasEras) {
    return { eras: { 0: { blend, cryptarchia, time } }, genesis_block: genesis.document };
  }
  const protocol = (name: string) => `/${chain}/${name}/1.0.0`;
  return {
    blend: { ...blend, common: { ...blend.common, protocol_name: protocol("blend") } },
    network: {
      kademlia_protocol_name: protocol("kademlia"),
      identify_protocol_name: protocol("identify"),
      chain_sync_protocol_name: protocol("chain_sync"),
    },
    cryptarchia: { ...cryptarchia, gossipsub_protocol: protocol("cryptarchia"), genesis_block: genesis.document },
    time,
    mempool: { pubsub_topic: protocol("mempool") },
  };
}

function blendOf({ layout }: Dialect, { chain }: NetworkPlan): { readonly common: object; readonly core: object } {
  const settings = chain?.blend ?? (chain?.publicNetwork ? DEFAULT_BLEND : NO_BLEND);
  const common = { num_blend_layers: settings.layers, minimum_network_size: settings.minProviders };
  const scheduler = {
    cover: layout.statesEconomy
      ? { message_frequency_per_round: fraction(1), replication_factor: 0 }
      : { message_frequency_per_round: 1 },
    delayer: { maximum_release_delay_in_rounds: settings.maxDelaySlots },
  };
  const core = { scheduler, activity_threshold_sensitivity: 1 };
  if (!layout.hasRewards) {
    return {
      common: { ...common, data_replication_factor: chain?.publicNetwork ? 1 : 0 },
      core: { ...core, minimum_messages_coefficient: 1, normalization_constant: 1.03 },
    };
  }
  return {
    common: { ...common, network_absorption_in_rounds: 2, data_replication_factor: 1 },
    core: {
      ...core,
      target_peering_degree: 4,
      verification_rate_per_second: 156,
      edge_node_send_deadline_in_rounds: 1,
      core_handshake_deadline_in_rounds: 2,
      ...(layout.statesEconomy && { expected_deliveries_per_observation_window: 60 }),
    },
  };
}

function blendWorkOf({ chain }: NetworkPlan): object {
  if (!chain?.publicNetwork) return chain?.blend ? EASY_BLEND_WORK : BLEND_WORK;
  const { transactionsPerBlock } = TESTNETS[testnetName(chain.publicNetwork)];
  return { ...BLEND_WORK, target_transactions_per_block: transactionsPerBlock };
}

function consensusOf({ layout }: Dialect, plan: NetworkPlan): object {
  const { consensus, chain } = plan;
  const service = { inactivity_period: (chain?.blend ?? NO_BLEND).inactivityEpochs };
  const threshold = minStakeOf(plan);
  const window = chain?.settings?.uncleWindow ?? UNCLE_WINDOW;
  const reward = layout.statesEconomy
    ? { ...NO_REWARD, ...(chain?.mining && rewardRates(chain.mining, plan, NO_REWARD.target_claims_per_block)) }
    : { ...NO_REWARD, ...FIRST_REWARD, ...(chain?.mining && rewardSettings(chain.mining)) };
  return {
    epoch_config: epochConfig(chain?.epoch),
    security_param: consensus.k,
    slot_activation_coeff: fraction(consensus.f),
    learning_rate: chain?.settings?.learningRate ?? LEARNING_RATE,
    sdp_config: layout.statesEconomy
      ? { service_params: [service], min_stake: { threshold } }
      : {
          service_params: { BN: { ...service, ...(layout.hasRetention && { retention_period: 1 }), epoch: 0 } },
          min_stake: { threshold, timestamp: 0 },
        },
    ...(layout.earlyWindow && { [layout.earlyWindow]: window }),
    ...(layout.hasUncles &&
      layout.earlyWindow === undefined && {
        uncle_reference_window_in_block: window,
        pow_config: {
          blend: blendWorkOf(plan),
          ...(layout.hasRewards && { reward }),
        },
      }),
    ...(layout.statesEconomy && ECONOMY),
  };
}

/** Returns the deployment file's setting for the slot length, which is always a whole number of seconds. */
function timeOf({ layout: { slot } }: Dialect, { slotMs }: Consensus): object {
  const seconds = slotMs / 1_000;
  return slot === 1 ? { slot_duration_in_seconds: seconds } : { slot_duration: slot.replace("1", String(seconds)) };
}

/** The node reads both parts of a fraction as numbers of 32 bits. */
const MAX_PART = 2 ** 32 - 1;

/** Converts a number up to 1 to the simplest fraction that equals it, or else to the nearest one that the node can read. */
export function fraction(value: number): { readonly numerator: number; readonly denominator: number } {
  // These are the convergents of its continued fraction.
  let before = { numerator: 1, denominator: 0 };
  let best = { numerator: Math.floor(value), denominator: 1 };
  for (let rest = value % 1; best.numerator / best.denominator !== value; rest = (1 / rest) % 1) {
    const whole = Math.floor(1 / rest);
    const denominator = whole * best.denominator + before.denominator;
    if (!(denominator <= MAX_PART)) break;
    [before, best] = [best, { numerator: whole * best.numerator + before.numerator, denominator }];
  }
  return best;
}

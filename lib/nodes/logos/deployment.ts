import type { Consensus } from "../../model/node-chain.ts";
import { EPOCH_CONFIG } from "../real/network.ts";
import { BLEND_FROM } from "../real/restrictions.ts";
import type { Dialect } from "./dialect.ts";
import type { GenesisBlock } from "./genesis.ts";

const BLEND_SCHEDULER = { cover: { message_frequency_per_round: 1 }, delayer: { maximum_release_delay_in_rounds: 1 } };
const SERVICES = {
  service_params: { BN: { inactivity_period: 2, epoch: 0 } },
  min_stake: { threshold: 1, timestamp: 0 },
};
const BLEND_WORK = {
  base_difficulty: 19,
  target_transactions_per_block: 512,
  max_step: 2,
  damping_num: 1,
  damping_den_offset: 1,
};
/** Disables proof-of-work rewards, so that only stake produces blocks and income. */
const NO_REWARD = {
  reward_pool_genesis: 1_000_000_000,
  epoch_reward_genesis: 1_000_000,
  minimum_difficulty: 19,
  ema_smoothing_factor: 9,
  ema_smoothing_precision: 10,
  target_claims_per_block: 100,
  rate_num: 0,
  rate_den: 1,
  target_claim_per_block: 1,
  pow_share: 0,
  share_den: 100,
  slot_window: 100,
};

/**
 * Returns the file that defines a chain. All nodes must get the same file: nodes with different parameters connect at
 * first, but diverge later.
 * @param chain the chain's name, which also separates its messages from those of other networks
 */
export function deploymentFile(dialect: Dialect, consensus: Consensus, chain: string, genesis: GenesisBlock): object {
  if (dialect.deployment === "flat") return flatFile(dialect, consensus, chain, genesis);
  return { eras: new Map([[0, firstEra(dialect, consensus)]]), genesis_block: genesis.document };
}

function flatFile(dialect: Dialect, consensus: Consensus, chain: string, genesis: GenesisBlock): object {
  const protocol = (name: string) => `/${chain}/${name}/1.0.0`;
  const isNewer = dialect.genesis.root === "body_root";
  return {
    blend: {
      common: {
        num_blend_layers: 1,
        minimum_network_size: BLEND_FROM,
        protocol_name: protocol("blend"),
        data_replication_factor: 0,
      },
      core: {
        scheduler: BLEND_SCHEDULER,
        minimum_messages_coefficient: 1,
        normalization_constant: 1.03,
        activity_threshold_sensitivity: 1,
      },
    },
    network: {
      kademlia_protocol_name: protocol("kademlia"),
      identify_protocol_name: protocol("identify"),
      chain_sync_protocol_name: protocol("chain_sync"),
    },
    cryptarchia: {
      ...consensusOf(consensus),
      ...(isNewer && { uncle_reference_window_in_block: 12, pow_config: { blend: BLEND_WORK } }),
      gossipsub_protocol: protocol("cryptarchia"),
      genesis_block: genesis.document,
    },
    time: { slot_duration: slotOf(dialect, consensus) },
    mempool: { pubsub_topic: protocol("mempool") },
  };
}

function firstEra(dialect: Dialect, consensus: Consensus): object {
  return {
    blend: {
      common: {
        num_blend_layers: 1,
        minimum_network_size: BLEND_FROM,
        network_absorption_in_rounds: 2,
        data_replication_factor: 1,
      },
      core: {
        scheduler: BLEND_SCHEDULER,
        target_peering_degree: 4,
        verification_rate_per_second: 156,
        edge_node_send_deadline_in_rounds: 1,
        core_handshake_deadline_in_rounds: 2,
        activity_threshold_sensitivity: 1,
      },
    },
    cryptarchia: {
      ...consensusOf(consensus),
      uncle_reference_window_in_block: 12,
      pow_config: { blend: BLEND_WORK, reward: NO_REWARD },
    },
    time: { slot_duration: slotOf(dialect, consensus) },
  };
}

function consensusOf({ k, f }: Consensus): object {
  return {
    epoch_config: EPOCH_CONFIG,
    security_param: k,
    slot_activation_coeff: fraction(f),
    learning_rate: 0.5,
    sdp_config: SERVICES,
  };
}

/** Formats the slot length, which is always a whole number of seconds. */
function slotOf({ second }: Dialect, { slotMs }: Consensus): string {
  return second.replace("1", String(slotMs / 1_000));
}

/** Converts a decimal to a fraction in lowest terms. */
function fraction(decimal: number): { readonly numerator: number; readonly denominator: number } {
  const digits = String(decimal).split(".")[1]?.length ?? 0;
  const denominator = 10 ** digits;
  const numerator = Math.round(decimal * denominator);
  const common = gcd(numerator, denominator);
  return { numerator: numerator / common, denominator: denominator / common };
}

function gcd(a: number, b: number): number {
  return b === 0 ? a : gcd(b, a % b);
}

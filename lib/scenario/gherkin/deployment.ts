/** Reads a node's deployment file, and derives from it what the node must report about its eras. */
import { parse } from "yaml";
import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import { wrongUse } from "../../workloads/steps/failure.ts";
import type { StepNode } from "../../workloads/steps/nodes/step-node.ts";
import type { Stage } from "./stage.ts";

/** The rules of an era. Whole numbers are exact, because they are hashed. */
export interface Rules {
  readonly cryptarchia: { readonly max_transactions: bigint; readonly max_transactions_size: bigint };
}

export interface Deployment {
  readonly text: string;
  /** The rules of each era, by its first epoch. */
  readonly eras: Readonly<Record<string, Rules>>;
}

export async function deploymentOf({ steps }: Stage, node: StepNode): Promise<Deployment> {
  const { stdout: text } = await steps.ctx.$({ quiet: true })`cat ${node.folder}/deployment.yaml`;
  return { text, eras: parse(text, { logLevel: "error", intAsBigInt: true }).eras };
}

/** The width of a number in bytes, or the parts of a value in the order in which the node hashes them. */
type Layout = number | { readonly [key: string]: Layout };

const each = (layout: Layout, keys: string) => Object.fromEntries(keys.split(" ").map((key) => [key, layout]));
const RATIO = each(4, "numerator denominator");

/** The rules of the node's master, whose version is 1. */
const RULES: Layout = {
  blend: {
    common: each(8, "num_blend_layers minimum_network_size network_absorption_in_rounds data_replication_factor"),
    core: {
      scheduler: {
        cover: { message_frequency_per_round: RATIO, replication_factor: 8 },
        delayer: { maximum_release_delay_in_rounds: 8 },
      },
      ...each(8, "target_peering_degree verification_rate_per_second edge_node_send_deadline_in_rounds"),
      ...each(8, "core_handshake_deadline_in_rounds expected_deliveries_per_observation_window"),
      activity_threshold_sensitivity: 8,
    },
  },
  cryptarchia: {
    epoch_config: each(
      1,
      "epoch_stake_distribution_stabilization epoch_period_nonce_buffer epoch_period_nonce_stabilization",
    ),
    security_param: 4,
    ...each(RATIO, "slot_activation_coeff learning_rate"),
    uncle_reference_window_in_block: 4,
    max_uncles: 1,
    max_transactions: 2,
    max_transactions_size: 4,
    ...each(8, "root_window channel_withdraw_delay"),
    sdp_config: { service_params: { 0: { inactivity_period: 4 } }, min_stake: { threshold: 8 } },
    pow_config: {
      blend: {
        base_difficulty: 4,
        ...each(8, "target_transactions_per_block max_step"),
        ...each(4, "damping_num damping_den_offset"),
      },
      reward: {
        minimum_difficulty: 4,
        ...each(8, "ema_smoothing_factor ema_smoothing_precision target_claims_per_block rate_num rate_den"),
        ...each(8, "pow_share share_den slot_window"),
      },
    },
    execution_market: { max_gas_per_block: 8, ...each(RATIO, "fee_adjustment_rate ema_smoothing_factor") },
    storage_market: each(RATIO, "max_adjustment_factor ema_smoothing_factor"),
    block_rewards: {
      ...each(RATIO, "max_emission_rate min_emission_rate stake_target"),
      ...each(RATIO, "pooled_fees_target stake_deviation_weight pooled_fees_weight"),
      pooled_fees_window: 2,
      blend_share: RATIO,
    },
    gas_profile: {
      ...each(8, "transfer channel_config channel_inscribe channel_deposit channel_withdraw sdp_declare sdp_withdraw"),
      ...each(8, "sdp_active claim_pow_reward kilobyte note_set proof root buffered nullifier commitment signature"),
      user_step: 8,
    },
  },
  time: { slot_duration_in_seconds: 8 },
  mempool: each(8, "transaction_ttl_in_seconds retirement_grace_in_seconds"),
};

function encode(layout: Layout, value: unknown, name: string): number[] {
  if (typeof layout !== "number") {
    return Object.entries(layout).flatMap(([key, part]) => encode(part, Object(value)[key], key));
  }
  if (typeof value === "bigint")
    return Array.from({ length: layout }, (_, i) => Number((value >> BigInt(8 * i)) & 255n));
  const message = `the digests of this build's eras are unknown, because its rules have no whole number ${name}`;
  throw wrongUse(message, "Run the scenario on a build of the node's master.");
}

const hash = (domain: string, ...parts: readonly Uint8Array[]) =>
  blake2b256(concatBytes(new TextEncoder().encode(domain), ...parts));

/** Returns the fork digest of each era. It covers the genesis, and the rules of all eras up to that one. */
export function forkDigests({ eras }: Pick<Deployment, "eras">, genesis: string): string[] {
  const digests = Object.entries(eras).map(([epoch, rules]) => {
    const bytes = encode({ epoch: 4, version: 2, rules: RULES }, { epoch: BigInt(epoch), version: 1n, rules }, "");
    return hash("ERA_DIGEST_V1", Uint8Array.from(bytes));
  });
  return digests.map((_, last) =>
    bytesToHex(hash("FORK_DIGEST_V1", hexToBytes(genesis), ...digests.slice(0, last + 1))),
  );
}

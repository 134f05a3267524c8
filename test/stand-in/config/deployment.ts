import { bodyRoot, headerId } from "../chain/hashes.ts";
import type { Block, Header } from "../chain/types.ts";
import { isSince } from "../command/version.ts";
import { hex, nanoseconds, nanosecondsWithUnit } from "./common.ts";
import {
  any,
  type Decoded,
  DecodeError,
  type Decoder,
  decodeFile,
  float,
  integer,
  list,
  optional,
  or,
  type Place,
  parsed,
  record,
  string,
  struct,
  u32,
  u64,
} from "./decode.ts";
import { transaction } from "./transaction.ts";

const protocol = parsed((text) => {
  if (!text.startsWith("/")) throw new Error("invalid protocol: string does not start with a forward slash");
  return text;
});

const nonzero32 = integer("a nonzero u32", 2 ** 32 - 1, 1);
const nonzero64 = integer("a nonzero u64", 2 ** 64, 1);

const minimumNetworkSize: Decoder<number> = (value, place) => {
  const size = u64(value, place);
  if (size >= 2) return size;
  const rule = "The value must be greater or equal to 2. Expected valid MinimumNetworkSize";
  throw new DecodeError(`MinimumNetworkSize is too small. ${rule}`, place.path);
};

const slotDuration: Decoder<number> = (value, place) => {
  const length = (isSince("0.3.3") ? nanosecondsWithUnit : nanoseconds)(value, place);
  if (length >= 1_000_000_000n) return Number(length) / 1e6;
  const [size, unit] = length >= 1_000_000n ? [1e6, "ms"] : length >= 1_000n ? [1e3, "µs"] : [1, "ns"];
  throw new DecodeError(`Minimal duration is 1s but got ${Number(length) / Number(size)}${unit}`, place.path);
};

const header = {
  parent_block: hex(),
  slot: u64,
  body_root: hex(),
  proof_of_leadership: struct({
    proof: hex(256),
    entropy_contribution: hex(),
    leader_key: hex(),
    voucher_cm: hex(),
  }),
};

/** Decodes a genesis block, using the given struct for its header. */
const genesisWith =
  (decodeHeader: Decoder<Omit<Header, "id">>): Decoder<Block> =>
  (value, place) => {
    const parts = {
      header: decodeHeader,
      signature: hex(128),
      uncle_headers: list(any),
      transactions: list(transaction),
    };
    const { header: own, transactions } = struct(parts)(value, place);
    const { parent_block, slot, body_root, proof_of_leadership } = own;
    if (transactions.length !== 1) throw new DecodeError("genesis block must contain exactly one transaction");
    if (slot !== 0) throw new DecodeError("expected genesis slot");
    if (body_root !== bodyRoot(transactions)) {
      throw new DecodeError("Body root mismatch: calculated body does not match header");
    }
    const rest = { parent_block, slot, body_root, proof_of_leadership };
    return { header: { id: headerId(rest), ...rest }, transactions };
  };

const consensus = {
  epoch_config: struct({
    epoch_stake_distribution_stabilization: u64,
    epoch_period_nonce_buffer: u64,
    epoch_period_nonce_stabilization: u64,
  }),
  security_param: nonzero32,
  slot_activation_coeff: struct({ numerator: u64, denominator: u64 }, "NonNegativeRatio"),
  learning_rate: float,
  sdp_config: struct({
    service_params: record(struct({ inactivity_period: u64, epoch: u64 })),
    min_stake: struct({ threshold: u64, timestamp: u64 }),
  }),
  faucet_pk: or(optional(string), null),
};
const blendWork = struct({
  base_difficulty: u64,
  target_transactions_per_block: u64,
  max_step: u64,
  damping_num: u64,
  damping_den_offset: u64,
});
const scheduler = struct({
  cover: struct({ message_frequency_per_round: float }),
  delayer: struct({ maximum_release_delay_in_rounds: u64 }),
});

/** The deployment file of releases up to 0.3.0. */
const flat = struct({
  blend: struct({
    common: struct({
      num_blend_layers: u64,
      minimum_network_size: minimumNetworkSize,
      protocol_name: protocol,
      data_replication_factor: u64,
    }),
    core: struct({
      scheduler,
      minimum_messages_coefficient: u64,
      normalization_constant: float,
      activity_threshold_sensitivity: u64,
    }),
  }),
  network: struct({
    kademlia_protocol_name: protocol,
    identify_protocol_name: protocol,
    chain_sync_protocol_name: protocol,
  }),
  cryptarchia: struct({
    ...consensus,
    uncle_reference_window_in_block: u64,
    pow_config: struct({ blend: blendWork }),
    gossipsub_protocol: protocol,
    genesis_block: genesisWith(struct({ version: string, ...header })),
  }),
  time: struct({ slot_duration: slotDuration }),
  mempool: struct({ pubsub_topic: string }),
});

const era = struct({
  blend: struct({
    common: struct({
      num_blend_layers: nonzero64,
      minimum_network_size: minimumNetworkSize,
      network_absorption_in_rounds: nonzero64,
      data_replication_factor: u64,
    }),
    core: struct({
      scheduler,
      target_peering_degree: nonzero32,
      verification_rate_per_second: nonzero32,
      edge_node_send_deadline_in_rounds: nonzero64,
      core_handshake_deadline_in_rounds: nonzero64,
      activity_threshold_sensitivity: u64,
    }),
  }),
  cryptarchia: struct({
    ...consensus,
    uncle_reference_window_in_block: nonzero32,
    pow_config: struct({
      blend: blendWork,
      reward: struct({
        reward_pool_genesis: u64,
        epoch_reward_genesis: u64,
        minimum_difficulty: u64,
        ema_smoothing_factor: u64,
        ema_smoothing_precision: nonzero64,
        target_claims_per_block: nonzero64,
        rate_num: u64,
        rate_den: nonzero64,
        target_claim_per_block: nonzero64,
        pow_share: u64,
        share_den: nonzero64,
        slot_window: nonzero64,
      }),
    }),
  }),
  time: struct({ slot_duration: slotDuration }),
});

/** Decodes the map of eras, keyed by their first epoch. So far, releases support only one era. */
const onlyEra: Decoder<Decoded<typeof era>> = (value, place) => {
  const eras = record(era, u32)(value, place);
  const [first, ...others] = Object.entries(eras);
  if (!first) throw new DecodeError("the era schedule must contain at least one era");
  const [epoch, parameters] = first;
  if (epoch !== "0") throw new DecodeError(`the first era must start at epoch 0, not at epoch ${epoch}`);
  if (!others.length) return parameters;
  throw new DecodeError(`schedules of more than one era are not supported yet, got ${others.length + 1} eras`);
};
const inEras = struct({ eras: onlyEra, genesis_block: genesisWith(struct(header)) });

/** Decodes the deployment file of releases since 0.3.1, and converts it to the older layout. */
const sinceEras = (value: unknown, place: Place) => {
  const { eras, genesis_block } = inEras(value, place);
  return { ...eras, cryptarchia: { ...eras.cryptarchia, genesis_block } };
};

export type Deployment = Decoded<typeof flat> | Decoded<typeof sinceEras>;
export const decodeDeployment = (value: unknown): Deployment =>
  isSince("0.3.1") ? decodeFile(sinceEras, value) : decodeFile(flat, value);

/** Reads the genesis time from the chain parameters in the first inscription. */
export function genesisTime(block: Block): number {
  const inscription = block.transactions[0]?.ops.find((op) => op.opcode === 17);
  const bytes = Buffer.from(inscription?.payload.inscription ?? "", "hex");
  const start = 1 + (bytes[0] ?? 0);
  if (bytes.length < start + 4) throw new DecodeError("genesis block must name its time");
  return bytes.readUInt32LE(start) * 1_000;
}

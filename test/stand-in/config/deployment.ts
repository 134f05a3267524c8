import { bodyRoot, headerId } from "../chain/hashes.ts";
import type { Block, Header } from "../chain/types.ts";
import { firstEra, hasForks, isSince, RECORDED } from "../command/version.ts";
import { fromLittleEndian } from "../crypto/keys.ts";
import { duration, hex } from "./common.ts";
import {
  any,
  choice,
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
  Tagged,
  u32,
  u64,
  wrongType,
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
  const length = duration(value, place);
  if (length >= 1_000_000_000n) return Number(length) / 1e6;
  const [size, unit] = length >= 1_000_000n ? [1e6, "ms"] : length >= 1_000n ? [1e3, "µs"] : [1, "ns"];
  throw new DecodeError(`Minimal duration is 1s but got ${Number(length) / Number(size)}${unit}`, place.path);
};

const faucetKey = parsed((text) => {
  if (text.length !== 64) throw new Error(`Bytes length is not 32, got: ${text.length / 2}`);
  return text;
});

const header = {
  parent_block: hex(),
  slot: u64,
  proof_of_leadership: struct({
    proof: hex(256),
    entropy_contribution: hex(),
    leader_key: hex(),
    voucher_cm: hex(),
  }),
};
const body = { signature: hex(128), transactions: list(transaction) };

function genesisOf(own: Omit<Header, "id">, transactions: Block["transactions"], root: string | undefined): Block {
  const { parent_block, slot, body_root, proof_of_leadership } = own;
  if (transactions.length !== 1) throw new DecodeError("genesis block must contain exactly one transaction");
  if (slot !== 0) throw new DecodeError("expected genesis slot");
  if (body_root !== root) throw new DecodeError("Body root mismatch: calculated body does not match header");
  const rest = { parent_block, slot, body_root, proof_of_leadership };
  return { header: { id: headerId(rest), ...rest }, transactions };
}

/** Decodes a genesis block, using the given struct for its header. */
const genesisWith =
  (decodeHeader: Decoder<Omit<Header, "id">>): Decoder<Block> =>
  (value, place) => {
    const block = struct({ header: decodeHeader, uncle_headers: list(any), ...body })(value, place);
    return genesisOf(block.header, block.transactions, bodyRoot(block.transactions));
  };

/** Decodes the genesis block of the 0.2 releases. They have no uncles, so the root covers only the transactions. */
const genesisWithoutUncles: Decoder<Block> = (value, place) => {
  const block = struct({ header: struct({ version: string, block_root: hex(), ...header }), ...body })(value, place);
  const { header: own, transactions } = block;
  return genesisOf({ ...own, body_root: own.block_root }, transactions, transactions[0]?.hash);
};

const service: Decoder<object> = (value, place) =>
  struct({ inactivity_period: u64, epoch: u64, ...(!isSince("0.2.1") && { retention_period: u64 }) })(value, place);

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
    service_params: record(service),
    min_stake: struct({ threshold: u64, timestamp: u64 }),
  }),
  faucet_pk: or(optional(faucetKey), null),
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

const rewardRates = {
  minimum_difficulty: u64,
  ema_smoothing_factor: u64,
  ema_smoothing_precision: nonzero64,
  target_claims_per_block: nonzero64,
  rate_num: u64,
  rate_den: nonzero64,
  pow_share: u64,
  share_den: nonzero64,
  slot_window: nonzero64,
};
const reward = struct({
  ...rewardRates,
  reward_pool_genesis: u64,
  epoch_reward_genesis: u64,
  target_claim_per_block: nonzero64,
});
const time = struct({ slot_duration: slotDuration });

/** The parts of the deployment file that came with 0.3.0. */
const newCommon = {
  num_blend_layers: nonzero64,
  minimum_network_size: minimumNetworkSize,
  network_absorption_in_rounds: nonzero64,
  data_replication_factor: u64,
};
const coreFields = {
  scheduler,
  target_peering_degree: nonzero32,
  verification_rate_per_second: nonzero32,
  edge_node_send_deadline_in_rounds: nonzero64,
  core_handshake_deadline_in_rounds: nonzero64,
  activity_threshold_sensitivity: u64,
};
const withRewards = { uncle_reference_window_in_block: nonzero32, pow_config: struct({ blend: blendWork, reward }) };

const oldBlend = struct({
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
});
const withUncles = { uncle_reference_window_in_block: u64, pow_config: struct({ blend: blendWork }) };

/** The deployment file of the builds before 0.3.0. */
const flat = (value: unknown, place: Place) => {
  const hasUncles = isSince(RECORDED);
  const newGenesis = genesisWith(struct({ version: string, body_root: hex(), ...header }));
  const added: object = hasUncles ? withUncles : {};
  const file = struct({
    blend: oldBlend,
    network: struct({
      kademlia_protocol_name: protocol,
      identify_protocol_name: protocol,
      chain_sync_protocol_name: protocol,
    }),
    cryptarchia: struct({
      ...consensus,
      ...added,
      gossipsub_protocol: protocol,
      genesis_block: hasUncles ? newGenesis : genesisWithoutUncles,
    }),
    time,
    mempool: struct({ pubsub_topic: string }),
  })(value, place);
  return { ...file, eras: [], isLegacy: false };
};

const firstRules = struct({
  blend: struct({ common: struct(newCommon), core: struct(coreFields) }),
  cryptarchia: struct({ ...consensus, ...withRewards }),
  time,
});

const ratio = struct({ numerator: u64, denominator: nonzero64 }, "NonNegativeRatio");
const numbers = (names: string) => Object.fromEntries(names.split(/\s+/).map((name) => [name, u64]));
const { faucet_pk: _, ...withoutFaucet } = consensus;

const delayer = struct({ maximum_release_delay_in_rounds: u64 });
const wholeSeconds = struct({ slot_duration_in_seconds: nonzero64 });

/** The rules of 0.3, as 0.4 spells them. */
const legacyRules = struct({
  blend: struct({
    common: struct(newCommon),
    core: struct({
      ...coreFields,
      scheduler: struct({ cover: struct({ message_frequency_per_round: ratio }), delayer }),
    }),
  }),
  cryptarchia: struct({
    ...consensus,
    ...withRewards,
    sdp_config: struct({ service_params: list(service), min_stake: struct({ threshold: u64, timestamp: u64 }) }),
  }),
  time: wholeSeconds,
});

/** The limits that were constants before 0.4. */
const FIXED_LIMITS = { max_transactions: 1_024, max_transactions_size: 2 ** 21 };

/** The parameters of an era since 0.4. */
const secondRules = struct({
  blend: struct({
    common: struct(newCommon),
    core: struct({
      ...coreFields,
      target_peering_degree: integer("a peering degree from 3 to 5", 5, 3),
      expected_deliveries_per_observation_window: nonzero64,
      scheduler: struct({
        cover: struct({ message_frequency_per_round: ratio, replication_factor: u64 }),
        delayer,
      }),
    }),
  }),
  cryptarchia: struct({
    ...withoutFaucet,
    max_uncles: u64,
    max_transactions: u64,
    max_transactions_size: u64,
    uncle_reference_window_in_block: nonzero32,
    pow_config: struct({ blend: blendWork, reward: struct(rewardRates) }),
    sdp_config: struct({
      service_params: list(struct({ inactivity_period: u64 })),
      min_stake: struct({ threshold: u64 }),
    }),
    execution_market: struct({ max_gas_per_block: u64, fee_adjustment_rate: ratio, ema_smoothing_factor: ratio }),
    storage_market: struct({ max_adjustment_factor: ratio, ema_smoothing_factor: ratio }),
    block_rewards: struct({
      ...numbers("stake_target emission_factor_scale fee_average_numerator"),
      max_emission_per_block: ratio,
      blend_share: ratio,
    }),
    gas_profile: struct(
      numbers(`transfer channel_config channel_inscribe channel_deposit channel_withdraw channel_transfer sdp_declare
        sdp_withdraw sdp_active leader_claim claim_pow_reward`),
    ),
  }),
  time: wholeSeconds,
});

/** Checks the limits of an era since 0.4, and converts it to the older layout. */
function checkedRules(value: unknown, place: Place) {
  const { blend, cryptarchia, time } = secondRules(value, place);
  const { security_param: k, slot_activation_coeff: ratio, uncle_reference_window_in_block: window } = cryptarchia;
  const f = ratio.numerator / ratio.denominator;
  if (cryptarchia.sdp_config.service_params.length !== 1) throw new DecodeError("expected an array of length 1");
  if (window > Math.floor(0.6 * k)) throw new DecodeError("the uncle window must not exceed 0.6 k");
  if (f < 0.001 || k < 4 * f) throw new DecodeError("f must be at least 1/1000, and k at least 4 f");
  const slot_duration = 1_000 * time.slot_duration_in_seconds;
  return { blend, cryptarchia: { ...cryptarchia, faucet_pk: null }, time: { slot_duration } };
}

/** Decodes an era. Since 0.4, it has a tag that names its rules. */
function era(value: unknown, place: Place) {
  if (!isSince("0.4.0")) {
    const rules = firstRules(value, place);
    return { ...rules, cryptarchia: { ...rules.cryptarchia, ...FIXED_LIMITS } };
  }
  if (!(value instanceof Tagged)) return wrongType(value, "a Value::Tagged enum", place);
  if (choice("V1", "V2")(value.tag, place) === "V2") return checkedRules(value.value, place);
  const { blend, cryptarchia, time } = legacyRules(value.value, place);
  const slot_duration = 1_000 * time.slot_duration_in_seconds;
  return { blend, cryptarchia: { ...cryptarchia, ...FIXED_LIMITS }, time: { slot_duration } };
}

/** Decodes the map of eras, keyed by their first epoch. */
function schedule(value: unknown, place: Place) {
  const eras = Object.entries(record(era, u32)(value, place)).map(([epoch, rules]) => ({
    epoch: Number(epoch),
    ...rules,
  }));
  const [first, ...others] = eras;
  if (!first) throw new DecodeError("the era schedule must contain at least one era");
  if (first.epoch !== 0) throw new DecodeError(`the first era must start at epoch 0, not at epoch ${first.epoch}`);
  if (isSince("0.4.0") || !others.length) return { first, eras };
  throw new DecodeError(`schedules of more than one era are not supported yet, got ${eras.length} eras`);
}
const inEras = struct({ eras: schedule, genesis_block: genesisWith(struct({ body_root: hex(), ...header })) });

/** Decodes the deployment file of releases since 0.3.0, and converts its first era to the older layout. */
function sinceEras(value: unknown, place: Place) {
  const opening = Object(Object(value).eras)[0];
  const isLegacy = opening instanceof Tagged && opening.tag === "V1";
  // The genesis is read and hashed under the rules of its era.
  firstEra.isLegacy = isLegacy;
  try {
    const { eras, genesis_block } = inEras(value, place);
    if (hasForks()) checkParameters(genesis_block);
    return { ...eras.first, cryptarchia: { ...eras.first.cryptarchia, genesis_block }, eras: eras.eras, isLegacy };
  } finally {
    firstEra.isLegacy = false;
  }
}

export type Deployment = Decoded<typeof flat> | Decoded<typeof sinceEras>;

export function decodeDeployment(value: unknown): Deployment {
  const deployment = isSince("0.3.0") ? decodeFile(sinceEras, value) : decodeFile(flat, value);
  genesisTime(deployment.cryptarchia.genesis_block);
  return deployment;
}

export function epochSlotsOf(
  rules: Pick<Deployment["cryptarchia"], "epoch_config" | "security_param" | "slot_activation_coeff">,
): number {
  const { numerator, denominator } = rules.slot_activation_coeff;
  const phases = Object.values(rules.epoch_config).reduce((sum, phase) => sum + phase, 0);
  return phases * Math.floor((rules.security_param * denominator) / numerator);
}

/** Checks the genesis parameters. Since 0.4, the name, time and nonce are followed by a reward pool and a key list. */
function checkParameters({ transactions: [first] }: Block): void {
  if (!/^0+$/.test(first?.digest ?? "")) throw new DecodeError("the fork digest of the genesis must be zero");
  const bytes = Buffer.from(first?.ops.find((op) => op.opcode === 17)?.payload.inscription ?? "", "hex");
  const list = 1 + (bytes[0] ?? 0) + 4 + 32 + 8;
  if (bytes.length >= list + 4 && bytes.length === list + 4 + 32 * bytes.readUInt32LE(list)) return;
  throw new DecodeError("invalid genesis parameters");
}

const parametersOf = (block: Block) =>
  Buffer.from(block.transactions[0]?.ops.find((op) => op.opcode === 17)?.payload.inscription ?? "", "hex");

/** Reads the chain's name, in the form that it has since 0.2.1. */
export function chainName(block: Block): string {
  const bytes = parametersOf(block);
  return bytes.subarray(1, 1 + (bytes[0] ?? 0)).toString();
}

/** Reads the genesis time from the chain parameters in the first inscription. */
export function genesisTime(block: Block): number {
  const bytes = parametersOf(block);
  const [lengthBytes, timeBytes] = isSince("0.2.1") ? [1, 4] : [8, 8];
  const numberAt = (at: number, size: number) => Number(fromLittleEndian(bytes.subarray(at, at + size)));
  const start = lengthBytes + numberAt(0, lengthBytes);
  // The node ignores bytes after the nonce. So it accepts a genesis whose numbers are encoded too wide, and reads a
  // wrong time from it.
  if (bytes.length < start + timeBytes + 32)
    throw new DecodeError("Invalid cryptarchia inscription: Decoding error: unexpected end of input");
  return numberAt(start, timeBytes) * 1_000;
}

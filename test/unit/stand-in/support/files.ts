import { createHash } from "node:crypto";
import { bodyRoot, noteIds, transactionHash } from "../../../stand-in/chain/hashes.ts";
import type { Operation, Output } from "../../../stand-in/chain/types.ts";
import { ZERO_PROOF } from "../../../stand-in/chain/types.ts";
import { text, u8, u32, ZERO } from "../../../stand-in/crypto/bytes.ts";
import { ed25519PublicKey, fromLittleEndian, toLittleEndianHex, zkPublicKey } from "../../../stand-in/crypto/keys.ts";
import { FIELD } from "../../../stand-in/crypto/poseidon2.ts";

/** The content of a configuration file. A key that starts with `!` becomes a YAML tag. */
// oxlint-disable-next-line typescript/no-explicit-any -- tests change single values of these files
export type FileValue = any;

export function toYaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(toYaml).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const entries = Object.entries(value);
  const [first] = entries;
  if (first?.[0].startsWith("!")) return `${first[0]} ${toYaml(first[1])}`;
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}: ${toYaml(item)}`).join(", ")}}`;
}

export interface Key {
  secret: string;
  public: string;
}

function secretOf(name: string): Buffer {
  return createHash("sha256").update(name).digest();
}

export function zkKey(name: string): Key {
  const secret = toLittleEndianHex(fromLittleEndian(secretOf(name)) % FIELD);
  return { secret, public: zkPublicKey(secret) };
}

export function signingKey(name: string): Key {
  const secret = secretOf(name).toString("hex");
  return { secret, public: ed25519PublicKey(secret) };
}

/** Derives a node's keys from its name. */
export const keysOf = (name: string) => ({
  p2p: signingKey(`${name}/p2p`),
  signing: signingKey(`${name}/signing`),
  blend: zkKey(`${name}/blend`),
  stake: zkKey(`${name}/stake`),
  fee: zkKey(`${name}/fee`),
});

export interface Ports {
  peer: number;
  api: number;
}

const udp = (port: number) => `/ip4/127.0.0.1/udp/${port}/quic-v1`;

export function genesisBlock(notes: Output[], chainId: string, seconds: number, declares = false): FileValue {
  const parameters = Buffer.concat([u8(chainId.length), text(chainId), u32(seconds), Buffer.alloc(32)]);
  const transfer = { opcode: 0 as const, payload: { inputs: [], outputs: notes } };
  const inscription = parameters.toString("hex");
  const ops: Operation[] = [
    transfer,
    { opcode: 17, payload: { channel_id: ZERO, inscription, parent: ZERO, signer: ZERO } },
  ];
  const proofs: unknown[] = [{ "!ZkSig": ZERO_PROOF }, { "!Ed25519Sig": "00".repeat(64) }];
  if (declares) {
    const provider = { provider_id: signingKey("provider").public, zk_id: zkKey("provider").public };
    const payload = { service_type: "BN" as const, locators: [udp(3400)], ...provider };
    ops.push({ opcode: 32, payload: { ...payload, locked_note_id: noteIds(transfer)[0] as string } });
    proofs.push({ "!ZkAndEd25519Sigs": { zk_sig: ZERO_PROOF, ed25519_sig: "00".repeat(64) } });
  }
  const proof = { proof: "00".repeat(128), entropy_contribution: ZERO, leader_key: ZERO, voucher_cm: ZERO };
  const body_root = bodyRoot([{ hash: transactionHash(ops) }]);
  return {
    header: { version: "Bedrock", parent_block: ZERO, slot: 0, body_root, proof_of_leadership: proof },
    signature: "00".repeat(64),
    uncle_headers: [],
    transactions: [{ mantle_tx: { ops }, ops_proofs: proofs }],
  };
}

export function deploymentFile(chainId: string, genesis_block: FileValue, k = 10, chance = [1, 5]): FileValue {
  const protocol = (name: string) => `/${chainId}/${name}/1.0.0`;
  const pow = { base_difficulty: 19, target_transactions_per_block: 512, max_step: 2 };
  return {
    blend: {
      common: {
        num_blend_layers: 1,
        minimum_network_size: 30,
        protocol_name: protocol("blend"),
        data_replication_factor: 0,
      },
      core: {
        scheduler: {
          cover: { message_frequency_per_round: 1.0 },
          delayer: { maximum_release_delay_in_rounds: 1 },
        },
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
      epoch_config: {
        epoch_stake_distribution_stabilization: 3,
        epoch_period_nonce_buffer: 3,
        epoch_period_nonce_stabilization: 4,
      },
      security_param: k,
      slot_activation_coeff: { numerator: chance[0], denominator: chance[1] },
      learning_rate: 0.5,
      uncle_reference_window_in_block: 12,
      pow_config: { blend: { ...pow, damping_num: 1, damping_den_offset: 1 } },
      sdp_config: {
        service_params: { BN: { inactivity_period: 2, epoch: 0 } },
        min_stake: { threshold: 1, timestamp: 0 },
      },
      gossipsub_protocol: protocol("cryptarchia"),
      genesis_block,
    },
    time: { slot_duration: "1.000000000" },
    mempool: { pubsub_topic: protocol("mempool") },
  };
}

export function userFile(name: string, ports: Ports, peers: number[]): FileValue {
  const { p2p, signing, blend, stake, fee } = keysOf(name);
  const swarm = {
    host: "127.0.0.1",
    port: ports.peer,
    node_key: p2p.secret,
    nat: { type: "static", external_address: udp(ports.peer) },
  };
  const secrets = [stake, blend, fee].map((key) => [key.public, { "!Zk": key.secret }]);
  return {
    network: { backend: { swarm, initial_peers: peers.map(udp) } },
    blend: { non_ephemeral_signing_key_id: signing.public, core: { zk: { secret_key_kms_id: blend.public } } },
    cryptarchia: {
      service: { bootstrap: { prolonged_bootstrap_period: "0.100000000" } },
      leader: { wallet: { funding_pk: fee.public } },
    },
    // By default the real node asks a public time server. Use the API port instead, where nothing answers UDP.
    time: { backend: { server: `127.0.0.1:${ports.api}`, client: { listening_interface: "127.0.0.1" } } },
    sdp: { wallet: { funding_pk: fee.public } },
    api: { backend: { listen_address: `127.0.0.1:${ports.api}` } },
    kms: { backend: { keys: { ...Object.fromEntries(secrets), [signing.public]: { "!Ed25519": signing.secret } } } },
    wallet: {
      known_keys: { [stake.public]: stake.public, [fee.public]: fee.public },
      voucher_master_key_id: stake.public,
    },
    tracing: { logger: { stdout: true, stderr: false }, level: "INFO" },
    state: { base_folder: "./state" },
  };
}

/** Gives each node one large note for its stake, and many small ones for payments. */
export function notesFor(names: string[]): Output[] {
  const keys = names.map(keysOf);
  const stakes = keys.map(({ stake }) => ({ value: 1e12, pk: stake.public }));
  const fees = keys.flatMap(({ fee }) => Array.from({ length: 10 }, () => ({ value: 1e7, pk: fee.public })));
  return [...stakes, ...fees];
}

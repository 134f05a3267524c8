import type { BoundNode } from "../../model/backend/binding.ts";
import type { EpochPhases } from "../../model/node/chain-definition.ts";
import type { Consensus } from "../../model/node/node-chain.ts";
import type { Json, Role } from "../../model/plan.ts";
import { peerId } from "../real/keys.ts";
import { epochConfig, quic } from "../real/network.ts";
import { BLEND_FROM } from "../real/restrictions.ts";
import { SAMPLE_RATIO, type Tracing } from "../real/tracing.ts";
import { tagged } from "../real/yaml.ts";
import type { Service } from "./genesis.ts";
import type { NodeKeys } from "./keys.ts";
import { SUBNETWORKS } from "./shares.ts";

/** A node's addresses. Blend and data availability use UDP ports. */
export interface Addresses extends Omit<BoundNode, "name"> {
  readonly blendPort: number;
  readonly daPort: number;
}

export interface KeyedNode {
  readonly role: Role;
  readonly addresses: Addresses;
  readonly keys: NodeKeys;
}

/** The settings that all nodes of a network have in common. */
export interface Chain {
  readonly consensus: Pick<Consensus, "slotMs" | "k" | "f">;
  readonly epoch?: EpochPhases | undefined;
  /** Time of slot 0, in ms since 1970. */
  readonly startMs: number;
  /** The genesis transaction with its proofs. */
  readonly genesisTx: object;
  /** The path of the KZG parameter file. Nodes read it even if the network has no blobs. */
  readonly kzgFile: string;
}

/** Returns the addresses that a node declares for its services. */
export function serviceAddresses({ host, blendPort, daPort }: Addresses): Readonly<Record<Service, string>> {
  return { BN: quic(host, blendPort), DA: quic(host, daPort) };
}

/** The node expects some durations as strings and others as numbers, and rejects the wrong format. */
const asText = (seconds: number) => `${seconds}.0`;
const asNumbers = (seconds: number) => ({ secs: seconds, nanos: 0 });

/** Nothing listens at this address, so the node counts slots with its own timer. */
const NO_TIME_SERVER = "127.0.0.1:123";

/**
 * Returns the configuration of one node.
 * @param peers all neighbours. A node only dials at startup, so both ends of a link must know each other.
 * @param isLate true if the peers already have a chain
 */
export function nodeConfig(node: KeyedNode, peers: readonly KeyedNode[], chain: Chain, isLate: boolean): object {
  const { addresses, keys, role } = node;
  const { host, listen = host, peerPort, blendPort, apiPort, testingPort } = addresses;
  const stored = [keys.identity, keys.provider];
  return {
    network: {
      backend: {
        swarm: {
          host: listen,
          port: peerPort,
          node_key: keys.identity.secret,
          kademlia_config: {},
          identify_config: {},
          chain_sync_config: { peer_response_timeout: 60_000 },
          nat_config: { type: "static", external_address: quic(host, peerPort) },
        },
        initial_peers: peers.map((peer) => quic(peer.addresses.host, peer.addresses.peerPort)),
      },
    },
    blend: {
      non_ephemeral_signing_key: keys.identity.secret,
      recovery_path_prefix: "./recovery/blend",
      core: {
        backend: {
          listening_address: quic(listen, blendPort),
          core_peering_degree: { start: 1, end: 3 },
          edge_node_connection_timeout: asNumbers(1),
          max_edge_node_incoming_connections: 300,
          max_dial_attempts_per_peer: 3,
        },
        zk: { secret_key_kms_id: keys.provider.public },
      },
      edge: { backend: { max_dial_attempts_per_peer_per_message: 1, replication_factor: 1 } },
    },
    deployment: deployment(chain),
    cryptarchia: {
      service: {
        starting_state: tagged("Genesis", { genesis_tx: chain.genesisTx }),
        recovery_file: "",
        bootstrap: {
          // No block is finalised until this period ends.
          prolonged_bootstrap_period: asText(1),
          force_bootstrap: false,
          offline_grace_period: { grace_period: asText(1_200), state_recording_interval: asText(60) },
        },
      },
      network: {
        // Give download peers only to a node that starts late, which would otherwise begin its own chain. In a new
        // network, a node with download peers exits because none of them has blocks yet.
        bootstrap: {
          ibd: {
            peers: isLate ? peers.map((peer) => peerId(peer.keys.identity.public)) : [],
            // Shorten the delay so that a late node finishes its download quickly. The node exits if its peers go down
            // before then.
            delay_before_new_download: asNumbers(isLate ? 1 : 10),
          },
        },
        sync: { orphan: { max_orphan_cache_size: 5 } },
      },
      leader: { pk: keys.leader.public, sk: keys.leader.secret },
    },
    time: {
      chain_start_time: timeOf(chain.startMs),
      backend: {
        ntp_server: NO_TIME_SERVER,
        ntp_client_settings: { timeout: asText(5), listening_interface: "127.0.0.1" },
        update_interval: asText(16),
      },
    },
    mempool: { recovery_path: "" },
    tracing: { logger: "Stdout", tracing: "None", filter: "None", metrics: "None", console: "None", level: "INFO" },
    http: server(host, apiPort),
    testing_http: server(host, testingPort),
    storage: { db_path: "./db", read_only: false, column_family: "blocks" },
    sdp: { declaration: null },
    wallet: { known_keys: [keys.leader.public] },
    key_management: {
      keys: Object.fromEntries(stored.map((key) => [key.public, tagged(key.type, key.secret)])),
    },
    ...dataAvailability(node, chain.kzgFile),
    ...(role === "executor" && { da_dispersal: dispersal(chain.kzgFile) }),
  };
}

/** Returns the settings that depend on this machine and its environment variables. */
export function machineConfig(bound: BoundNode, ntp_server: string | null, tracing: Tracing): Json {
  const { name, host, listen = host, apiPort, testingPort, reach } = bound;
  const { level, filters, tracesUrl, metricsUrl } = tracing;
  return {
    // Traffic to a published port arrives on a different address from the one that peers use.
    ...(reach && { http: server("0.0.0.0", apiPort), testing_http: server("0.0.0.0", testingPort) }),
    ...(ntp_server !== null && {
      time: { backend: { ntp_server, ntp_client_settings: { listening_interface: listen } } },
    }),
    tracing: {
      level,
      ...(filters && { filter: tagged("EnvFilter", { filters }) }),
      ...(tracesUrl && {
        tracing: tagged("Otlp", { endpoint: tracesUrl, service_name: name, sample_ratio: SAMPLE_RATIO }),
      }),
      ...(metricsUrl && {
        metrics: tagged("Otlp", { endpoint: metricsUrl, host_identifier: tracing.metricsName ?? name }),
      }),
    },
  };
}

/** Returns the setting for the time between a blob's arrival and its sampling. */
export function samplingDelayConfig(ms: number): Json {
  return { da_sampling: { sdp_blob_trigger_sampling_delay: asNumbers(ms / 1_000) } };
}

function server(host: string, port: number): Json {
  return {
    backend_settings: {
      address: `${host}:${port}`,
      cors_origins: [],
      max_concurrent_requests: 1_000,
      // Despite its name, this is the number of seconds per request once the burst is used up.
      rate_limit_per_second: 1,
      rate_limit_burst: 1_000_000,
    },
  };
}

/** Returns a time as year, day of the year, hour, minute, second, nanosecond, and the offset from UTC. */
function timeOf(ms: number): readonly number[] {
  const time = new Date(ms);
  const year = time.getUTCFullYear();
  const day = Math.floor((ms - Date.UTC(year, 0, 1)) / 86_400_000) + 1;
  const clock = [time.getUTCHours(), time.getUTCMinutes(), time.getUTCSeconds(), 1e6 * time.getUTCMilliseconds()];
  return [year, day, ...clock, 0, 0, 0];
}

function deployment({ consensus: { slotMs, k, f }, epoch }: Chain): object {
  const service = {
    lock_period: 10,
    inactivity_period: 20,
    retention_period: 100,
    timestamp: 0,
    session_duration: 1_000,
  };
  return {
    blend: {
      common: {
        num_blend_layers: 1,
        minimum_network_size: BLEND_FROM,
        protocol_name: "/blend/integration-tests",
        timing: {
          round_duration: asText(1),
          rounds_per_interval: 30,
          rounds_per_session: 648_000,
          rounds_per_observation_window: 30,
          rounds_per_session_transition_period: 30,
          epoch_transition_period_in_slots: 2_600,
        },
      },
      core: {
        scheduler: {
          cover: { intervals_for_safety_buffer: 100, message_frequency_per_round: 1 },
          delayer: { maximum_release_delay_in_rounds: 3 },
        },
        minimum_messages_coefficient: 1,
        normalization_constant: 1.03,
      },
    },
    network: {
      kademlia_protocol_name: "/integration/nomos/kad/1.0.0",
      identify_protocol_name: "/integration/nomos/identify/1.0.0",
    },
    cryptarchia: {
      epoch_config: epochConfig(epoch),
      consensus_config: { security_param: k, active_slot_coeff: f },
      sdp_config: {
        service_params: { BN: service, DA: service },
        min_stake: { threshold: 1, timestamp: 0 },
      },
      gossipsub_protocol: "/cryptarchia/proto",
    },
    time: { slot_duration: asNumbers(slotMs / 1_000) },
    mempool: { pubsub_topic: "mantle" },
  };
}

/** Returns the data-availability sections, which every node needs. The genesis determines which nodes store blobs. */
function dataAvailability({ role, addresses, keys }: KeyedNode, kzgFile: string): object {
  const isExecutor = role === "executor";
  const backend = {
    node_key: keys.identity.secret,
    listening_address: quic(addresses.listen ?? addresses.host, addresses.daPort),
    policy_settings: {
      min_dispersal_peers: isExecutor ? 1 : 0,
      min_replication_peers: 1,
      max_dispersal_failures: 3,
      max_sampling_failures: 3,
      max_replication_failures: 3,
      malicious_threshold: 10,
    },
    monitor_settings: { failure_time_window: asText(5), time_decay_factor: "0.8" },
    balancer_interval: asNumbers(5),
    redial_cooldown: asNumbers(0),
    replication_settings: { seen_message_cache_size: 204_800, seen_message_ttl: asText(900) },
    subnets_settings: { num_of_subnets: 1, shares_retry_limit: 5, commitments_retry_limit: 5 },
  };
  const verifier = { global_params_path: kzgFile, domain_size: SUBNETWORKS };
  return {
    da_network: {
      backend: isExecutor ? { validator_settings: backend, num_subnets: SUBNETWORKS } : backend,
      // With a factor of 1, the executor could be a subnetwork's only member, and it can't send to itself.
      membership: { subnetwork_size: SUBNETWORKS, replication_factor: 2 },
      // The node assumes that all other nodes serve their API on this port too.
      api_adapter_settings: { api_port: addresses.apiPort, is_secure: false },
      subnet_refresh_interval: asNumbers(30),
      subnet_threshold: SUBNETWORKS,
      min_session_members: 2,
    },
    da_verifier: {
      share_verifier_settings: verifier,
      tx_verifier_settings: null,
      network_adapter_settings: null,
      storage_adapter_settings: { blob_storage_directory: "./" },
      mempool_trigger_settings: {
        publish_threshold: 0.8,
        share_duration: asText(5),
        prune_duration: asText(30),
        prune_interval: asText(5),
      },
    },
    da_sampling: {
      share_verifier_settings: verifier,
      sampling_settings: {
        num_samples: 1,
        num_subnets: SUBNETWORKS,
        old_blobs_check_interval: asNumbers(5),
        blobs_validity_duration: asNumbers(60),
      },
      commitments_wait_duration: asNumbers(1),
      sdp_blob_trigger_sampling_delay: asNumbers(5),
    },
  };
}

function dispersal(kzgFile: string): object {
  return {
    backend: {
      encoder_settings: { num_columns: SUBNETWORKS, with_cache: false, global_params_path: kzgFile },
      dispersal_timeout: asText(20),
      retry_cooldown: asText(3),
      retry_limit: 2,
    },
  };
}

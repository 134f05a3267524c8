import { isIPv4, isIPv6 } from "node:net";
import { isSince } from "../command/version.ts";
import { fieldElement, hex, ignored, multiaddr, orSeconds } from "./common.ts";
import {
  any,
  boolean,
  choice,
  type Decoded,
  type Decoder,
  decodeFile,
  list,
  optional,
  or,
  type Place,
  parsed,
  record,
  string,
  struct,
  Tagged,
  u16,
  u64,
  wrongType,
} from "./decode.ts";
import { metrics, traces } from "./telemetry.ts";
import { provider } from "./transaction.ts";

const ed25519Secret = parsed((text) => {
  if (/^[0-9a-fA-F]{64}$/.test(text)) return text.toLowerCase();
  throw new Error("Key decoding error: failed to parse Ed25519 secret key");
});

export interface SecretKey {
  kind: "Zk" | "Ed25519";
  secret: string;
}

export const secretKey: Decoder<SecretKey> = (value, place) => {
  if (!(value instanceof Tagged)) return wrongType(value, "a Value::Tagged enum", place);
  const kind = choice("Ed25519", "Zk")(value.tag, place) as SecretKey["kind"];
  return { kind, secret: (kind === "Zk" ? fieldElement : ed25519Secret)(value.value, place) };
};

const ipv4 = parsed((text) => {
  if (!isIPv4(text)) throw new Error("invalid IPv4 address syntax");
  return text;
});

const socketAddress = parsed((text) => {
  const [, host = "", port] = /^\[?([^\]]*)\]?:(\d{1,5})$/.exec(text) ?? [];
  if (!(isIPv4(host) || isIPv6(host)) || Number(port) > 65_535) throw new Error("invalid socket address syntax");
  return { host, port: Number(port) };
});

const peerName = parsed((text) => {
  if (/^(12D3KooW|Qm)[1-9A-HJ-NP-Za-km-z]{40,}$/.test(text)) return text;
  throw new Error(`invalid value: string ${JSON.stringify(text)}, expected valid peer id`);
});

export const LEVELS = ["error", "warn", "info", "debug", "trace"];
const logLevel = parsed((text) => {
  const index = LEVELS.indexOf(text.toLowerCase());
  if (index >= 0) return index;
  if (/^[1-5]$/.test(text)) return Number(text) - 1;
  const names = LEVELS.map((level) => `"${level}"`).join(", ");
  throw new Error(`invalid log level error parsing level: expected one of ${names}, or a number 1-5`);
});

const tagged: Decoder<unknown> = (value, place) =>
  value instanceof Tagged || value === null || value === "None"
    ? value
    : wrongType(value, "a Value::Tagged enum", place);

const nat = struct({
  type: choice("traversal", "static"),
  external_address: or(optional(multiaddr), null),
  autonat: or(any, null),
  mapping: or(any, null),
  gateway_monitor: or(any, null),
});

const GOSSIPSUB = `history_length history_gossip mesh_n mesh_n_low mesh_n_high retain_scores gossip_lazy gossip_factor
  heartbeat_initial_delay heartbeat_interval fanout_ttl check_explicit_peers_ticks duplicate_cache_time
  validate_messages allow_self_origin do_px prune_peers prune_backoff unsubscribe_backoff backoff_slack flood_publish
  graft_flood_threshold mesh_outbound_min opportunistic_graft_ticks opportunistic_graft_peers gossip_retransimission
  max_messages_per_rpc max_ihave_length max_ihave_messages iwant_followup_time published_message_ids_cache_time`;
const KADEMLIA = "replication_factor parallelism disjoint_query_paths max_packet_size kbucket_inserts";
const IDENTIFY = "agent_version push_listen_addr_updates cache_size hide_listen_addrs";

/** Release 0.3.3 gave every duration a unit, and took the unit out of its name. */
const renamedIn033 = (common: string, before: string, since: string) =>
  or((value, place) => ignored(`${common} ${isSince("0.3.3") ? since : before}`).decode(value, place), {});

const network = struct({
  backend: or(
    struct({
      swarm: or(
        struct({
          host: or(ipv4, "0.0.0.0"),
          port: or(u16, 3000),
          node_key: or(optional(ed25519Secret), null),
          gossipsub: ignored(GOSSIPSUB),
          kademlia: renamedIn033(
            KADEMLIA,
            "query_timeout_secs caching periodic_bootstrap_interval_secs",
            "query_timeout cache_size periodic_bootstrap_interval",
          ),
          identify: renamedIn033(IDENTIFY, "interval_secs", "interval"),
          chain_sync: ignored("peer_response_timeout max_inbound_requests"),
          nat: or(nat, { type: "traversal" }),
        }),
        {},
      ),
      initial_peers: or(list(multiaddr), []),
    }),
    {},
  ),
});

const blend = struct({
  non_ephemeral_signing_key_id: string,
  core: struct({
    backend: or(
      struct({
        listening_address: or(multiaddr, "/ip4/0.0.0.0/udp/3400/quic-v1"),
        core_peering_degree: or(any, null),
        edge_node_connection_timeout: orSeconds(1),
        max_edge_node_incoming_connections: or(u64, 300),
        max_dial_attempts_per_peer: or(u64, 3),
        peering_degree_check_interval: orSeconds(60),
      }),
      {},
    ),
    zk: struct({ secret_key_kms_id: string }),
  }),
  edge: ignored("backend"),
  abstain_on_failure: or(any, null),
});

const bootstrap = struct({
  prolonged_bootstrap_period: orSeconds(3600),
  force_bootstrap: or(boolean, false),
  offline_grace_period: or(
    struct({
      grace_period: orSeconds(1200),
      state_recording_interval: orSeconds(60),
    }),
    {},
  ),
});

const IBD = `delay_before_new_download tips_fetch_min_delay tips_fetch_max_delay round_delay`;
const ibd = struct({
  peers: or(list(peerName), []),
  tips_fetch_max_attempts: or(any, null),
  ...Object.fromEntries(IBD.split(" ").map((name) => [name, or(any, null)])),
});

const cryptarchia = struct({
  service: or(struct({ bootstrap: or(bootstrap, {}), sync: ignored("block_provider") }), {}),
  network: or(
    struct({
      bootstrap: or(struct({ ibd: or(ibd, {}) }), {}),
      sync: ignored("orphan tip_poll"),
      network: ignored("max_connected_peers_to_try_download max_discovered_peers_to_try_download"),
    }),
    {},
  ),
  leader: struct({ wallet: struct({ max_tx_fee: or(u64, 2 ** 64), funding_pk: fieldElement }) }),
});

const hostName = parsed((text) => {
  if (isIPv4(text) || isIPv6(text)) throw new Error("an IP address is always allowed, and is no host name");
  return text;
});

const apiFields = {
  listen_address: or(socketAddress, "127.0.0.1:8080"),
  cors_origins: or(list(string), []),
  timeout: or(u64, 30),
  max_body_size: or(u64, 10_485_760),
  max_concurrent_requests: or(u64, 500),
};
const api = (value: unknown, place: Place) =>
  isSince("0.3.6")
    ? struct({ ...apiFields, allowed_hosts: or(list(hostName), []) })(value, place)
    : { ...struct(apiFields)(value, place), allowed_hosts: null };

const logger = struct({
  file: or(
    optional(struct({ directory: string, prefix: or(optional(string), null), appender_type: or(any, null) })),
    null,
  ),
  loki: or(any, null),
  gelf: or(any, null),
  otlp: or(any, null),
  stdout: boolean,
  stderr: boolean,
});

const sdp = (value: unknown, place: Place) => {
  const declared: object = isSince("0.3.1")
    ? { declaration: or(optional(struct(provider)), null) }
    : { declaration_id: or(optional(hex()), null) };
  return struct({ ...declared, wallet: struct({ max_tx_fee: or(u64, 2 ** 64), funding_pk: fieldElement }) })(
    value,
    place,
  );
};

const kms = (value: unknown, place: Place) => {
  const keystore: object = isSince("0.3.3") ? { keystore: or(string, "keystore.yaml") } : {};
  return struct({ ...keystore, backend: or(struct({ keys: or(record(secretKey), {}) }), {}) })(value, place);
};

const fields = {
  network: or(network, {}),
  blend,
  cryptarchia,
  time: ignored("backend"),
  sdp,
  api: or(struct({ backend: or(api, {}) }), {}),
  storage: or(
    struct({
      backend: or(
        struct({ folder_name: or(string, "./db"), read_only: or(boolean, false), column_family: or(any, null) }),
        {},
      ),
    }),
    {},
  ),
  kms: or(kms, {}),
  wallet: struct({
    known_keys: or(record(fieldElement), {}),
    voucher_master_key_id: string,
    pending_note_expiry_blocks: or(u64, 10),
  }),
  tracing: or(
    struct({
      logger: or(logger, { stdout: true, stderr: false }),
      tracing: or(traces, null),
      filter: or(tagged, null),
      metrics: or(metrics, null),
      console: or(any, null),
      level: or(logLevel, "INFO"),
    }),
    {},
  ),
  state: or(struct({ base_folder: or(string, "./state") }), {}),
};

const user = (value: unknown, place: Place) => {
  const mining: object = isSince("0.3.0") ? { pow: ignored("mining auto_claim") } : {};
  return struct({ ...fields, ...mining })(value, place);
};

export type UserConfig = Decoded<typeof user>;
export const decodeUser = (value: unknown): UserConfig => decodeFile(user, value);

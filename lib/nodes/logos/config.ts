import type { BoundNode } from "../../model/binding.ts";
import type { Json } from "../../model/plan.ts";
import { type KeyPair, peerId } from "../real/keys.ts";
import { SAMPLE_RATIO, type Tracing } from "../real/tracing.ts";
import { tagged } from "../real/yaml.ts";
import type { Dialect } from "./dialect.ts";
import type { NodeKeys } from "./keys.ts";

/** An address without a server. After its start, a node then counts slots by its own timer. */
const NO_TIME_SERVER = "127.0.0.1:1";

/** UDP ports: the binding's two other ports are free for TCP and UDP alike. */
const blendPort = ({ testingPort }: BoundNode) => testingPort;

function quic(host: string, port: number): string {
  return `/ip4/${host}/udp/${port}/quic-v1`;
}

/** A node with its addresses and keys. */
export interface KeyedNode {
  readonly bound: BoundNode;
  readonly keys: NodeKeys;
}

/**
 * Returns the configuration of one node. Everything that it leaves out has a default.
 * @param others all other nodes: a node dials its peers only when it starts, so it has to know each of them
 * @param wallets keys that every node keeps, so that each can pay for all wallets
 */
export function userConfig(
  { second }: Dialect,
  { bound, keys }: KeyedNode,
  others: readonly KeyedNode[],
  wallets: readonly KeyPair[],
): object {
  const { host, listen = host, apiPort, peerPort, reach } = bound;
  const owned = [keys.stake, keys.fees, ...wallets];
  const stored = [keys.blendSigning, keys.blend, ...owned];
  return {
    network: {
      backend: {
        swarm: {
          host: listen,
          port: peerPort,
          node_key: keys.peer.secret,
          nat: { type: "static", external_address: quic(host, peerPort) },
        },
        initial_peers: others.map(
          (peer) => `${quic(peer.bound.host, peer.bound.peerPort)}/p2p/${peerId(peer.keys.peer.public)}`,
        ),
      },
    },
    blend: {
      non_ephemeral_signing_key_id: keys.blendSigning.public,
      core: {
        backend: { listening_address: quic(listen, blendPort(bound)) },
        zk: { secret_key_kms_id: keys.blend.public },
      },
    },
    cryptarchia: {
      // Nothing becomes final before this period ends, and by default it takes an hour.
      service: { bootstrap: { prolonged_bootstrap_period: second } },
      leader: { wallet: { funding_pk: keys.fees.public } },
    },
    time: { backend: { server: NO_TIME_SERVER, client: { listening_interface: "127.0.0.1" } } },
    sdp: { wallet: { funding_pk: keys.fees.public } },
    // Published ports arrive at a different address from the one that peers use.
    api: { backend: { listen_address: `${reach ? "0.0.0.0" : host}:${apiPort}` } },
    kms: { backend: { keys: Object.fromEntries(stored.map((key) => [key.public, tagged(key.type, key.secret)])) } },
    wallet: {
      known_keys: Object.fromEntries(owned.map((key) => [key.public, key.public])),
      voucher_master_key_id: keys.stake.public,
    },
    tracing: { logger: { stdout: true, stderr: false }, level: "INFO" },
    state: { base_folder: "./state" },
  };
}

/** Returns the part of a node's configuration that comes from this machine and its variables. */
export function machineConfig({ name, host, listen = host }: BoundNode, server: string | null, tracing: Tracing): Json {
  const { level, filters, tracesUrl, metricsUrl } = tracing;
  return {
    ...(server !== null && { time: { backend: { server, client: { listening_interface: listen } } } }),
    tracing: {
      level,
      ...(filters && { filter: tagged("Env", { filters }) }),
      ...(tracesUrl && {
        tracing: tagged("Otlp", {
          endpoint: tracesUrl,
          service_name: name,
          protocol: "Grpc",
          sample_ratio: SAMPLE_RATIO,
        }),
      }),
      ...(metricsUrl && metricsConfig(metricsUrl, name)),
    },
  };
}

/** Returns the setting in `tracing` with which a node pushes its metrics. */
export function metricsConfig(endpoint: string, node: string): { readonly metrics: Json } {
  return { metrics: tagged("Otlp", { endpoint, service_name: node, protocol: "Http" }) };
}

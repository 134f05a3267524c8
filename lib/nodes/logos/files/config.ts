import type { BoundNode } from "../../../model/backend/binding.ts";
import type { Json } from "../../../model/plan.ts";
import { traceTarget } from "../../../model/telemetry/trace-target.ts";
import { peerId } from "../../real/keys.ts";
import { quic } from "../../real/network.ts";
import { SAMPLE_RATIO, type Tracing } from "../../real/tracing.ts";
import { tagged } from "../../real/yaml.ts";
import type { MetricsForm, NodeDialect } from "../dialect.ts";
import type { KeyedNode, NodeKeys } from "../keys.ts";

/** Nothing listens at this address, so the node counts slots with its own timer. */
const NO_TIME_SERVER = "127.0.0.1:1";

/**
 * Returns the settings that give a node its place in a test network. Omitted settings keep the node's defaults.
 * @param others all other nodes. A node only dials its peers at startup, so it must know all of them.
 */
export function placeConfig(dialect: NodeDialect, { bound }: KeyedNode, others: readonly KeyedNode[]): Json {
  const { host, listen = host, apiPort, testingPort, peerPort, reach } = bound;
  return {
    network: {
      backend: {
        swarm: {
          host: listen,
          port: peerPort,
          // A long pause drops a node's connections, and only Kademlia's periodic bootstrap finds its peers again. With
          // the default interval of five minutes, the node could finalise its own fork first.
          kademlia: dialect.peerSearch(30),
          nat: { type: "static", external_address: quic(host, peerPort) },
        },
        initial_peers: others.map(
          (peer) => `${quic(peer.bound.host, peer.bound.peerPort)}/p2p/${peerId(peer.keys.peer.public)}`,
        ),
      },
    },
    // These nodes have no testing API, so its port is free for Blend.
    blend: { core: { backend: { listening_address: quic(listen, testingPort) } } },
    // No block is finalised until this period ends, and the default is an hour.
    cryptarchia: { service: { bootstrap: { prolonged_bootstrap_period: dialect.duration(1) } } },
    time: { backend: { server: NO_TIME_SERVER, client: { listening_interface: "127.0.0.1" } } },
    // Traffic to a published port arrives on a different address from the one that peers use.
    api: { backend: { listen_address: `${reach ? "0.0.0.0" : host}:${apiPort}` } },
    tracing: { logger: { stdout: true, stderr: false }, level: "INFO" },
    state: { base_folder: "./state" },
  };
}

/** Returns the setting that gives a node its peer id, for a node that doesn't take it from our keystore. */
export function identityConfig({ peer }: NodeKeys): { readonly network: Json } {
  return { network: { backend: { swarm: { node_key: peer.secret } } } };
}

/** The forms in which a program takes its settings. */
export interface ProgramForms {
  readonly dialect: NodeDialect;
  /** Null if the program can't push metrics over HTTP. */
  readonly metricsForm: MetricsForm | null;
}

/** Returns the settings that depend on this machine and its environment variables. */
export function machineConfig(
  { name, host, listen = host }: BoundNode,
  server: string | null,
  tracing: Tracing,
  { dialect, metricsForm }: ProgramForms,
): Json {
  const { level, filters, tracesUrl, tracesProtocol, metricsUrl, metricsName = name } = tracing;
  const target = tracesUrl && dialect.choosesProtocol ? traceTarget(tracesUrl, tracesProtocol) : null;
  return {
    ...(server !== null && { time: { backend: { server, client: { listening_interface: listen } } } }),
    tracing: {
      level,
      ...(filters && { filter: tagged("Env", { filters }) }),
      ...(tracesUrl && {
        tracing: tagged("Otlp", {
          // Give the full URL for traces, because the node doesn't append a path to it.
          endpoint: target?.url ?? tracesUrl,
          service_name: name,
          ...(target && { protocol: target.isGrpc ? "Grpc" : "Http" }),
          sample_ratio: SAMPLE_RATIO,
        }),
      }),
      ...(metricsUrl && metricsForm && metricsConfig(metricsForm, metricsUrl, metricsName)),
    },
  };
}

/** Returns the `tracing` setting that makes a node push its metrics. */
export function metricsConfig(form: MetricsForm, endpoint: string, node: string): { readonly metrics: Json } {
  const otlp = { endpoint, service_name: node, protocol: "Http" };
  return { metrics: form === "mapping" ? { otlp } : tagged("Otlp", otlp) };
}

/**
 * Returns the setting that makes a node ask its time server every second. The default of 15 s is too slow for a fault
 * that shifts the node's clock. Also, on a busy machine, an answer that the node reads late stops its clock until the
 * next answer.
 */
export function clockConfig(server: string | null, { dialect }: ProgramForms): Json | undefined {
  return server === null ? undefined : { time: { backend: { update_interval: dialect.duration(1) } } };
}

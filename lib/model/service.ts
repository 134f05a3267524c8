/** Services: programs that run beside the nodes, such as an indexer and its database. */

import type { Clock } from "../core/clock.ts";
import type { Duration } from "../core/duration.ts";
import type { Address } from "./backend/binding.ts";
import type { CallOptions, NodeResponse } from "./node/node-client.ts";
import type { Plan, PlannedNode, PlannedService } from "./plan.ts";

/** An address, together with its HTTP URL. The URL has no final slash. */
export interface Endpoint extends Address {
  readonly url: string;
}

/** A node's API, as services reach it. */
export interface NodeEndpoint extends Endpoint {
  readonly name: string;
}

/** The addresses and keys that a service can be started with, which stay the same for the whole run. */
export interface ServiceContext<Port extends string = string> {
  /** The IP address at which nodes and other services reach this one. */
  readonly host: string;
  /** The IP address to listen on. */
  readonly listen: string;
  /** The number of each of the service's ports, by the port's name. */
  readonly ports: Readonly<Record<Port, number>>;
  /** All nodes, validators first. */
  readonly nodes: readonly [NodeEndpoint, ...NodeEndpoint[]];
  /** Returns the addresses of one node. */
  readonly node: (name: string) => NodeEndpoint;
  /** Returns the address of another service's port; by default its first port. */
  readonly service: (name: string, port?: string) => Endpoint;
  /** Returns the keys, in hex, of a wallet that `.wallet` named and funded. */
  readonly wallet: (name: string) => { readonly publicKey: string; readonly secretKey: string };
  /** The plan of this run. */
  readonly plan: Plan;
  /** The time of slot 0, in ms since 1970. */
  readonly chainStartMs: number;
}

/** A value, or a function that makes it once the addresses are known. */
type FromContext<Value, Port extends string> = Value | ((context: ServiceContext<Port>) => Value);

/** A service is ready when a port accepts connections, a route succeeds, a line is logged, or a function returns true. */
export type Readiness<Port extends string = string> =
  | { readonly port: Port }
  | { readonly http: string; readonly port?: Port }
  | { readonly log: string | RegExp }
  | ((service: Service) => boolean | Promise<boolean>);

/** The options of a service that can be functions, and that a saved plan therefore doesn't contain. */
export interface ServiceCode<Port extends string = string> {
  /** The command-line arguments. Relative paths start at the service's folder, which is its working directory. */
  readonly args?: FromContext<readonly (string | number)[], Port>;
  /** The service's environment variables. A service inherits no variables from this machine. */
  readonly env?: FromContext<Readonly<Record<string, string | number>>, Port>;
  /** Files to create in the service's folder. Each path maps to the file's content, or to the URL of a file to copy. */
  readonly files?: FromContext<Readonly<Record<string, string | Uint8Array | { readonly href: string }>>, Port>;
  /** Keeps the standard input open for `service.write`. If you give a string, it is written after each start. */
  readonly input?: FromContext<string | boolean, Port>;
  /**
   * How to tell that the service is ready. By default, a service is ready when its first port accepts connections, or
   * as soon as it runs if it has no ports.
   */
  readonly ready?: Readiness<Port>;
}

/** The declaration of a service. */
export interface ServiceOptions<Port extends string = string> extends ServiceCode<NoInfer<Port>> {
  /** The program to run: a name on the PATH, a path, or `{ of: "validator-0" }` for the binary of that node. */
  readonly program: PlannedService["program"];
  /** A container image with the program. By default, an image is built from the program on this machine. */
  readonly image?: string;
  /** The names of up to three ports, whose numbers the run chooses. Your test can reach only the first two ports. */
  readonly ports?: readonly Port[];
  /** The files and folders that hold the service's state, relative to the service's folder. */
  readonly state?: readonly string[];
  /** Services and nodes that must be ready before the run starts this one. */
  readonly after?: readonly string[];
  /** How long the service may take to become ready; `"60s"` by default. Profiles don't shorten this time. */
  readonly readyWithin?: Duration;
  /** Allows the service to exit by itself. By default, a service that exits fails the run. */
  readonly mayExit?: boolean;
  /** If true, the service stays stopped until a step starts it. */
  readonly startedBySteps?: boolean;
}

export interface ServiceRequest extends CallOptions {
  /** The name of the port; the first by default. */
  readonly port?: string | undefined;
  /** The request body. If it is set, the request is a POST with this value as JSON. */
  readonly body?: unknown;
}

/** A service of a deployed network, whether it runs or not. `control`, `observe` and `log` also take its name. */
export interface Service {
  /** The service's name in the scenario. */
  readonly name: string;
  /** True while the service's process runs. */
  readonly isRunning: boolean;
  /** True if the service is down because the run stopped or killed it. */
  readonly wasStopped: boolean;
  /**
   * Returns the address at which your test reaches a port of the service; by default the first port. From outside a
   * Kubernetes cluster, the address carries only HTTP.
   * @example const address = indexer.address();
   */
  address(port?: string): Endpoint;
  /** Sends an HTTP request, and returns the answer whatever its status. */
  request(path: string, options?: ServiceRequest): Promise<NodeResponse>;
  /**
   * Writes text to the service's standard input.
   * @example await indexer.write("status\n");
   */
  write(text: string): Promise<void>;
  /** Returns the reason why the service isn't ready, or null if it is ready. */
  lacks(signal?: AbortSignal): Promise<string | null>;
}

/** The fields of a node's addresses that hold a service's first, second and third port. */
export const SERVICE_PORTS = ["apiPort", "testingPort", "peerPort"] as const;

export function endpointAt(host: string, port: number): Endpoint {
  return { host, port, url: `http://${host.includes(":") ? `[${host}]` : host}:${port}` };
}

/**
 * Represents a service as a node without stake or peers, which is how a backend receives it. The role is only a
 * placeholder.
 */
export function asMember(name: string, index: number): PlannedNode {
  return { name, role: "validator", index, stake: 0, neighbours: [], joinsLate: true };
}

/** Tells a service from a node, which always has stake. */
export function isService({ stake }: Pick<PlannedNode, "stake">): boolean {
  return stake === 0;
}

export function serviceNames({ services = [] }: Pick<Plan, "services">): readonly string[] {
  return services.map(({ name }) => name);
}

/** Returns true if the run starts a service by itself. It starts none if steps start the nodes. */
export function startsWithRun({ topology }: Plan, service: PlannedService): boolean {
  return !topology.startedBySteps && !service.startedBySteps;
}

const LOOK_MS = 100;

/** Waits until a service is ready, and returns null. If it exits or the time is up, returns why it isn't ready. */
export async function untilReady(
  service: Service,
  withinMs: number,
  clock: Clock,
  signal: AbortSignal,
): Promise<string | null> {
  const deadline = clock.now() + withinMs;
  for (;;) {
    const lacking = await service.lacks(signal);
    if (lacking === null || !service.isRunning || clock.now() >= deadline) return lacking;
    await clock.sleep(LOOK_MS, signal);
  }
}

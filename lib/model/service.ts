/** Services: programs that run beside the nodes, such as an indexer and its database. */

import type { Clock } from "../core/clock.ts";
import type { Duration } from "../core/duration.ts";
import type { Address } from "./backend/binding.ts";
import type { CallOptions, NodeResponse } from "./node/node-client.ts";
import type { Plan, PlannedNode, PlannedService } from "./plan.ts";

/** An address, and the same as an HTTP URL without a final slash. */
export interface Endpoint extends Address {
  readonly url: string;
}

/** A node's API, as services reach it. */
export interface NodeEndpoint extends Endpoint {
  readonly name: string;
}

/** The addresses and keys that a service can be started with. They stay the same for the whole run. */
export interface ServiceContext<Port extends string = string> {
  /** The IP address at which nodes and other services reach this one. */
  readonly host: string;
  /** The IP address to listen on. */
  readonly listen: string;
  /** The number of each of its ports. */
  readonly ports: Readonly<Record<Port, number>>;
  /** All nodes, validators first. */
  readonly nodes: readonly [NodeEndpoint, ...NodeEndpoint[]];
  /** Returns the addresses of one node. */
  readonly node: (name: string) => NodeEndpoint;
  /** Returns a port of another service; its first by default. */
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

/** The parts of a service that only its scenario file has. */
export interface ServiceCode<Port extends string = string> {
  /** Arguments. Relative paths start at the service's folder, the working directory. */
  readonly args?: FromContext<readonly (string | number)[], Port>;
  /** Environment variables. None is inherited from this machine. */
  readonly env?: FromContext<Readonly<Record<string, string | number>>, Port>;
  /** Files for its folder, by path: their content, or the URL of a file to copy. */
  readonly files?: FromContext<Readonly<Record<string, string | Uint8Array | { readonly href: string }>>, Port>;
  /** Keeps the standard input open for `write`. A text is written to it after each start. */
  readonly input?: FromContext<string | boolean, Port>;
  /** By default, its first port must accept connections. Without ports, it only has to run. */
  readonly ready?: Readiness<Port>;
}

/** The declaration of a service. */
export interface ServiceOptions<Port extends string = string> extends ServiceCode<NoInfer<Port>> {
  /** A name on the PATH, a path, or the program that a node starts with: `{ of: "validator-0" }`. */
  readonly program: PlannedService["program"];
  /** An image with the program, for containers and pods. By default, one is built from this machine's program. */
  readonly image?: string;
  /** Names of up to three ports. The run chooses their numbers, and can itself reach the first two. */
  readonly ports?: readonly Port[];
  /** The files and folders that hold its state, relative to its folder. */
  readonly state?: readonly string[];
  /** Services and nodes that must be ready before the run starts this one. */
  readonly after?: readonly string[];
  /** The time limit for becoming ready; `"60s"` by default. No profile scales it. */
  readonly readyWithin?: Duration;
  /** Allows the service to exit by itself. By default, that fails the run. */
  readonly mayExit?: boolean;
  /** Leaves its first start to the steps. */
  readonly startedBySteps?: boolean;
}

export interface ServiceRequest extends CallOptions {
  /** The name of the port; the first by default. */
  readonly port?: string | undefined;
  /** Is sent as JSON, with POST. */
  readonly body?: unknown;
}

/** A service of a deployed network, whether it runs or not. `control`, `observe` and `log` also take its name. */
export interface Service {
  /** Its name in the scenario. */
  readonly name: string;
  /** True while its process runs. */
  readonly isRunning: boolean;
  /** True if it is down because the run stopped or killed it. */
  readonly wasStopped: boolean;
  /** Returns where this process reaches a port; the first by default. From outside a cluster, only HTTP gets through. */
  address(port?: string): Endpoint;
  /** Sends an HTTP request, and returns the answer whatever its status. */
  request(path: string, options?: ServiceRequest): Promise<NodeResponse>;
  /** Appends text to its standard input. */
  write(text: string): Promise<void>;
  /** Returns why it isn't ready, or null if it is. */
  lacks(signal?: AbortSignal): Promise<string | null>;
}

/** The fields of a node's addresses that hold a service's first, second and third port. */
export const SERVICE_PORTS = ["apiPort", "testingPort", "peerPort"] as const;

export function endpointAt(host: string, port: number): Endpoint {
  return { host, port, url: `http://${host.includes(":") ? `[${host}]` : host}:${port}` };
}

/** Returns the form in which a backend gets a service: a node without stake or peers. Its role means nothing. */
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

/** Waits until a service is ready, and returns null. If it ends or the time is up, returns what it lacks. */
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

import { release } from "node:os";
import { CodedError } from "../../core/errors.ts";
import { MACHINE_NAME, type ServicePlace } from "../../host/docker/containers/service.ts";
import { isLocalSocket } from "../../host/docker/engine/address.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { ifThere } from "../../host/docker/engine/errors.ts";
import { projectOf } from "../../host/docker/runs/labels.ts";
import type { Binding } from "../../model/backend/binding.ts";
import type { Target } from "./configuration.ts";

/** Fields of `docker info` that are missing from dockerode's types. */
interface EngineMachine {
  readonly OperatingSystem?: string;
  readonly KernelVersion?: string;
  readonly SecurityOptions?: readonly string[];
}

/** The network that Prometheus and Grafana run in, and the nodes' addresses as seen from there. */
export interface Reach {
  readonly place: ServicePlace;
  /** Set if the servers join a run's network; they are then removed with that run. */
  readonly runId?: string;
  readonly targets: readonly Target[];
  /** The address on which the servers listen in their network. */
  readonly listen: string;
}

/**
 * Chooses a network in which the servers can reach the nodes and be reached themselves. For a rootless engine, or one
 * in a virtual machine such as Docker Desktop's, the "host" network isn't this machine's. There the servers publish
 * their ports and join the network of the run whose nodes they scrape.
 *
 * @throws CodedError NR-TASK-INPUT for nodes that containers of such an engine can't reach
 */
export async function reachOf(
  engine: Engine,
  {
    run,
    named,
    ports,
    hostIp,
  }: { run: Binding | null; named: readonly string[]; ports: readonly number[]; hostIp: string },
): Promise<Reach> {
  const nodes = run?.nodes ?? [];
  const network = run === null ? null : await networkOf(engine, run.runId);
  if (!(await hasSeparateNetwork(engine))) {
    // The ports of a tunnel are on this machine, but the machine of a remote engine reaches its containers directly.
    const isDirect = network !== null && !isLocalSocket(engine.address);
    const targets = nodes.map((node) => {
      const { host, apiPort } = (isDirect ? node : node.reach) ?? node;
      return { node: node.name, address: `${host}:${apiPort}` };
    });
    return { place: { kind: "machine" }, listen: hostIp, targets: [...targets, ...named.map(asNamed)] };
  }
  const unreached =
    network !== null ? undefined : nodes.find((node) => isLoopback(node.host) && node.host !== "127.0.0.1");
  if (unreached) {
    const message = `${unreached.name} listens at ${unreached.host}, which containers of the engine at ${engine.address.url} can't reach`;
    throw new CodedError("NR-TASK-INPUT", message, {
      hint: "That engine is rootless or in a virtual machine. Run the nodes in it too, with --backend compose.",
    });
  }
  const targets = nodes.map(({ name, host: own, apiPort }) => ({
    node: name,
    address: throughMachine(`${own}:${apiPort}`),
  }));
  return {
    place: { kind: "own", hostIp, ports, ...(network !== null && { joins: network }) },
    ...(run && network !== null && { runId: run.runId }),
    listen: "0.0.0.0",
    targets: [...targets, ...named.map((address) => ({ node: address, address: throughMachine(address) }))],
  };
}

/** Returns true if the engine's "host" network isn't the network of the machine at its address. */
async function hasSeparateNetwork(engine: Engine): Promise<boolean> {
  const machine = await engine.does(
    "read the details of the engine's machine",
    (docker): Promise<EngineMachine> => docker.info(),
  );
  if (machine.SecurityOptions?.some((option) => option.includes("rootless"))) return true;
  if (!isLocalSocket(engine.address)) return false;
  return machine.OperatingSystem === "Docker Desktop" || machine.KernelVersion !== release();
}

/** Returns the network of a run's nodes if they are containers in this engine. */
async function networkOf(engine: Engine, runId: string): Promise<string | null> {
  const name = `${projectOf(runId)}_peers`;
  const found = await engine.does(`look for the network ${name}`, (docker) =>
    ifThere(docker.getNetwork(name).inspect()),
  );
  return found && name;
}

function asNamed(address: string): Target {
  return { node: address, address };
}

/** Replaces a loopback host, which inside a container would mean the container itself. */
function throughMachine(address: string): string {
  const [host = "", port] = address.split(":");
  return isLoopback(host) ? `${MACHINE_NAME}:${port}` : address;
}

export function isLoopback(host: string): boolean {
  return host === "localhost" || host.startsWith("127.");
}

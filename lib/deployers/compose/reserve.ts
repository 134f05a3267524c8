import { CodedError } from "../../core/errors.ts";
import { isLocalSocket } from "../../host/docker/engine/address.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { networkLabels, projectOf } from "../../host/docker/runs/labels.ts";
import { recordInInventory } from "../../host/docker/runs/things.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { Inventory } from "../../model/backend/inventory.ts";
import { firstTaken } from "../local/listeners.ts";
import { type Candidate, candidatesOf } from "./addresses.ts";

export interface Reservation {
  readonly nodes: readonly BoundNode[];
  /** Name of the network that nodes share. */
  readonly peers: string;
  readonly control: string;
  /** The subnet of each network, such as `198.19.4.0/24`. */
  readonly subnets: { readonly peers: string; readonly control: string };
}

interface ReservingRun {
  readonly runId: string;
  readonly names: readonly string[];
  readonly inventory: Pick<Inventory, "add">;
  /** The host for published ports, if the user has named one. */
  readonly host?: string | undefined;
  /**
   * True if relays forward the traffic between nodes. Nodes then can't reach each other directly, so no packet can
   * bypass an injected fault.
   */
  readonly isRelayed?: boolean;
}

/**
 * Reserves the first free set of addresses. Its subnets must not overlap other networks of the engine, and on this
 * machine its published ports must be free. Networks of a failed attempt are removed immediately.
 * @throws CodedError NR-DOCKER-SUBNET if every set is taken, and other NR-DOCKER-*
 */
export async function reserveNetworks(engine: Engine, run: ReservingRun, signal: AbortSignal): Promise<Reservation> {
  const host = run.host ?? "127.0.0.1";
  const isHere = isLocalSocket(engine.address) && run.host === undefined;
  let tried = 0;
  let last = "";
  for (const candidate of candidatesOf(run.runId, run.names, host)) {
    signal.throwIfAborted();
    tried++;
    const taken = isHere ? await firstTaken(candidate.nodes.flatMap(published)) : null;
    if (taken) {
      last = `another program uses ${taken.host}:${taken.port}`;
      continue;
    }
    try {
      return await makeNetworks(engine, run, candidate);
    } catch (thrown) {
      if (!(thrown instanceof CodedError) || thrown.code !== "NR-DOCKER-SUBNET") throw thrown;
      last = thrown.message;
    }
  }
  throw new CodedError("NR-DOCKER-SUBNET", `all ${tried} sets of addresses are taken; the last error was: ${last}`, {
    hint: "Stop runs that you no longer need. docker network ls lists the existing networks.",
  });
}

function published({ reach }: BoundNode) {
  return reach ? [reach.apiPort, reach.testingPort].map((port) => ({ host: reach.host, port })) : [];
}

async function makeNetworks(
  engine: Engine,
  { runId, inventory, isRelayed }: ReservingRun,
  candidate: Candidate,
): Promise<Reservation> {
  const project = projectOf(runId);
  const make = async (name: keyof typeof NETWORKS) => {
    const { id } = await engine.does(`create the network ${project}_${name}`, (docker) =>
      docker.createNetwork({
        Name: `${project}_${name}`,
        CheckDuplicate: true,
        Driver: "bridge",
        IPAM: { Driver: "default", Config: [{ Subnet: candidate[name] }] },
        Labels: networkLabels(runId, name),
        Internal: NETWORKS[name].internal,
        Options: isRelayed ? KEPT_APART : NETWORKS[name].options,
      }),
    );
    recordInInventory(inventory, engine, { kind: "network", id, name: `${project}_${name}`, by: "run" });
    return id;
  };
  const made = await Promise.allSettled([make("peers"), make("control")]);
  const failed = made.find((one) => one.status === "rejected");
  if (failed) {
    const ids = made.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    await Promise.all(ids.map((id) => engine.does("remove a network", (docker) => docker.getNetwork(id).remove())));
    throw failed.reason;
  }
  const { nodes, ...subnets } = candidate;
  return { nodes, peers: `${project}_peers`, control: `${project}_control`, subnets };
}

/** The network option that lets containers reach only the host, and not each other. */
const KEPT_APART = { "com.docker.network.bridge.enable_icc": "false" } as const;

/** Settings of a run's two networks, whether this program or the compose tools create them. */
export const NETWORKS = {
  /**
   * This network connects the nodes. It has no gateway, so no traffic leaves it, and ports are published only through
   * the runner's network.
   */
  peers: { internal: true, options: {} },
  /**
   * Connects the runner to the nodes. Nodes can't reach each other here: their traffic must use the other network,
   * where faults apply.
   */
  control: { internal: false, options: KEPT_APART },
} as const;

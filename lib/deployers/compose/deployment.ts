import { join } from "node:path";
import { CodedError, must } from "../../core/errors.ts";
import { NodeContainer } from "../../host/docker/containers/container.ts";
import { engineAddress, isLocalSocket, recordEngine } from "../../host/docker/engine/address.ts";
import { connectEngine, type Engine } from "../../host/docker/engine/engine.ts";
import { logsArguments } from "../../host/docker/logs/kept-logs.ts";
import { watchRemovals } from "../../host/docker/runs/removals.ts";
import { sweepArguments, sweepEngine, sweepEnvironment, sweepWhenBack } from "../../host/docker/runs/sweep.ts";
import { itemId, removalOf, shortId } from "../../host/docker/runs/things.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import type { Binding, BoundNode } from "../../model/backend/binding.ts";
import type { Capability } from "../../model/backend/capability.ts";
import type { DeployContext, Deployment, Leftover } from "../../model/backend/deployer.ts";
import type { Transport } from "../../model/node/node-client.ts";
import type { PreparedNodes } from "../../model/node/node-program.ts";
import type { NodeLimits } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { ManagedCluster } from "../managed/cluster.ts";
import { GRACE_MS } from "../managed/driver.ts";
import { writeNodeFiles } from "../managed/node-files.ts";
import { RelayProcess } from "../managed/relay-process.ts";
import { relayTasks } from "../managed/relays.ts";
import { gatewayOf } from "./addresses.ts";
import { COMPOSE_FILE, composeFile } from "./compose-file.ts";
import { ContainerDriver } from "./container-driver.ts";
import { deliver } from "./deliver.ts";
import { buildImages, type ImageOf, nodeImages } from "./node-images.ts";
import { RELAYED } from "./relayed.ts";
import { type Reservation, reserveNetworks } from "./reserve.ts";
import { checkTools, RunLinks } from "./run-links.ts";
import { Tunnel } from "./tunnel.ts";

/** Delay from the reservation to slot 0, on top of the time that the containers need to start. */
const CHAIN_START_AFTER_MS = 1_000;
/** Faults that are injected with the kernel's packet filter. */
const FILTERED: readonly Capability[] = ["link.partition", "link.loss", "link.delay", "link.bandwidth"];
/** Slot 0 is delayed by this much per container, because an engine creates and starts about four per second. */
const START_MS = 250;
/** How long to wait for the engine to report the exit of a container that it no longer lists. */
const NOTICE_MS = 2_000;
/** How long teardown waits for an engine that is restarting. */
const ENGINE_RESTART_MS = 25_000;

interface Reserved extends Reservation {
  readonly engine: Engine;
  readonly imageOf: ImageOf;
}

export function openCompose(context: DeployContext, { env, host, openTransport }: ComposeDeployerOptions): Deployment {
  const { runId, plan, clock, inventory, spawner, folder, nodeKind, needs } = context;
  const lost = Promise.withResolvers<CodedError>();
  const tasks = relayTasks(context, RELAYED);
  const relays = tasks ? new RelayProcess(context, tasks, lost.resolve) : undefined;
  const isRelayed = relays?.links ?? false;
  let engine: Engine | undefined;
  let reserved: Reserved | undefined;
  let tunnel: Tunnel | undefined;
  let cluster: ManagedCluster | undefined;
  let containers: readonly { readonly node: string; readonly container: NodeContainer }[] = [];
  let stopWatching = () => {};
  const removing = new AbortController();
  /** Teardown waits for this, because an interrupted reservation may still have requests in flight. */
  let reserving: Promise<unknown> = Promise.resolve();

  const reserve = async (prepared: PreparedNodes, signal: AbortSignal): Promise<Binding> => {
    if (isRelayed && plan.services) {
      const message = `delays of ${nodeKind.name} nodes keep all containers apart, so no service could reach a node`;
      throw new CodedError("NR-PLAN-SERVICE", message, { hint: "Remove the delay, or use --backend local or k8s." });
    }
    engine = await connectEngine(engineAddress(env), clock);
    signal.throwIfAborted();
    // Registered before the run creates anything, so that the guardian can clean up even if this process dies.
    await spawner.atEnd(sweepArguments(runId, engine.address), sweepEnvironment(env));
    await recordEngine(folder, engine.address);
    await checkLimits(engine, plan.topology.limits ?? {});
    if (!isRelayed && needs.some((need) => FILTERED.includes(need))) await checkTools({ engine, runId, clock }, needs);
    const imageOf = nodeImages(engine, clock, runId);
    const names = plan.topology.nodes.map(({ name }) => name);
    const run = { runId, names, inventory, host: host?.(), isRelayed };
    const [networks, images] = await Promise.allSettled([
      reserveNetworks(engine, run, signal),
      // Building an image takes time, so it must finish before the time of slot 0 is chosen.
      buildImages(context, prepared, imageOf, signal),
    ]);
    if (networks.status === "rejected") throw networks.reason;
    if (images.status === "rejected") throw images.reason;
    reserved = { engine, imageOf, ...networks.value };
    let nodes = [...reserved.nodes];
    if (run.host === undefined && !isLocalSocket(engine.address)) {
      tunnel = new Tunnel(context, sweepEnvironment(env), lost.resolve);
      nodes = await tunnel.open(engine, (await imageOf("self")).image, nodes, signal);
    }
    if (relays) nodes = await relays.open(nodes, gatewayOf(reserved.subnets.peers), signal);
    const chainStartMs = chainStartAfter(CHAIN_START_AFTER_MS + nodes.length * START_MS, nodeKind, plan);
    return { runId, chainStartMs, nodes };
  };

  return {
    lost: lost.promise,

    reserve(prepared, signal) {
      const binding = reserve(prepared, signal);
      reserving = binding;
      return binding;
    },

    gateway: () => gatewayOf(must(reserved, "the reserved networks").subnets.peers),

    async deploy(access, signal) {
      const { binding } = access;
      const { engine, imageOf, subnets, nodes: published, ...networks } = must(reserved, "the reservation");
      const delivered = await deliver(context, { imageOf, nodes: access, published, networks }, signal);
      // Don't write a compose file if relays forward the nodes' traffic: the nodes know only the relays' addresses,
      // which are gone after the run.
      if (!isRelayed) {
        // Leave out services, because only the runner can start them in the right order.
        const specs = delivered.flatMap(({ planned, spec }) => (isService(planned) ? [] : [spec]));
        const content = await composeFile({ runId, subnets, nodes: specs });
        await writeNodeFiles(folder, [{ path: COMPOSE_FILE, content }]);
      }
      const links = new RunLinks({ engine, runId, clock, inventory, peers: networks.peers, nodes: binding.nodes });
      const hasPrograms = plan.programs !== undefined;
      const shared = { engine, clock, removing: removing.signal, inventory, links, imageOf, hasPrograms };
      const nodes = delivered.map(({ planned, bound, spec, render, rendered }) => {
        const container = new NodeContainer(engine, spec);
        const driver = new ContainerDriver({ ...shared, bound, container, render, later: rendered.later?.files ?? [] });
        return { planned, bound, rendered, container, driver };
      });
      containers = nodes.map(({ planned, container }) => ({ node: planned.name, container }));
      stopWatching = await watchRemovals(engine, runId, {
        gone: lost.resolve,
        removed(id, name) {
          if (nodes.some(({ driver }) => driver.hasRemoved(id))) return;
          inventory.removedByOthers(itemId(engine, { kind: "container", id }));
          const message = `another program removed the container ${shortId(id)} (${name})`;
          const hint = "Don't remove a run's containers before it has ended.";
          lost.resolve(new CodedError("NR-DOCKER-REMOVED", message, { hint }));
        },
      });
      cluster = new ManagedCluster(context, {
        nodes,
        access,
        openTransport,
        relays,
        ownLinks: (all) => links.ownLinks(all),
      });
      await cluster.startAll(signal);
      return cluster;
    },

    async handOver() {
      if (!engine) return;
      const logs = await Promise.all(
        containers.map(async ({ node, container }) => {
          const left = await container.leaveLog();
          return left === null ? [] : [{ node, ...left }];
        }),
      );
      await spawner.spawn({
        name: "logs",
        role: "runner",
        ...selfCommand(logsArguments(engine.address, folder, logs.flat())),
        cwd: folder,
        env: sweepEnvironment(env),
        logFile: join(folder, "guardian.log"),
      });
    },

    async sweep(signal) {
      stopWatching();
      removing.abort(new CodedError("NR-CORE-INTERRUPTED", "the run is being removed"));
      if (!engine) return [];
      const nodes = cluster?.members() ?? [];
      for (const node of nodes) node.expectEnd();
      const inFlight = Promise.allSettled([reserving, ...nodes.map((node) => node.idle())]);
      await tunnel?.remove();
      const left = await sweepRun(context, engine, inFlight, signal);
      await relays?.remove();
      await Promise.all(nodes.map((node) => node.endNoticed(NOTICE_MS)));
      return left;
    },
  };
}

/** Fields of `docker info` that the library's types lack. */
interface EngineMachine {
  readonly NCPU: number;
  readonly MemoryLimit: boolean;
  readonly CpuCfsQuota: boolean;
}

/**
 * Checks that the engine can enforce the limits, before the run creates anything. The engine itself would reject too
 * many processors only later, and would silently ignore a memory limit that its kernel doesn't support.
 * @throws CodedError NR-DOCKER-LIMITS, and other NR-DOCKER-*
 */
export async function checkLimits(engine: Engine, { memoryMiB, cpus }: NodeLimits): Promise<void> {
  if (memoryMiB === undefined && cpus === undefined) return;
  const machine = await engine.does<EngineMachine>("read the details of the Docker host", (docker) => docker.info());
  const at = `the Docker Engine at ${engine.address.url}`;
  if (cpus !== undefined && cpus > machine.NCPU) {
    const message = `each node's limit is ${cpus} CPUs, but ${at} has only ${machine.NCPU}`;
    throw new CodedError("NR-DOCKER-LIMITS", message, {
      hint: `Use limits({ cpus: ${machine.NCPU} }) or less, or --set topology.limits.cpus=${machine.NCPU}.`,
    });
  }
  const lacks = [
    ...(memoryMiB !== undefined && !machine.MemoryLimit ? ["memory"] : []),
    ...(cpus !== undefined && !machine.CpuCfsQuota ? ["CPU time"] : []),
  ];
  if (lacks.length === 0) return;
  throw new CodedError("NR-DOCKER-LIMITS", `the kernel of ${at} can't limit ${lacks.join(" and ")}`, {
    hint: "Remove the limits, or use an engine whose kernel supports these cgroups. docker info warns about missing ones.",
  });
}

/** Removes the run from its engine, gracefully unless `signal` has aborted. Waits for an engine that is restarting. */
async function sweepRun(
  { runId, clock }: DeployContext,
  engine: Engine,
  inFlight: Promise<unknown>,
  signal: AbortSignal,
): Promise<readonly Leftover[]> {
  const { left } = await sweepWhenBack({ url: engine.address.url, runId, clock, timeoutMs: ENGINE_RESTART_MS }, () =>
    sweepEngine(engine, { runId, clock, graceMs: signal.aborted ? 0 : GRACE_MS, inFlight }),
  );
  return left.map((item) => ({ kind: item.kind, id: `${shortId(item.id)} (${item.name})`, remove: removalOf(item) }));
}

export interface ComposeDeployerOptions {
  /** The environment, whose DOCKER_* variables select the engine. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Returns the host for published ports if the user has named one, as when the runner itself is in a container. */
  readonly host?: () => string | undefined;
  readonly openTransport: (node: BoundNode) => Transport;
}

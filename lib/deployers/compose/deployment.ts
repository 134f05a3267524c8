import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, must } from "../../core/errors.ts";
import { NodeContainer } from "../../host/docker/containers/container.ts";
import { engineAddress, recordEngine } from "../../host/docker/engine/address.ts";
import { connectEngine, type Engine } from "../../host/docker/engine/engine.ts";
import { logsArguments } from "../../host/docker/logs/kept-logs.ts";
import { watchRemovals } from "../../host/docker/runs/removals.ts";
import { sweepArguments, sweepEngine, sweepEnvironment, sweepWhenBack } from "../../host/docker/runs/sweep.ts";
import { itemId, removalOf, shortId } from "../../host/docker/runs/things.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import type { Binding } from "../../model/binding.ts";
import type { Capability } from "../../model/capability.ts";
import type { DeployContext, Deployment, Leftover } from "../../model/deployer.ts";
import type { NodeLimits } from "../../model/plan.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { ManagedCluster } from "../managed/cluster.ts";
import type { ManagedNode } from "../managed/managed-node.ts";
import { gatewayOf } from "./addresses.ts";
import type { ComposeDeployerOptions } from "./compose.ts";
import { COMPOSE_FILE, composeFile } from "./compose-file.ts";
import { ContainerDriver } from "./container-driver.ts";
import { deliver } from "./deliver.ts";
import { makeImages, NodeImages } from "./node-images.ts";
import { type Reservation, reserveNetworks } from "./reserve.ts";
import { checkTools, LinksOnDemand } from "./run-links.ts";

/** Time from the reservation to slot 0, in addition to the containers' start. */
const CHAIN_START_AFTER_MS = 1_000;
/** Faults that the kernel's packet filter causes. */
const FILTERED: readonly Capability[] = ["link.partition", "link.loss", "link.delay", "link.bandwidth"];
/** Added for each container: an engine creates and starts about four per second. */
const START_MS = 250;

interface Reserved extends Reservation {
  readonly engine: Engine;
  readonly images: NodeImages;
}

/** Opens a run's deployment in a Docker Engine. */
export function openCompose(context: DeployContext, { env, host, openTransport }: ComposeDeployerOptions): Deployment {
  const { runId, plan, clock, inventory, spawner, folder, nodeKind, events, needs } = context;
  const lost = Promise.withResolvers<CodedError>();
  let engine: Engine | undefined;
  let reserved: Reserved | undefined;
  let cluster: ManagedCluster | undefined;
  let containers: readonly { readonly node: string; readonly container: NodeContainer }[] = [];
  let stopWatching = () => {};
  const removing = new AbortController();
  /** Pending reservation. An interrupted stage isn't awaited, so its requests may still be in progress. */
  let reserving: Promise<unknown> = Promise.resolve();

  const reserve = async (signal: AbortSignal): Promise<Binding> => {
    engine = await connectEngine(engineAddress(env), clock);
    signal.throwIfAborted();
    // Set up before the run creates anything in the engine, so the guardian can remove everything even if this process
    // dies.
    await spawner.atEnd(sweepArguments(runId, engine.address), sweepEnvironment(env));
    await recordEngine(folder, engine.address);
    await checkLimits(engine, plan.topology.limits ?? {});
    if (needs.some((need) => FILTERED.includes(need))) await checkTools({ engine, runId, clock }, needs);
    const images = new NodeImages(engine, clock, runId);
    const names = plan.topology.nodes.map(({ name }) => name);
    const run = { runId, names, inventory, host: host?.() };
    const [networks, made] = await Promise.allSettled([
      reserveNetworks(engine, run, signal),
      // Done before slot 0 is set because building an image takes time.
      makeImages(context, images, signal),
    ]);
    for (const settled of [networks, made]) if (settled.status === "rejected") throw settled.reason;
    if (networks.status === "rejected") throw networks.reason;
    reserved = { engine, images, ...networks.value };
    const nodes = [...reserved.nodes];
    const chainStartMs = chainStartAfter(CHAIN_START_AFTER_MS + nodes.length * START_MS, nodeKind);
    return { runId, chainStartMs, nodes };
  };

  return {
    lost: lost.promise,

    reserve(signal) {
      const binding = reserve(signal);
      reserving = binding;
      return binding;
    },

    gateway: () => gatewayOf(must(reserved, "the reserved networks").subnets.peers),

    async deploy(binding, signal) {
      if (!reserved) throw new CodedError("NR-CORE-INTERNAL", "deployed before it was reserved");
      const { engine: inUse, images, subnets, ...networks } = reserved;
      const delivered = await deliver(context, { images, binding, networks }, signal);
      const compose = join(folder, COMPOSE_FILE);
      const file = await composeFile({ runId, subnets, nodes: delivered.map(({ spec }) => spec) });
      await writeFile(compose, file).catch((thrown: unknown) => {
        throw writeError(compose, thrown);
      });
      const links = new LinksOnDemand({
        engine: inUse,
        runId,
        clock,
        inventory,
        peers: networks.peers,
        nodes: binding.nodes,
      });
      const shared = { engine: inUse, clock, removing: removing.signal, inventory, links };
      const nodes = delivered.map(({ planned, bound, spec, files, rendered }) => {
        const container = new NodeContainer(inUse, spec);
        const driver = new ContainerDriver({ ...shared, bound, container, files, later: rendered.later?.files ?? [] });
        return { planned, bound, rendered, container, driver };
      });
      containers = nodes.map(({ planned, container }) => ({ node: planned.name, container }));
      stopWatching = await watchRemovals(inUse, runId, {
        gone: lost.resolve,
        removed(id, name) {
          if (nodes.some(({ driver }) => driver.hasRemoved(id))) return;
          inventory.removedByOthers(itemId(inUse, { kind: "container", id }));
          const message = `another program removed the container ${shortId(id)} (${name})`;
          lost.resolve(
            new CodedError("NR-DOCKER-REMOVED", message, {
              hint: "Don't remove containers of a run before it has ended.",
            }),
          );
        },
      });
      cluster = new ManagedCluster({
        folder,
        nodes,
        events,
        clock,
        ownLinks: (conditions) => links.opened?.ownLinks(conditions) ?? [],
        connect: (bound) => nodeKind.connect(bound, openTransport(bound)),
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
      return await sweepRun(context, engine, cluster?.members() ?? [], reserving, signal);
    },
  };
}

/** Details of an engine's machine that the library's types lack. */
interface EngineMachine {
  readonly NCPU: number;
  readonly MemoryLimit: boolean;
  readonly CpuCfsQuota: boolean;
}

/**
 * Checks that an engine can enforce limits before the run creates anything. An engine would refuse more processors than
 * it has, and wouldn't limit memory at all on a kernel that can't.
 *
 * @throws CodedError NR-DOCKER-LIMITS, and other NR-DOCKER-*
 */
export async function checkLimits(engine: Engine, { memoryMiB, cpus }: NodeLimits): Promise<void> {
  if (memoryMiB === undefined && cpus === undefined) return;
  const machine = await engine.does(
    "read the details of the engine's machine",
    (docker): Promise<EngineMachine> => docker.info(),
  );
  const at = `the Docker Engine at ${engine.address.url}`;
  if (cpus !== undefined && cpus > machine.NCPU) {
    throw new CodedError(
      "NR-DOCKER-LIMITS",
      `each node's limit is ${cpus} processors, but ${at} has only ${machine.NCPU}`,
      {
        hint: `Use limits({ cpus: ${machine.NCPU} }) or less, or --set topology.limits.cpus=${machine.NCPU}.`,
      },
    );
  }
  const lacks = [
    ...(memoryMiB !== undefined && !machine.MemoryLimit ? ["memory"] : []),
    ...(cpus !== undefined && !machine.CpuCfsQuota ? ["processor time"] : []),
  ];
  if (lacks.length === 0) return;
  throw new CodedError("NR-DOCKER-LIMITS", `the kernel of ${at} can't limit ${lacks.join(" and ")}`, {
    hint: "Remove the limits, or use an engine whose kernel has these control groups. docker info lists missing ones as warnings.",
  });
}

/** Time that nodes have to shut down, from SIGTERM to SIGKILL. */
const GRACE_MS = 5_000;
/** Time that the engine has to report ends that its lists already show. */
const NOTICE_MS = 2_000;
/** An engine that restarts is back within this time, or not at all. */
const ENGINE_BACK_MS = 25_000;

/**
 * Removes everything of the run from its engine: with an orderly shutdown, or at once when `signal` aborts. Waits for
 * an engine that restarts.
 */
async function sweepRun(
  { runId, clock }: DeployContext,
  engine: Engine,
  nodes: readonly ManagedNode[],
  reserving: Promise<unknown>,
  signal: AbortSignal,
): Promise<readonly Leftover[]> {
  for (const node of nodes) node.expectEnd();
  // An interrupted stage isn't awaited, so its requests may still be in progress.
  const inFlight = Promise.allSettled([reserving, ...nodes.map((node) => node.idle())]);
  const { left } = await sweepWhenBack({ url: engine.address.url, runId, clock, timeoutMs: ENGINE_BACK_MS }, () =>
    sweepEngine(engine, { runId, clock, graceMs: signal.aborted ? 0 : GRACE_MS, inFlight }),
  );
  await Promise.all(nodes.map((node) => node.endNoticed(NOTICE_MS)));
  return left.map((thing) => ({
    kind: thing.kind,
    id: `${shortId(thing.id)} (${thing.name})`,
    remove: removalOf(thing),
  }));
}

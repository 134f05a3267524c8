import type { V1Service } from "@kubernetes/client-node";
import { CodedError, must } from "../../core/errors.ts";
import { keepHeapLean } from "../../host/runtime/lean-heap.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { DeployContext, Deployment } from "../../model/backend/deployer.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import type { Transport } from "../../model/node/node-client.ts";
import type { PreparedProgram } from "../../model/node/node-program.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { ManagedCluster } from "../managed/cluster.ts";
import { relayTasks } from "../managed/relays.ts";
import { IN_PODS } from "./boot.ts";
import { loadContext } from "./client/kubeconfig.ts";
import { usesPodAccount, type Variables } from "./client/kubeconfig-files.ts";
import { kubeObject } from "./client/resources.ts";
import { deliverPods, mapConcurrently, type PodNode } from "./deliver.ts";
import { Forwards } from "./forwards.ts";
import { releaseSecret } from "./helm-release.ts";
import { sweepDespiteLostMachines } from "./lost-machines.ts";
import { Machines } from "./machines.ts";
import { boundToService, serviceOf } from "./objects.ts";
import { PodLog } from "./pods/pod-log.ts";
import { PodRelays } from "./pods/pod-relays.ts";
import { podRoute } from "./pods/pod-route.ts";
import { checkPodsMeet, type Enforcement, HELPER_PODS, prepareNodes, probePolicies } from "./probes.ts";
import { startRelay } from "./relay.ts";
import { RELAYED } from "./relayed.ts";
import { checkAddress, releaseNames } from "./settings.ts";
import { Tenancy } from "./tenancy.ts";
import { WatchedTransport } from "./watched-transport.ts";

/** Delay from the reservation to slot 0. If the pods take longer to start, the chain begins with empty slots. */
const CHAIN_START_AFTER_MS = 4_000;
/** How long to wait for a node's exit to be reported after its pod is gone. */
const NOTICE_MS = 2_000;
/** Above this size, rendering the configurations creates hundreds of megabytes of garbage: each lists every node. */
const MANY_NODES = 200;
const PROGRESS_MS = 2_000;

/** @throws CodedError NR-K8S-CONFIG, NR-K8S-DENIED */
export function checkSettings(env: Variables): void {
  releaseNames("", env);
  loadContext(env);
}

export function openKubernetes(context: DeployContext, { env, openTransport }: KubernetesDeployerOptions): Deployment {
  const { runId, plan, clock, folder, nodeKind, events, needs } = context;
  const isLarge = plan.topology.nodes.length > MANY_NODES;
  if (isLarge) keepHeapLean();
  const lost = Promise.withResolvers<CodedError>();
  const cutsItself = nodeKind.program.applies?.includes("link.partition") ?? false;
  const isInside = usesPodAccount(env);
  const tasks = relayTasks(context, RELAYED);
  const relays = tasks ? new PodRelays(plan.seed, tasks) : undefined;
  const logs: PodLog[] = [];
  let reserved: { readonly tenancy: Tenancy; readonly forwards: Forwards; readonly machines: Machines } | undefined;
  let enforcement: Enforcement = "none";
  let programs: readonly PreparedProgram[] = [];
  let nodes: readonly PodNode[] = [];
  let cluster: ManagedCluster | undefined;

  const claim = async (signal: AbortSignal): Promise<Tenancy> => {
    if (reserved) return reserved.tenancy;
    const tenancy = await Tenancy.connect({ ...context, env, part: "network" });
    signal.throwIfAborted();
    const { api, place } = tenancy;
    const machines = new Machines(api, events, AbortSignal.any([tenancy.signal, tenancy.left]));
    reserved = { tenancy, machines, forwards: new Forwards(api, place.namespace) };
    const text = "the API server's proxy doesn't get through to the nodes, so the run uses port-forwards";
    podRoute(api).forwarded.addEventListener(
      "abort",
      () => tenancy.left.aborted || events.emit("task.note", { task: "kubernetes", text }),
    );
    tenancy.broken.signal.addEventListener("abort", () => lost.resolve(tenancy.broken.signal.reason));
    await tenancy.claim([...plan.topology.nodes.map(({ name }) => name), ...Object.values(HELPER_PODS)]);
    return tenancy;
  };

  /** A NetworkPolicy always blocks both directions, so nodes apply one-way partitions themselves if they can. */
  const cutPeers = (node: string, links: readonly LinkCondition[]): readonly string[] => {
    if (enforcement !== "all" && !(enforcement === "new" && cutsItself)) return [];
    const cuts = links.filter(({ loss }) => loss === 1);
    const to = new Set(cuts.filter((link) => link.from === node).map((link) => link.to));
    const from = new Set(cuts.filter((link) => link.to === node).map((link) => link.from));
    return [...new Set([...to, ...from])].filter((peer) => !cutsItself || (to.has(peer) && from.has(peer)));
  };

  const leave = async () => {
    reserved?.tenancy.leave();
    reserved?.forwards.close();
    if (reserved) podRoute(reserved.tenancy.api).close();
    await Promise.all(nodes.map(({ pod }) => pod.quiet()));
    await Promise.all(logs.splice(0).map((log) => log.close()));
  };

  const withProgress = async <T>(text: () => string, work: Promise<T>): Promise<T> => {
    const over = new AbortController();
    const report = async (): Promise<never> => {
      for (;;) {
        await clock.sleep(PROGRESS_MS, over.signal);
        events.emit("task.progress", { task: "kubernetes", text: text() });
      }
    };
    return await Promise.race([work, report()]).finally(() => over.abort());
  };

  /** Starts the nodes once every pod answers, and its machine has the right time. */
  const startPods = async (managed: ManagedCluster, signal: AbortSignal): Promise<void> => {
    const { tenancy, machines } = must(reserved, "the run's namespace");
    const keepsPods = tenancy.release.settings.outages === "process";
    const pods = nodes.filter(({ planned }) => keepsPods || !planned.joinsLate).map(({ pod }) => pod);
    const up = () => `${pods.filter((pod) => pod.isConnected).length} of ${pods.length} pods are running`;
    await withProgress(up, Promise.all(pods.map((pod) => pod.answers())));
    if (nodeKind.chain) await mapConcurrently(pods, (pod) => machines.checkClock(pod, plan.consensus.slotMs));
    if (keepsPods) await pods.find(({ shape }) => shape.images)?.checkImageChange();
    void machines.watch(nodes.map(({ pod }) => pod));
    const first = nodes.filter(({ planned }) => !planned.joinsLate).map(({ pod }) => pod);
    const started = managed.startAll(signal);
    // Check that the pods reach each other only if all nodes start by themselves. A node that waits for its files from
    // the runner isn't waiting for other pods.
    const meet = first.every(({ shape }) => shape.autostart === "once");
    await withProgress(() => "starting the nodes", meet ? checkPodsMeet(tenancy, first, started) : started);
  };

  return {
    lost: lost.promise,
    services: IN_PODS,

    prepare(signal) {
      const prepared = prepareNodes(context, () => claim(signal));
      return withProgress(() => "checking the nodes' program", prepared);
    },

    async reserve(prepared, signal) {
      programs = prepared.programs ?? [];
      await claim(signal);
      const { tenancy, forwards } = must(reserved, "the run's namespace");
      if (needs.includes("link.partition") && !relays?.links) {
        enforcement = await withProgress(() => "checking that NetworkPolicies work", probePolicies(tenancy));
        const method = partitionMethod(enforcement, cutsItself, nodeKind.name);
        events.emit("task.note", { task: "kubernetes", text: `partitions use ${method}` });
      }
      const reserveOne = async (node: PlannedNode): Promise<BoundNode> => {
        const { metadata, spec } = await tenancy.apply<V1Service>(serviceOf(tenancy.release, node, nodeKind.name));
        const direct = boundToService(node.name, must(spec?.clusterIP, `the address of ${node.name}`));
        checkAddress(plan, direct.host);
        const bound = relays?.bind(node, direct) ?? direct;
        return isInside ? bound : { ...bound, reach: await forwards.open(`${metadata?.name}-0`) };
      };
      const bound = await withProgress(() => "creating Services", mapConcurrently(plan.topology.nodes, reserveOne));
      return { runId, chainStartMs: chainStartAfter(CHAIN_START_AFTER_MS, nodeKind, plan), nodes: bound };
    },

    async deploy(access, signal) {
      const { tenancy, forwards, machines } = must(reserved, "the run's namespace");
      const { release, place } = tenancy;
      const openLog = (node: string) => {
        const warn = (text: string) => events.emit("warning", { text });
        const log = new PodLog(folder, node, warn, (error) => tenancy.broken.abort(error), { isOneOfMany: isLarge });
        logs.push(log);
        return log;
      };
      const transportTo = (node: BoundNode) => {
        const { pod } = must(
          nodes.find(({ bound }) => bound === node),
          `the pod of ${node.name}`,
        );
        const supervisor = must(pod.supervisor, `the supervisor of ${node.name}`);
        const direct = isInside ? openTransport(node) : forwards.proxy.transport(node.name, supervisor.pod);
        return new WatchedTransport({ node, clock, direct, supervisor, isCutOff: () => machines.isCutOff(pod) });
      };
      const all = plan.topology.nodes.length;
      nodes = await withProgress(
        () => `created ${logs.length} of ${all} StatefulSets`,
        deliverPods(context, { tenancy, nodes: access, programs, machines, relays, openLog, cutPeers }),
      );
      const objects = [...nodes.flatMap((node) => node.objects), kubeObject("Lease", { name: tenancy.leaseName })];
      await tenancy.apply(releaseSecret(release, place.namespace, plan, objects));
      cluster = new ManagedCluster(context, {
        nodes,
        access,
        openTransport: transportTo,
        relays,
        ...(enforcement === "all" && !cutsItself && { ownLinks: (links) => links.filter(({ loss }) => loss < 1) }),
      });
      await startPods(cluster, signal);
      return cluster;
    },

    async handOver() {
      await leave();
      if (reserved) await startRelay(context, reserved.tenancy, nodes, env);
    },

    async sweep() {
      const members = cluster?.members() ?? [];
      for (const node of members) node.expectEnd();
      try {
        const sweeping = reserved && sweepDespiteLostMachines(reserved.tenancy, reserved.machines.silent, events);
        const left = sweeping ? await withProgress(() => "removing the run's objects", sweeping) : [];
        await Promise.all(members.map((node) => node.endNoticed(NOTICE_MS)));
        return left;
      } finally {
        await leave();
      }
    },
  };
}

/** Describes how partitions will be injected. @throws CodedError NR-K8S-PARTITION if they can't be */
function partitionMethod(enforcement: Enforcement, cutsItself: boolean, kind: string): string {
  if (enforcement === "all" || (enforcement === "new" && cutsItself)) return "NetworkPolicies";
  if (cutsItself) return "the nodes' own links, since NetworkPolicies have no effect here";
  const why = enforcement === "new" ? "don't apply to open connections" : "have no effect";
  const message = `${kind} nodes can't be partitioned: NetworkPolicies ${why} in this namespace`;
  throw new CodedError("NR-K8S-PARTITION", message, {
    hint: "Use --backend compose, or a cluster whose network plugin applies policies to open connections.",
  });
}

export interface KubernetesDeployerOptions {
  /** Environment with KUBECONFIG, and with everything that login plugins need. */
  readonly env: Variables;
  /** Opens a connection to a node, for a runner inside the cluster. */
  readonly openTransport: (node: BoundNode) => Transport;
}

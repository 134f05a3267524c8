import { randomUUID } from "node:crypto";
import type { Clock } from "../../core/clock.ts";
import { type CodedError, must } from "../../core/errors.ts";
import { sweepProcesses } from "../../host/processes/processes.ts";
import { isKeeper } from "../../host/processes/run-marks.ts";
import { type BoundNode, boundNode } from "../../model/backend/binding.ts";
import { CAPABILITIES, type Capability, NODE_CONDITIONS } from "../../model/backend/capability.ts";
import type { DeployContext, Deployer, Deployment, Leftover } from "../../model/backend/deployer.ts";
import type { Transport } from "../../model/node/node-client.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { ManagedCluster } from "../managed/cluster.ts";
import { deliverFiles } from "../managed/deliver.ts";
import { GRACE_MS } from "../managed/driver.ts";
import type { ManagedNode } from "../managed/managed-node.ts";
import { RelayProcess } from "../managed/relay-process.ts";
import { needsGates, relayTasks } from "../managed/relays.ts";
import { type Candidate, gateHost, SYSTEM_ADDRESSES } from "./addresses.ts";
import { findPrlimit } from "./full-disk.ts";
import { ProcessDriver } from "./process-driver.ts";
import { type Reservation, reserveAddresses } from "./reserve.ts";
import { PeerProcess } from "./test-peer.ts";

/**
 * All capabilities except bandwidth limits, which need relays: the nodes share one interface, and can't limit their own
 * bandwidth.
 */
const LOCAL_CAPABILITIES = CAPABILITIES.filter((capability) => capability !== "link.bandwidth");
const RELAYED = [...NODE_CONDITIONS, "link.bandwidth"] as const;
/** Delay from the reservation to slot 0. */
const CHAIN_START_AFTER_MS = 1_000;
const IS_LINUX = process.platform === "linux";
const LOCK_NAME = "hold on the run's addresses";

export interface LocalDeployerOptions {
  readonly openTransport: (node: BoundNode, clock: Clock, token?: string) => Transport;
  /** Returns the addresses to try, in order. The default is this system's loopback addresses. */
  readonly candidates?: (runId: string, names: readonly string[]) => Iterable<Candidate>;
}

/** Creates the backend that runs nodes as processes of this machine, on its loopback interface. */
export function createLocalDeployer(options: LocalDeployerOptions): Deployer {
  let capabilities: readonly Capability[] | undefined;
  return {
    name: "local",
    capabilities() {
      capabilities ??= LOCAL_CAPABILITIES.filter((capability) => capability !== "disk.full" || findPrlimit() !== null);
      return capabilities;
    },
    needsNodes: NODE_CONDITIONS,
    relayed: RELAYED,
    lacksProc: !IS_LINUX,
    hasGates: IS_LINUX,
    mostNodes: SYSTEM_ADDRESSES.mostNodes,
    open: (context) => openLocal(context, options),
  };
}

function openLocal(context: DeployContext, options: LocalDeployerOptions): Deployment {
  const { runId, plan, inventory } = context;
  const candidates = options.candidates ?? SYSTEM_ADDRESSES.candidates;
  const names = plan.topology.nodes.map((node) => node.name);
  let reservation: Reservation | undefined;
  let cluster: ManagedCluster | undefined;
  const lost = Promise.withResolvers<CodedError>();
  const ofNodes = relayTasks(context, RELAYED, true);
  const hasGates = IS_LINUX && needsGates(context);
  const tasks = hasGates ? { links: false, clocks: false, ...ofNodes, gateOf: gateHost } : ofNodes;
  const relays = tasks ? new RelayProcess(context, tasks, lost.resolve) : undefined;
  let peer: PeerProcess | undefined;

  return {
    lost: lost.promise,

    async reserve(_nodes, signal) {
      reservation = await reserveAddresses(candidates(runId, names), signal);
      const isGone = async () => !reservation?.isHeld();
      for (const { host, port } of reservation.locks) {
        inventory.add({ kind: "socket", id: `tcp ${host}:${port}`, name: LOCK_NAME, by: "run" }, isGone);
      }
      const nodes = (await relays?.open(reservation.nodes, "127.0.0.1", signal)) ?? [...reservation.nodes];
      return {
        runId,
        chainStartMs: chainStartAfter(CHAIN_START_AFTER_MS, context.nodeKind, plan, context.wallNow?.()),
        nodes,
      };
    },

    async deploy(bound, signal) {
      const delivered = await deliverFiles(context, bound, signal);
      const token = nodeKindHas(context.nodeKind.name, "isEmbedded") ? randomUUID() : undefined;
      const nodes = delivered.map((node) => ({ ...node, driver: new ProcessDriver(context, node, token) }));
      const openTransport = (node: BoundNode) => options.openTransport(node, context.clock, token);
      const joinPeer = (name: string, until: AbortSignal) => {
        peer ??= new PeerProcess(context, lost.resolve);
        const rules = must(context.nodeKind.chain?.peer?.(context.plan), "the rules of the test peer");
        return peer.join(rules, boundNode(bound.binding, name), until);
      };
      cluster = new ManagedCluster(context, { nodes, access: bound, openTransport, relays, joinPeer });
      await cluster.startAll(signal);
      return cluster;
    },

    async sweep(signal) {
      try {
        await peer?.remove();
        await relays?.remove();
        return await sweepNodes(context, cluster?.members() ?? [], signal);
      } finally {
        await reservation?.release();
      }
    },
  };
}

/** How long to wait for the guardian to report the exit of a process that is already gone. */
const NOTICE_MS = 1_000;

/**
 * Stops every process of the run except the guardian and its standby process: gracefully, or immediately once `signal`
 * aborts. Scans the process table instead of trusting our records, until two consecutive scans find nothing.
 */
async function sweepNodes(
  { runId, clock }: DeployContext,
  nodes: readonly ManagedNode[],
  signal: AbortSignal,
): Promise<readonly Leftover[]> {
  for (const node of nodes) node.expectEnd();
  const sweep = (graceMs: number) => sweepProcesses({ runId, clock, graceMs, except: isKeeper });

  const orderly = sweep(signal.aborted ? 0 : GRACE_MS);
  const forced = Promise.withResolvers<Awaited<typeof orderly>>();
  const force = () => forced.resolve(sweep(0));
  signal.addEventListener("abort", force, { once: true });
  const { left } = await Promise.race([orderly, forced.promise]);
  signal.removeEventListener("abort", force);

  await Promise.all(nodes.map((node) => node.endNoticed(NOTICE_MS)));
  return left.map(({ pid, command, node }) => ({
    kind: "process",
    id: `pid ${pid} (${node ?? command})`,
    remove: `kill -9 ${pid}`,
  }));
}

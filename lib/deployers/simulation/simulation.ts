import { CodedError } from "../../core/errors.ts";
import type { Binding, BoundNode } from "../../model/backend/binding.ts";
import { CAPABILITIES } from "../../model/backend/capability.ts";
import type { DeployContext, Deployer, Deployment } from "../../model/backend/deployer.ts";
import { genesisOffsetMs } from "../../model/node/chain-definition.ts";
import type { Plan } from "../../model/plan.ts";
import { referenceKind } from "../../nodes/embedded/kind.ts";
import type { SharedMemo } from "../../nodes/embedded/machine/verifier.ts";
import { SimulatedCluster } from "./cluster.ts";
import { configure } from "./deploy.ts";
import { NodeLogs } from "./node-logs.ts";
import { VirtualClock } from "./virtual-clock.ts";

/** A simulation can do everything except limit bandwidth, because simulated messages have no size. */
const SIMULATED_CAPABILITIES = CAPABILITIES.filter((capability) => capability !== "link.bandwidth");

export interface SimulationOptions {
  /** A cache that saves work. Runs with the same genesis can share it. */
  readonly memo?: SharedMemo;
  /** Called once the network is up, before any time has passed. */
  readonly begin?: (cluster: SimulatedCluster, clock: VirtualClock) => void;
}

/** Creates the backend that runs nodes in this process, in virtual time. */
export function createSimulationDeployer(options: SimulationOptions = {}): Deployer {
  return {
    name: "sim",
    capabilities: () => SIMULATED_CAPABILITIES,
    needsNodes: [],
    nodeKinds: [referenceKind.name],
    simulate: () => new VirtualClock(),
    open: (context) => openSimulation(context, options),
  };
}

function openSimulation(context: DeployContext, { memo, begin }: SimulationOptions): Deployment {
  const { runId, plan, folder, events, clock } = context;
  if (!(clock instanceof VirtualClock)) {
    throw new CodedError("NR-CORE-INTERNAL", "a simulated network was given a clock that isn't virtual");
  }
  let cluster: SimulatedCluster | undefined;
  let logs: NodeLogs | undefined;
  return {
    reserve: async () => bindSimulated(runId, plan, clock.now()),

    async deploy({ binding, connect }) {
      const names = plan.topology.nodes.map(({ name }) => name);
      logs = new NodeLogs(folder, names, ({ message }) =>
        events.emit("warning", { text: `the nodes' logs are incomplete: ${message}` }),
      );
      cluster = new SimulatedCluster({ ...context, clock, connect }, configure(context, binding), logs, memo);
      const { states } = cluster;
      for (const [name, state] of context.states ?? []) await clock.outside(() => states.restore(name, state));
      await cluster.startAll();
      begin?.(cluster, clock);
      return cluster;
    },

    /** Stops every node and flushes the logs. A simulation leaves nothing else behind. */
    async sweep() {
      for (const node of cluster?.members() ?? []) node.end(true, "SIGTERM, as asked");
      logs?.flush();
      return [];
    },
  };
}

/** Time from the reservation to slot 0, as with other backends. */
const CHAIN_START_AFTER_MS = 1_000;
/** All nodes use the same ports, because each has its own address. */
const PORTS = { apiPort: 18_080, testingPort: 18_081, peerPort: 18_082 } as const;

/**
 * Returns the addresses of simulated nodes. Nothing listens there: they are in the range for benchmarks (198.18.0.0/15,
 * RFC 2544), which no machine uses.
 * @param now the run's clock in ms
 */
export function bindSimulated(runId: string, plan: Plan, now: number): Binding {
  const nodes = plan.topology.nodes.map(({ name, index }): BoundNode => {
    const host = `198.${18 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`;
    return { name, host, ...PORTS };
  });
  return { runId, chainStartMs: now + genesisOffsetMs(plan, CHAIN_START_AFTER_MS), nodes };
}

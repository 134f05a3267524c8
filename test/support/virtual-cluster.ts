import type { Clock } from "../../lib/core/clock.ts";
import { CodedError } from "../../lib/core/errors.ts";
import type { SimulatedCluster } from "../../lib/deployers/simulation/cluster.ts";
import { createSimulationDeployer } from "../../lib/deployers/simulation/simulation.ts";
import type { VirtualClock } from "../../lib/deployers/simulation/virtual-clock.ts";
import type { VirtualNetwork } from "../../lib/deployers/simulation/virtual-network.ts";
import type { Deployer } from "../../lib/model/backend/deployer.ts";
import type { ChainInfo, Share, SignedTx } from "../../lib/model/chain/types.ts";
import type { CallOptions, NodeClient, Submission } from "../../lib/model/node/node-client.ts";
import type { Plan } from "../../lib/model/plan.ts";
import { createSharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";

/** Changes that a test makes to the network without the run's knowledge. */
export interface Tampering {
  /** Returns the nodes' consensus parameters, which may differ from the plan's. */
  consensus?(planned: Plan["consensus"]): Plan["consensus"];
  /** Called once the network is up. */
  begin?(network: VirtualNetwork, cluster: SimulatedCluster, clock: VirtualClock): void;
  /** Returns the chain info that a node reports in place of the true one. */
  info?(node: string, info: ChainInfo): ChainInfo;
  /** Intercepts a submission: returns an answer in the node's place, or `silence` for none. Null passes it on. */
  submit?(node: string, tx: SignedTx): Submission | "silence" | null;
  /** Returns whether an executor disperses blobs but never confirms it. */
  swallowDispersed?(node: string): boolean;
  /** Returns the share that a holder sends instead of its own. */
  share?(node: string, share: Share): Share | null;
}

/** Creates the simulated backend with these changes. */
export function virtualDeployer(clock: Clock, memo = createSharedMemo(), tampering: Tampering = {}): Deployer {
  const deployer = createSimulationDeployer({
    memo,
    begin: (cluster, virtual) => tampering.begin?.(cluster.network, cluster, virtual),
  });
  return {
    ...deployer,
    open(context) {
      const { plan } = context;
      const consensus = tampering.consensus?.(plan.consensus) ?? plan.consensus;
      const deployment = deployer.open({ ...context, plan: { ...plan, consensus } });
      return {
        ...deployment,
        deploy(nodes, signal) {
          const connect: typeof nodes.connect = (bound, transport) =>
            tamperedClient(nodes.connect(bound, transport), bound.name, clock, tampering);
          return deployment.deploy({ ...nodes, connect }, signal);
        },
      };
    },
  };
}

function tamperedClient(client: NodeClient, name: string, clock: Clock, tampering: Tampering): NodeClient {
  const silence = async (timeoutMs: number, options?: CallOptions): Promise<never> => {
    await clock.sleep(options?.timeoutMs ?? timeoutMs, options?.signal);
    throw new CodedError("NR-NODE-TIMEOUT", `${name} says nothing`);
  };
  return {
    ...client,
    ...(tampering.info && {
      async info(options) {
        const info = await client.info(options);
        return tampering.info?.(name, info) ?? info;
      },
    }),
    async submit(tx, options) {
      const tampered = tampering.submit?.(name, tx) ?? null;
      if (tampered === "silence") return silence(5_000, options);
      return tampered ?? client.submit(tx, options);
    },
    async disperse(request, options) {
      const dispersed = await client.disperse(request, options);
      return tampering.swallowDispersed?.(name) ? silence(25_000, options) : dispersed;
    },
    async share(blob, index, options) {
      const share = await client.share(blob, index, options);
      return share && tampering.share ? tampering.share(name, share) : share;
    },
  };
}

import type { Variables } from "../../kubernetes/kubeconfig-files.ts";
import type { BoundNode } from "../../model/binding.ts";
import { CAPABILITIES, DISK_FAULTS } from "../../model/capability.ts";
import type { Deployer } from "../../model/deployer.ts";
import type { Transport } from "../../model/node-client.ts";
import { checkSettings, openKubernetes } from "./deployment.ts";
import { RELAYED } from "./relayed.ts";

export interface KubernetesDeployerOptions {
  /** Environment with KUBECONFIG, and with everything that login plugins need. */
  readonly env: Variables;
  /** Opens a connection to a node, for a runner inside the cluster. */
  readonly openTransport: (node: BoundNode) => Transport;
}

/** Unprivileged pods can't shape their traffic. */
const POD_CAPABILITIES = CAPABILITIES.filter(
  (capability) => capability !== "link.bandwidth" && !DISK_FAULTS.includes(capability),
);

/** Creates the backend that runs nodes as pods of a Kubernetes cluster. */
export function createKubernetesDeployer(options: KubernetesDeployerOptions): Deployer {
  return {
    name: "k8s",
    capabilities: () => POD_CAPABILITIES,
    needsNodes: ["link.delay", "link.loss", "clock.offset"],
    relayed: RELAYED,
    // Kubernetes supports this many Services in a namespace.
    mostNodes: 5_000,
    holdsLimits: true,
    hasPods: true,
    checkSettings: () => checkSettings(options.env),
    open: (context) => openKubernetes(context, options),
  };
}

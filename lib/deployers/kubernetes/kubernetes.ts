import { CAPABILITIES, DISK_FAULTS } from "../../model/backend/capability.ts";
import type { Deployer } from "../../model/backend/deployer.ts";
import type { KubernetesDeployerOptions } from "./deployment.ts";
import { checkSettings, openKubernetes } from "./deployment.ts";
import { RELAYED } from "./relayed.ts";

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

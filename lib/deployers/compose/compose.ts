import { CAPABILITIES, DISK_FAULTS } from "../../model/backend/capability.ts";
import type { Deployer } from "../../model/backend/deployer.ts";
import { MOST_NODES } from "./addresses.ts";
import type { ComposeDeployerOptions } from "./deployment.ts";
import { openCompose } from "./deployment.ts";
import { RELAYED } from "./relayed.ts";

/** Creates the backend that runs nodes as containers of a Docker Engine, local or remote. */
export function createComposeDeployer(options: ComposeDeployerOptions): Deployer {
  return {
    name: "compose",
    capabilities: () => CAPABILITIES.filter((capability) => !DISK_FAULTS.includes(capability)),
    needsNodes: ["link.delay", "clock.offset"],
    relayed: RELAYED,
    mostNodes: MOST_NODES,
    holdsLimits: true,
    async openImageChecks(runId, spawner) {
      const { openImageChecks } = await import("./image-checks.ts");
      return openImageChecks(runId, spawner, options.env);
    },
    open: (context) => openCompose(context, options),
  };
}

import type { BoundNode } from "../../model/binding.ts";
import { CAPABILITIES, DISK_FAULTS } from "../../model/capability.ts";
import type { Deployer } from "../../model/deployer.ts";
import type { Transport } from "../../model/node-client.ts";
import { MOST_NODES } from "./addresses.ts";
import { openCompose } from "./deployment.ts";
import { RELAYED } from "./relayed.ts";

export interface ComposeDeployerOptions {
  /** The environment, whose DOCKER_* variables select the engine. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Returns the host for published ports if it isn't the engine's, as when the runner itself is in a container. */
  readonly host?: () => string | undefined;
  readonly openTransport: (node: BoundNode) => Transport;
}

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

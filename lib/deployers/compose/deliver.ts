import type { ContainerSpec } from "../../host/docker/containers/container-settings.ts";
import { type BoundNode, boundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import { cutWarning } from "../../model/logs/log-limit.ts";
import type { BoundNodes } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { type DeliveredNode, deliverFiles } from "../managed/deliver.ts";
import { DEFAULT_MEMORY_MIB } from "../managed/driver.ts";
import { nodeLog } from "../managed/node-files.ts";
import { containerProgram, type ImageOf } from "./node-images.ts";

/** Containers run as a user that doesn't exist on this machine, so their files must be world-readable. */
const READABLE = 0o644;

/**
 * Writes every node's files and returns the settings of its container.
 * @returns the nodes in the plan's order
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE, NR-DOCKER-*
 */
export async function deliver(
  context: DeployContext,
  place: {
    readonly imageOf: ImageOf;
    readonly nodes: BoundNodes;
    /** The nodes with the ports that the engine publishes. The runner may reach them at the ports of a tunnel. */
    readonly published: readonly BoundNode[];
    readonly networks: ContainerSpec["networks"];
  },
  signal: AbortSignal,
): Promise<(DeliveredNode & { readonly spec: ContainerSpec })[]> {
  const { runId, plan, folder, events } = context;
  const { imageOf, nodes, published, networks } = place;
  const delivered = await deliverFiles(context, nodes, signal, READABLE);
  return await Promise.all(
    delivered.map(async (node) => {
      const { bound, rendered } = node;
      const spec = {
        runId,
        bound: boundNode({ nodes: published }, bound.name),
        networks,
        ...(await containerProgram(imageOf, rendered)),
        files: rendered.files,
        ...containerLimits(plan),
        folder,
        logFile: nodeLog(folder, bound.name),
        onLogCut: once(() => events.emit("warning", { text: cutWarning(bound.name) })),
      };
      return { ...node, spec };
    }),
  );
}

/** Warns only the first time, because a node that keeps logging would repeat the warning. */
function once(warn: () => void): () => void {
  let hasWarned = false;
  return () => {
    if (!hasWarned) warn();
    hasWarned = true;
  };
}

export function containerLimits({ topology }: Plan): Pick<ContainerSpec, "memoryBytes" | "cpus"> {
  const { memoryMiB = DEFAULT_MEMORY_MIB, cpus } = topology.limits ?? {};
  return { memoryBytes: Math.round(memoryMiB * 2 ** 20), ...(cpus !== undefined && { cpus }) };
}

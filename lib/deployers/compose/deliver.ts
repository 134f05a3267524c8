import type { ContainerSpec } from "../../host/docker/containers/container.ts";
import type { Binding } from "../../model/binding.ts";
import type { DeployContext } from "../../model/deployer.ts";
import { cutWarning } from "../../model/log-limit.ts";
import type { Plan } from "../../model/plan.ts";
import { type DeliveredNode, deliverFiles } from "../managed/deliver.ts";
import { nodeLog } from "../managed/node-files.ts";
import type { NodeImages } from "./node-images.ts";

const MIB = 2 ** 20;
/** Default memory limit of a node: ten times what an embedded node normally uses. */
const MEMORY_MIB = 1_024;
/**
 * Mode of the files. Containers run as a user that this machine doesn't have, so everyone must be able to read them.
 */
const READABLE = 0o644;

/** A delivered node with its container's settings. */
export interface ContainedNode extends DeliveredNode {
  readonly spec: ContainerSpec;
}

/**
 * Delivers every node's files and returns the settings of its container.
 *
 * @returns the nodes in the plan's order
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE, NR-DOCKER-*
 */
export async function deliver(
  context: DeployContext,
  place: { readonly images: NodeImages; readonly binding: Binding; readonly networks: ContainerSpec["networks"] },
  signal: AbortSignal,
): Promise<ContainedNode[]> {
  const { runId, plan, folder, events } = context;
  const { images, binding, networks } = place;
  const delivered = await deliverFiles(context, binding, signal, READABLE);
  return await Promise.all(
    delivered.map(async (node) => {
      const { bound, rendered } = node;
      const { args, env, files, state, stopSignal } = rendered;
      const spec = {
        runId,
        bound,
        networks,
        ...(await images.of(rendered)),
        args,
        env,
        files,
        state,
        ...(stopSignal && { stopSignal }),
        ...containerLimits(plan),
        folder,
        logFile: nodeLog(folder, bound.name),
        onLogCut: once(() => events.emit("warning", { text: cutWarning(bound.name) })),
      };
      return { ...node, spec };
    }),
  );
}

/** Limits a warning to the first time: a node that keeps writing would cause one after another. */
function once(warn: () => void): () => void {
  let isTold = false;
  return () => {
    if (!isTold) warn();
    isTold = true;
  };
}

/** Returns the limits of each node's container. */
export function containerLimits({ topology }: Plan): Pick<ContainerSpec, "memoryBytes" | "cpus"> {
  const { memoryMiB = MEMORY_MIB, cpus } = topology.limits ?? {};
  return { memoryBytes: Math.round(memoryMiB * MIB), ...(cpus !== undefined && { cpus }) };
}

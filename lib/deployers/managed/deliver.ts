import { type BoundNode, boundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { NodeConditions } from "../../model/conditions.ts";
import type { BoundNodes, RenderedNode } from "../../model/node/node-program.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { logFolder, makeFolder, nodeFolder, writeNodeFiles } from "./node-files.ts";

/** A node whose files have been written to its folder. */
export interface DeliveredNode {
  readonly planned: PlannedNode;
  readonly bound: BoundNode;
  /** Absolute path of the node's folder. */
  readonly home: string;
  readonly rendered: RenderedNode;
  /** Generates the node's files and command again, for a restart. */
  render(conditions: NodeConditions, settings: StartSettings): RenderedNode;
}

/**
 * Renders every node and writes its files to `nodes/<name>/` in the run folder.
 * @param mode mode of each file, regardless of the umask
 * @returns the nodes in the plan's order
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function deliverFiles(
  { plan, folder }: DeployContext,
  nodes: BoundNodes,
  signal: AbortSignal,
  mode?: number,
): Promise<DeliveredNode[]> {
  await makeFolder(logFolder(folder));
  const delivered: DeliveredNode[] = [];
  for (const node of plan.topology.nodes) {
    signal.throwIfAborted();
    const rendered = nodes.render(node);
    const home = nodeFolder(folder, node.name);
    await writeNodeFiles(home, rendered.files, mode);
    delivered.push({
      planned: node,
      bound: boundNode(nodes.binding, node.name),
      home,
      rendered,
      render: (conditions, settings) => nodes.render(node, conditions, settings),
    });
  }
  return delivered;
}

import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";

/** The folder of a node's own files. */
export interface NodeFolder {
  /** The absolute path of the folder with the node's configuration and state, on the backend `local` only. */
  readonly folder: string;
}

/** Adds the property `folder`. It isn't enumerable, so that printing or comparing the node doesn't throw. */
export function withFolder<Node extends { readonly name: string }>(tools: StepTools, node: Node): Node & NodeFolder {
  const get = () => {
    const folder = tools.folderOf(node.name);
    if (folder !== undefined) return folder;
    const message = `${node.name} has no folder on this machine with the backend ${tools.ctx.plan.deployer}`;
    throw wrongUse(message, "Run the nodes as local processes, with --backend local.");
  };
  return Object.defineProperty(node, "folder", { get }) as Node & NodeFolder;
}

import { gzipSync } from "node:zlib";
import type { Binding } from "../../model/backend/binding.ts";
import type { RenderedNode } from "../../model/node/node-program.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import type { PodProgram } from "./node-images.ts";
import { MOST_SECRET_BYTES, POD_PORTS } from "./objects.ts";
import { type Boot, type Launch, launchFiles, SUPERVISOR_PORT } from "./supervisor/protocol.ts";

const LARGE_BYTES = MOST_SECRET_BYTES / 2;

/** Returns what a supervisor needs to start a node. @param isLater true if the network already runs */
export function launchOf(rendered: RenderedNode, { path }: PodProgram, isLater: boolean): Launch {
  const { later, args, env, takesInput } = rendered;
  const files = launchFiles([...rendered.files, ...((isLater && later?.files) || [])]);
  return { program: path, args, env, files, ...(takesInput && { takesInput }) };
}

/** Returns true if a node's files are too large to put into its Secret. The cluster stores one Secret for each node. */
export function isLarge({ files }: Launch): boolean {
  const text = files.map(({ content }) => content).join("");
  const bytes = Buffer.byteLength(text);
  return bytes > 8 * MOST_SECRET_BYTES || (bytes > LARGE_BYTES && gzipSync(text).length > LARGE_BYTES);
}

/** A node, with the plan and the addresses of the network that it belongs to. */
interface Member {
  readonly plan: Plan;
  readonly binding: Binding;
  readonly node: PlannedNode;
}

export function bootOf({ plan, binding, node }: Member, rendered: RenderedNode, program: PodProgram): Boot {
  const [first, ...others] = binding.nodes.filter((_, i) => !plan.topology.nodes[i]?.joinsLate);
  const after: Boot["after"] =
    !first || first.name === node.name
      ? { hosts: others.map(({ host }) => host), are: "there" }
      : { hosts: [first.host], are: "started" };
  return { launch: launchOf(rendered, program, false), port: POD_PORTS.apiPort, after };
}

/** Pods can't reach the runner's machine, so the supervisor process in each pod acts as its node's time server. */
export const IN_PODS = { timeServer: `127.0.0.1:${SUPERVISOR_PORT}`, receiveMetrics: async () => null } as const;

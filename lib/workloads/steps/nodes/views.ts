import { CodedError } from "../../../core/errors.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { names } from "../../../model/evidence/text.ts";
import type { NodeView } from "../../../model/feed.ts";
import type { CallOptions } from "../../../model/node/node-client.ts";
import type { Sight } from "../sight.ts";
import type { StepHost, StepTools } from "../tools.ts";

/** Titles count nodes instead of naming them if there are more than this. */
const MOST_NAMED = 3;

/** Names nodes in the title of a step. */
export function nodesText(nodes: readonly string[]): string {
  return nodes.length > MOST_NAMED ? `${nodes.length} nodes` : names(nodes);
}

/** @throws CodedError NR-NODE-STATE if the node isn't running */
export function runningNode({ branches, ctx }: StepTools, name: string): RunningNode {
  branches.noteRead();
  const node = ctx.cluster.node(name);
  if (node.state === "running") return node;
  throw new CodedError("NR-NODE-STATE", downText(name, node.why));
}

/** Returns what a node does instead of following the chain, such as `is bootstrapping`; null if it is online. */
export async function whyNotOnline({ client }: RunningNode, options: CallOptions): Promise<string | null> {
  const { mode } = await client.info(options);
  // A node that restarts with a final block calls itself online while it still downloads.
  const phase = (await client.startPhase?.(options)) ?? null;
  if (phase !== null) return `is in the phase ${phase}`;
  // A wait for an unknown state to end could never succeed.
  return mode === "Bootstrapping" ? "is bootstrapping" : null;
}

function downText(name: string, why: string | undefined): string {
  return why === undefined ? `${name} was never started` : `${name} has ended: ${why}`;
}

/** Returns a node's present view of its chain, or an observation that says why there is none. */
export function viewOf({ ctx: { cluster, feed } }: StepHost, name: string): NodeView | Sight {
  const node = cluster.node(name);
  const unknown = (seen: string) => ({ holds: null, seen, nodes: [name] });
  if (node.state === "stopped") return unknown(downText(name, node.why));
  const view = feed.views().find((one) => one.node === name && one.start === node.start);
  if (view?.silence !== undefined) return unknown(`${name} doesn't answer: ${view.silence}`);
  return view ?? unknown(`${name} has not shown its chain since it started`);
}

/** Looks at each node's view of its chain. */
export function eachView(
  host: StepHost,
  nodes: readonly string[],
  look: (view: NodeView) => Omit<Sight, "nodes">,
): readonly Sight[] {
  return nodes.map((name) => {
    const view = viewOf(host, name);
    return "holds" in view ? view : { ...look(view), nodes: [name] };
  });
}

/** Compares the views of all these nodes, once each has one. */
export function allViews(
  host: StepHost,
  nodes: readonly string[],
  look: (views: readonly NodeView[]) => Sight,
): readonly Sight[] {
  const found = nodes.map((name) => viewOf(host, name));
  const unknown = found.filter((view) => "holds" in view);
  return unknown.length > 0 ? unknown : [look(found.filter((view) => "tip" in view))];
}

/** Returns the height of a node's last final block. */
export function finalHeight({ ctx: { feed } }: StepHost, { lib }: Pick<NodeView, "lib">): number {
  return feed.block(lib)?.height ?? 0;
}

/** Decides whether the user's own outages have split the chain, so that no node is to blame. */

import type { HeaderId } from "../../chain/types.ts";
import type { LinkCondition } from "../../conditions.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import type { ChainEvidence } from "../folds/chain.ts";
import type { Divergence } from "../folds/finality.ts";
import { foldIntervals, type IntervalOf, withCause } from "../folds/intervals.ts";
import { groupFinder, impairedLinks, type Obstacle } from "../folds/reach.ts";
import { type Span, touch } from "../span.ts";
import { few } from "../text.ts";

type Outage = IntervalOf<"links" | "paused" | "stopped">;

/** After an outage, nodes get this time and some slots to connect again and to exchange their branches. */
const MEETING_MS = 5_000;
const MEETING_SLOTS = 5;
/**
 * A healthy node may add this many blocks to its own branch while it can reach the other branch: one while the branches
 * are equally long, and one before it hears of the longer branch.
 */
const MOST_IN_REACH = 2;

/** Returns true if a link is cut, or so slow that a block doesn't cross it before the next slot. */
export function keepsApart({ loss, delayMs, jitterMs }: Omit<LinkCondition, "bandwidthKbit">, slotMs: number): boolean {
  return loss === 1 || delayMs + jitterMs >= slotMs;
}

/**
 * Names the outages, such as `your partition`, during which both conflicting branches grew until they were final.
 * Returns null if the branches also grew while their nodes could reach each other. Also returns null if a branch became
 * final before it was k blocks deep.
 */
export function ownSplit(
  { events, plan }: Pick<Evidence, "events" | "plan">,
  blocks: ChainEvidence["blocks"],
  divergence: Divergence,
  span: Span,
): string | null {
  if (!events.some(isOwnAct)) return null;
  const { slotMs, k } = plan.consensus;
  const crashes = new Set(events.flatMap((event) => (event.type === "node.ended" && !event.expected ? event.seq : [])));
  const outages = withCause(foldIntervals(events), "links", "paused", "stopped")
    .filter((one) => Number.isFinite(one.from) && !crashes.has(one.fromSeq))
    .filter((one) => one.cause === "links" || plan.topology.nodes.some(({ name }) => name === one.node))
    .map((one) =>
      one.cause === "links" ? { ...one, conditions: one.conditions.filter((link) => keepsApart(link, slotMs)) } : one,
    )
    .filter((one) => one.cause !== "links" || one.conditions.length > 0);
  const graceMs = MEETING_MS + MEETING_SLOTS * slotMs;
  const obstacleOf = (one: Outage): Obstacle => (one.cause === "links" ? impairedLinks(one) : one);
  const groupsIn = groupFinder(plan.topology.nodes, outages.map(obstacleOf));

  // Maps each block above the fork to the conflicting block that it builds on.
  const branchOf = new Map<HeaderId, HeaderId>(divergence.blocks.map(({ id }) => [id, id]));
  const tips = new Map<string, HeaderId>();
  const deepEnough = new Set<string>();
  let inReach = 0;
  for (const event of events) {
    if (event.t > span.to) break;
    if (event.type === "chain.view") tips.set(event.node, event.tip);
    if (event.type === "chain.view" && event.height >= divergence.height + k) deepEnough.add(event.node);
    if (event.type !== "block.seen" || blocks.get(event.block)?.seq !== event.seq) continue;
    const branch = branchOf.get(event.block) ?? branchOf.get(event.parent);
    if (branch === undefined) continue;
    branchOf.set(event.block, branch);
    if (event.height > divergence.height + k) continue;
    const groups = groupsIn({ from: event.t - graceMs, to: event.t });
    const around = groups.find((group) => group.some(({ name }) => name === event.node)) ?? [];
    if (around.some(({ name }) => (branchOf.get(tips.get(name) ?? "") ?? branch) !== branch)) inReach++;
  }
  if (divergence.blocks.filter(({ nodes }) => nodes.some((node) => deepEnough.has(node))).length < 2) return null;
  const during = outages.filter((one) => touch(one, span));
  return inReach > MOST_IN_REACH || during.length === 0 ? null : causeText(during);
}

/**
 * Returns true for an outage that the user's own code causes. Unlike the faults of the chaos workload, such an outage
 * wasn't checked during planning, so it may last long enough to split the chain.
 */
function isOwnAct(event: RunEvent): boolean {
  if (event.type === "fault.planned") return event.inStep === true || event.by !== undefined;
  return event.type === "control.called" || (event.type === "step.started" && event.kind === "call");
}

function causeText(outages: readonly Outage[]): string {
  const links = withCause(outages, "links").flatMap(({ conditions }) => conditions);
  const down = (cause: "stopped" | "paused", noun: string) => {
    const nodes = withCause(outages, cause).map(({ node }) => node);
    return nodes.length > 0 ? [`${noun} of ${few(nodes)}`] : [];
  };
  const causes = [
    ...(links.some(({ loss }) => loss === 1) ? ["partition"] : []),
    ...(links.some(({ loss }) => loss < 1) ? ["delays"] : []),
    ...down("stopped", "stop"),
    ...down("paused", "pause"),
  ];
  return few(causes.map((cause) => `your ${cause}`));
}

import type { EventOf, RunEvent } from "../../model/events/events.ts";
import type { ChainEvidence, SeenEvent } from "../../model/evidence/folds/chain.ts";
import { type Behind, foldBehind } from "../../model/evidence/folds/climb.ts";
import { foldReorganisations } from "../../model/evidence/folds/reorganisations.ts";
import { type Absence, isUnplannedSilence, Timeline } from "../../model/evidence/folds/timeline.ts";
import { slotStart, type Window } from "../../model/evidence/folds/window.ts";
import { duration } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { buildText } from "../../model/programs.ts";
import type { NodeHistory } from "./history.ts";

/** Builds the history of each node, up to the end of the window. */
export function foldNodes(
  { events, plan }: Pick<Evidence, "events" | "plan">,
  chain: ChainEvidence,
  window: Window,
): readonly NodeHistory[] {
  const byNode = Map.groupBy(events, (event) => ("node" in event ? event.node : null));
  const { nodes } = plan.topology;
  const timeline = new Timeline({ events, plan }, window.closedSeq);
  const lags = longestLags(foldBehind(events, nodes, window));
  const switches = Map.groupBy(foldReorganisations(events, chain.blocks, window.closedSeq), ({ node }) => node);
  return nodes.map(({ name, stake }) => {
    const own = byNode.get(name) ?? [];
    const views = own.filter((event) => event.type === "chain.view").filter(({ seq }) => seq <= window.closedSeq);
    const programs = own.flatMap((event) =>
      event.type === "node.started" && event.program ? [{ ...event.program, t: event.t }] : [],
    );
    const fork = forkOf(views.at(-1), chain, window);
    return {
      name,
      stake,
      starts: own.filter(({ type }) => type === "node.started").length,
      ...(programs.length > 0 && { programs }),
      steps: own.flatMap((event) => stepOf(event).map((text) => ({ t: event.t, text }))),
      // Clamp each absence to finite times, because JSON can't represent infinity.
      absences: timeline.absencesOf(name).map(({ cause, from, to }) => ({
        cause,
        from: Math.max(0, from),
        to: Math.min(to, window.closedAt),
      })),
      offences: offencesOf(own, timeline.absencesOf(name)),
      heights: views
        .filter(({ height, libHeight }, i) => height !== views[i - 1]?.height || libHeight !== views[i - 1]?.libHeight)
        .map(({ t, height, libHeight }) => [t, height, libHeight] as const),
      reorganisations: (switches.get(name) ?? []).map(({ t, depth }) => [t, depth] as const),
      lag: lags.get(name) ?? null,
      ...(fork && { fork }),
    };
  });
}

/**
 * A node counts as forked only if its own branch has at least this many blocks. Ties can put healthy nodes on shorter
 * branches.
 */
const FORK_BLOCKS = 4;

/** Returns where a node's last view forks from the canonical chain, unless an ordinary tie explains the fork. */
function forkOf(last: EventOf<"chain.view"> | undefined, chain: ChainEvidence, window: Window): NodeHistory["fork"] {
  if (!last) return undefined;
  let first: SeenEvent | undefined;
  for (let block = chain.blocks.get(last.tip); block && !chain.isCanonical(block.block); ) {
    first = block;
    block = chain.blocks.get(block.parent);
  }
  if (!first || first.height > (chain.canonical.at(-1)?.height ?? 0)) return undefined;
  const isFork = last.height - first.height + 1 >= FORK_BLOCKS || (last.libHeight ?? 0) >= first.height;
  return isFork ? { t: slotStart(window, first.slot), height: first.height } : undefined;
}

/** Shorter silences happen on any busy machine. */
const HUNG_MS = 10_000;

function offencesOf(own: readonly RunEvent[], absences: readonly Absence[]): NodeHistory["offences"] {
  const hangs = absences.filter((one) => one.to - one.from > HUNG_MS && isUnplannedSilence(one, absences));
  const exits = own.filter((event) => event.type === "node.ended" && !event.expected);
  const statements = own.filter((event) => event.type === "node.contradiction");
  return [
    ...[...hangs.map(({ from }) => from), ...exits.map(({ t }) => t)].map((t) => ({ t, cause: "exited" as const })),
    ...statements.map(({ t }) => ({ t, cause: "contradicted" as const })),
  ];
}

function stepOf(event: RunEvent): readonly string[] {
  switch (event.type) {
    case "node.started":
      return [`started (${event.handle})${event.program ? ` with ${buildText(event.program)}` : ""}`];
    case "node.answered":
      return ["answered for the first time since its start"];
    case "node.ended":
      return [`ended: ${event.why}`];
    case "node.paused":
      return [event.paused ? "was paused" : "was resumed"];
    case "node.reachable":
      return [event.reachable ? "answered again" : `stopped answering: ${event.why}`];
    case "node.clock":
      return [
        event.offsetMs === 0
          ? "had its clock corrected"
          : `had its clock skewed by ${duration(Math.abs(event.offsetMs))}`,
      ];
    case "node.contradiction":
      return [`reported its ${event.about} as ${event.said}, but its blocks show ${event.seen}`];
    default:
      return [];
  }
}

function longestLags(all: Iterable<Behind>): ReadonlyMap<string, NodeHistory["lag"]> {
  const longest = new Map<string, NodeHistory["lag"]>();
  for (const { node, height, seenAt: from, lagMs } of all) {
    const known = longest.get(node);
    if (!known || lagMs > known.to - known.from) longest.set(node, { from, to: from + lagMs, height });
  }
  return longest;
}

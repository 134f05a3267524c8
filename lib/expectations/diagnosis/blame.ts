import type { Span } from "../../model/evidence/span.ts";
import type { Blame, BlockHistory, Cause, FaultHistory, History, NodeHistory } from "./history.ts";

type Known = Pick<History, "nodes" | "faults" | "slotMs" | "chainStart">;

/** A fault that is less likely than this to lose or hold up a message is harmless. */
const HARMLESS = 0.01;
/** The weight of a fault that was already undone, relative to a fault that is still active. */
const AFTERMATH = 0.25;
/** A node has stalled if it stays behind for this many slots, and no fault explains that. */
const STALLED_SLOTS = 5;

export function blame(cause: Cause, at: number, node: string | null = null): Blame {
  return { cause, node, fault: null, at };
}

/** Blames a fault for something that happened in a span. The fault must have been in force during the span. */
export function blameFault({ name, targets, inForce }: FaultHistory, { from }: Span): Blame {
  return { cause: "fault", node: targets[0] ?? null, fault: name, at: Math.max(from, inForce?.from ?? from) };
}

export function instant(t: number): Span {
  return { from: t, to: t };
}

/**
 * Returns the most severe fault that was active during a span, and hit one of these nodes or their path to the others.
 * @param lateMs how late a message must have been to do the damage; faults that add less delay are ignored. By default,
 *   the message was lost, which no delay explains
 */
export function faultBehind(
  span: Span,
  nodes: readonly string[],
  { faults }: Pick<History, "faults">,
  lateMs = Number.POSITIVE_INFINITY,
): FaultHistory | undefined {
  let worst: { readonly fault: FaultHistory; readonly weight: number } | undefined;
  for (const fault of faults) {
    const { inForce, harm } = fault;
    if (!inForce || inForce.from > span.to || inForce.to < span.from) continue;
    if (harm.severity < HARMLESS || (harm.delayMs !== null && harm.delayMs < lateMs)) continue;
    const isActive = span.from <= harm.until;
    // If a fault is undone but its targets haven't recovered, it harms only those targets. It no longer harms the nodes
    // whose paths it blocked.
    const hit = isActive || fault.state === "healed" ? harm.nodes : fault.targets;
    if (!nodes.some((node) => hit.includes(node))) continue;
    const weight = harm.severity * (isActive ? 1 : AFTERMATH);
    if (!worst || weight > worst.weight) worst = { fault, weight };
  }
  return worst?.fault;
}

/** Returns the fault that made a node fall behind. It must explain both the beginning of the lag and its length. */
export function faultBehindLag({ name, lag }: NodeHistory, known: Known): FaultHistory | undefined {
  if (!lag) return undefined;
  const lasts = ({ inForce }: FaultHistory) => inForce && lag.to <= inForce.to + STALLED_SLOTS * known.slotMs;
  // Look for a fault shortly before the lag began, because the missing block was made before the run saw it on the
  // other nodes.
  const onset = { from: lag.from - known.slotMs / 2, to: lag.from };
  // A delay of a third of the lag is enough to explain the lag, because fetching a block takes up to three messages.
  return faultBehind(onset, [name], { faults: known.faults.filter(lasts) }, (lag.to - lag.from) / 3);
}

/** Returns the last fault that hit a node before it left the chain, if the node hadn't recovered from it by then. */
export function faultBeforeFork({ name, fork }: NodeHistory, known: Known): FaultHistory | undefined {
  return fork && faultBehind({ from: fork.t - known.slotMs, to: fork.t }, [name], known);
}

/** Returns the time in which a node stayed behind without a fault; null if it never did. */
export function stallOf(node: NodeHistory, known: Known): Span | null {
  const { lag, absences } = node;
  const hadNotJoined = absences.some(({ from, to }) => from === 0 && lag && to > lag.from);
  if (!lag || hadNotJoined || lag.to - lag.from < STALLED_SLOTS * known.slotMs || faultBehindLag(node, known))
    return null;
  return lag;
}

/**
 * Finds what kept one of these nodes from working in a span: a late start, its own stall, a fault, or another absence.
 * @param lateMs as for {@link faultBehind}
 */
export function troubleOf(span: Span, names: readonly string[], known: Known, lateMs?: number): Blame | undefined {
  const nodes = known.nodes.filter(({ name }) => names.includes(name));
  const meets = (other: Span | null) => other !== null && other.from <= span.to && other.to > span.from;
  const early = nodes.find(({ absences }) => absences.some((one) => one.from === 0 && meets(one)));
  if (early) return blame("not-joined", span.from, early.name);
  const away = nodes.find(({ absences }) => absences.some(meets));
  // Blame a node that had already stalled, and not the fault: the node would have done no better without it.
  const stalled = nodes.find((node) => meets(stallOf(node, known)));
  if (stalled) return blame(stalled === away ? "away" : "behind", span.from, stalled.name);
  const fault = faultBehind(span, names, known, lateMs);
  if (fault) return blameFault(fault, span);
  return away && blame(away.absences.find(meets)?.cause === "clock" ? "ahead" : "away", span.from, away.name);
}

/**
 * Finds why one of these nodes didn't answer the runner: a broken path through the cluster, or a problem of the node
 * itself.
 */
export function whyUnanswered(
  span: Span,
  names: readonly string[],
  history: History,
  lateMs?: number,
): Blame | undefined {
  const isBlind = history.blindTimes.some(({ from, to }) => from <= span.to && to > span.from);
  return isBlind ? blame("cluster", span.from) : troubleOf(span, names, history, lateMs);
}

/** Finds why a block is not in the chain. */
export function blameForLoss({ slot, leader, seenBy, isShared }: BlockHistory, known: Known): Blame {
  const from = known.chainStart + slot * known.slotMs;
  const node = leader ?? seenBy;
  const fork = known.nodes.find(({ name }) => name === node)?.fork;
  const isHarmed = ({ inForce, harm }: FaultHistory) =>
    inForce !== null && inForce.from <= from && from <= harm.until && harm.nodes.includes(node);
  // Look one slot each way: the leader may have missed the previous block, or the next leader may have missed this one.
  const span = { from: from - known.slotMs, to: from + known.slotMs };
  const trouble = troubleOf(instant(from), [node], known, known.slotMs) ?? troubleOf(span, [node], known, known.slotMs);
  // Blame the node's fork if the fault was already undone. Such a fault counts as active only because the network
  // hasn't recovered.
  if (trouble?.fault && fork && fork.t <= from && !known.faults.some(isHarmed)) return blame("forked", from, node);
  if (trouble) return trouble;
  if (known.nodes.length === 1) {
    // The only node of a network can lose a block only when its process ends.
    const ended = known.faults.find(
      ({ inForce, harm }) => inForce && inForce.from >= from && (harm.effect === "down" || harm.effect === "wiped"),
    );
    return ended ? blameFault(ended, instant(from)) : blame("unknown", from);
  }
  if (!isShared) return blame("unheard", from, node);
  // Other nodes had the block, so the leader of the winning branch must have missed it. Look for a fault on any node.
  const everyone = known.nodes.map(({ name }) => name);
  const fault = faultBehind(span, everyone, known, known.slotMs);
  return fault ? blameFault(fault, span) : blame("fork", from);
}

/** Returns the fault that a blame names, as a list. */
export function faultsOf(one: Pick<Blame, "fault"> | undefined, { faults }: Pick<History, "faults">) {
  return one?.fault ? faults.filter(({ name }) => name === one.fault) : [];
}

/** Returns true if a node was making a proof for a transaction at this time. */
export function wasProving({ proving }: NodeHistory, t: number): boolean {
  return proving?.some(({ from, to }) => from <= t && t < to) ?? false;
}

/** Blames the prover if a node spent most of this wait on proofs, including those that were queued earlier. */
export function blameProver({ from, to }: Span, name: string, { nodes }: Known): Blame | undefined {
  const node = nodes.find((one) => one.name === name);
  return node && wasProving(node, from) && wasProving(node, (from + to) / 2) ? blame("prover", from) : undefined;
}

/** Judges a node's wallet in the operations that take effect in a later epoch. */

import type { EventOf } from "../../model/events/events.ts";
import { foldChain } from "../../model/evidence/folds/chain.ts";
import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import type { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import { hasSteps } from "../../model/steps.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import type { Violation } from "../../model/verdict.ts";

type Claim = EventOf<"operation.claimed">;
type Claiming = Pick<Claim, "node" | "t"> & Partial<Pick<Claim, "n">>;

/**
 * This many reward claims must fail before it is reported. One can fail at an epoch change, or because the wallet lags.
 */
const FAIR_CLAIMS = 3;

export function lateEffects(evidence: Evidence, window: Window, timeline: Timeline): Violation[] {
  const { events } = evidence;
  const claims = events.filter((event) => event.type === "operation.claimed");
  const attempts = [...Map.groupBy(claims, ({ n }) => n).values()].filter(({ length }) => length >= FAIR_CLAIMS);
  return [
    ...events
      .filter((event) => event.type === "operation.unfunded")
      .flatMap((event) => stillLocked(evidence, timeline, event)),
    ...attempts.flatMap((own) => [
      ...lostRewards(evidence, window, own),
      ...lostClaims(evidence, window, timeline, own),
    ]),
  ];
}

function stillLocked(
  { events }: Evidence,
  timeline: Timeline,
  { n, node, note, said, forMs, seq, t }: EventOf<"operation.unfunded">,
): Violation[] {
  // The operation's next transaction spends the note. Only a block with that transaction proves that the lock had
  // ended.
  const spending = events
    .filter((event) => event.type === "operation.made")
    .find((made) => made.n === n && made.seq > seq);
  const blocks = [...foldChain(events).blocks.values()];
  if (!spending || !blocks.some(({ txs }) => txs.includes(spending.tx))) return [];
  if (timeline.explains("stale-state", { from: t - forMs, to: t }, node)) return [];
  const text = `${node} refused to fund a payment with note ${note} ${atTime(t)}, although its lock had ended: ${said}`;
  return [{ kind: "unlocked-note-unusable", text, node, atMs: t, fields: { action: n, note, said } }];
}

/** Returns the canonical blocks that only this node can have made. */
function blocksOf({ events }: Evidence, window: Pick<Window, "closedSeq">, node: string) {
  const leaders = foldLeaders(events);
  return foldChain(events, window.closedSeq).canonical.filter(
    ({ block }) => leaders.get(block)?.leaders.join() === node,
  );
}

/** Finds a node that keeps saying that it has no reward, although it made blocks in an earlier epoch. */
function lostRewards(evidence: Evidence, window: Window, claims: readonly Claim[]): Violation[] {
  const [first] = claims;
  if (!first || !claims.every(({ hasNoReward }) => hasNoReward)) return [];
  if (evidence.plan.workloads.some(isWorkloadThat("sendsOddRequests"))) return [];
  const { n, node, t } = first;
  const due = dueRewards(evidence, window, first);
  if (due.length === 0) return [];
  const text = `${node} had no reward to claim ${atTime(t)}, although it made ${counted(due.length, "block")} in earlier epochs`;
  return [{ kind: "reward-lost", text, node, atMs: t, fields: { action: n, blocks: due.length } }];
}

/** Returns the blocks of earlier epochs whose rewards a node must still have. Claims by odd requests aren't counted. */
export function dueRewards(evidence: Evidence, window: Pick<Window, "closedSeq">, claim: Claiming) {
  const { events, plan } = evidence;
  const view = events.findLast(
    (event) => event.type === "chain.view" && event.node === claim.node && event.t <= claim.t,
  );
  if (view?.type !== "chain.view" || mayHaveUsedRewards(evidence, claim)) return [];
  const epochStart = view.slot - (view.slot % epochSlots(plan));
  if (epochStart === 0 || !foldChain(events, window.closedSeq).isCanonical(view.tip)) return [];
  return blocksOf(evidence, window, claim.node).filter(({ slot }) => slot < epochStart);
}

/** Returns true if a node may have claimed its rewards before, or lost the record of them through no fault of its own. */
function mayHaveUsedRewards({ events, plan }: Evidence, { n, node }: Claiming): boolean {
  if (plan.workloads.some(({ custom }) => custom) || hasSteps(plan) || plan.nodeFiles) return true;
  return events.some((event) => {
    // The node may have carried out a claim even though its answer never arrived.
    if (event.type === "action.ended")
      return (
        event.n !== n &&
        ["claim", "reward"].includes(String(event.action["kind"])) &&
        event.outcome === "unknown" &&
        (event.action["node"] ?? plan.topology.nodes[0]?.name) === node
      );
    if (!("node" in event) || event.node !== node) return false;
    if (event.type === "operation.claimed") return event.answer === "accepted";
    if (event.type === "node.started") return event.by === "foreign";
    if (event.type === "node.ended") return !event.expected || event.signal === "SIGKILL";
    return ["node.wiped", "node.restored", "node.altered", "node.disk"].includes(event.type);
  });
}

/** Finds a node whose reward claims are in no block, not even in its own blocks. */
function lostClaims(evidence: Evidence, window: Window, timeline: Timeline, claims: readonly Claim[]): Violation[] {
  const [first, last] = [claims[0], claims.at(-1)];
  if (!first || !last || claims.some(({ answer }) => answer !== "accepted")) return [];
  const { n, node } = first;
  const blocks = [...foldChain(evidence.events).blocks.values()];
  if (blocks.some(({ txs }) => claims.some(({ tx = "" }) => txs.includes(tx)))) return [];
  const ended = evidence.events.find(
    (event) => event.type === "action.ended" && event.workload === "operations" && event.n === n,
  );
  if (ended?.type !== "action.ended" || ended.isCut) return [];
  const own = blocksOf(evidence, window, node);
  const untilNext = (i: number) => claims[i + 1]?.t ?? ended.t;
  const hadChances = claims.every((claim, i) => own.some(({ t }) => claim.t < t && t <= untilNext(i)));
  if (!hadChances || timeline.explains("stale-state", { from: first.t, to: ended.t }, node)) return [];
  const text = `${node} made ${counted(claims.length, "claim")} of a reward, the first ${atTime(first.t)}, but not even its own blocks took one`;
  return [{ kind: "claim-left-out", text, node, atMs: ended.t, lateSinceMs: first.t, fields: { action: n } }];
}

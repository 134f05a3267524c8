/** Finds the types of operation that a build never accepted, although it should have. */

import type { EventOf } from "../../model/events/events.ts";
import { foldChain } from "../../model/evidence/folds/chain.ts";
import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import type { Violation } from "../../model/verdict.ts";
import { actName } from "../../workloads/traffic/operations/plainest.ts";

const BOTH_CAUSES = "Either nomos-run writes it in another form than this build reads, or the build has a fault";

function untested(
  act: string,
  why: string,
  { node, t }: { node: string; t: number },
  more: Violation["fields"],
): Violation {
  const what = actName(act);
  return { kind: "untested", text: `${what} is untested: ${why}`, node, atMs: t, fields: { act, what, ...more } };
}

export function untestedIn(probes: readonly EventOf<"operation.probed">[]): Violation[] {
  return probes.flatMap((probe) => {
    const { act, node, outcome, said } = probe;
    if (outcome === "taken") return [];
    const why = {
      refused: `${node} refused the plainest one with ${said}. ${BOTH_CAUSES}`,
      "left-out": `${node} accepted the plainest one, but ${said}. ${BOTH_CAUSES}`,
      undecided: `the plainest one came to no end at ${node}: ${said}`,
    }[outcome];
    return untested(act, why, probe, { outcome, said });
  });
}

/**
 * At least this many claims must fail. A healthy node fails some: its wallet is busy with a block, or the claim
 * expires.
 */
const FAIR_CLAIMS = 3;
/** A reward claim has this many blocks to get into the chain. */
const CLAIM_BLOCKS = 8;
/** A leader can claim the reward for a block after at most this many epochs. */
const REWARD_EPOCHS = 2;

/** Returns a finding if no reward claim reached the chain, although the run was long enough for a reward. */
export function untestedClaims({ events, plan }: Evidence, window: Window): Violation[] {
  const claims = events.filter((event) => event.type === "operation.claimed");
  if (claims.length === 0) return [];
  const { canonical } = foldChain(events, window.closedSeq);
  const included = new Set(canonical.flatMap(({ txs }) => txs));
  if (claims.some(({ tx }) => tx !== undefined && included.has(tx))) return [];
  const timeline = new Timeline({ events, plan });
  const isTroubled = (node: string, from: number, to: number) => timeline.explains("stale-state", { from, to }, node);
  const leaders = foldLeaders(events);
  const epochOf = (slot = 0) => Math.floor(slot / epochSlots(plan));
  const hadChance = ({ node, answer, t }: (typeof claims)[number]) => {
    const earlier = canonical.filter((block) => block.t <= t);
    const end = canonical[earlier.length + CLAIM_BLOCKS - 1];
    if (answer === "accepted") return end !== undefined && !isTroubled(node, t, end.t);
    const dueEpoch = epochOf(earlier.at(-1)?.slot) - REWARD_EPOCHS;
    const won = earlier.findLast(
      ({ block, slot }) => epochOf(slot) <= dueEpoch && leaders.get(block)?.leaders.includes(node),
    );
    // Don't expect a reward if a fault has hit the node since its block, because the node may have lost its record of
    // it.
    return won !== undefined && !isTroubled(node, won.t, t);
  };
  const finding = (claim: (typeof claims)[number], why: string) => [
    untested("claim", `${why}. ${BOTH_CAUSES}`, claim, { outcome: claim.answer, said: claim.said ?? "" }),
  ];
  const unread = claims.find(({ answer }) => answer === "unread");
  if (unread) return finding(unread, String(unread.said));
  const calm = claims.filter(({ node, t }) => !isTroubled(node, t, t));
  const [first] = calm;
  // Report refusals with an unknown message. A node that just has no reward yet refuses with a known message.
  if (first && calm.length >= FAIR_CLAIMS && claims.every(({ answer }) => answer === "refused")) {
    return finding(first, `${first.node} refused it in unknown words: ${first.said}`);
  }
  // A lost claim keeps its reward reserved, so later refusals prove nothing.
  const hasLost = (claim: (typeof claims)[number]) =>
    claims.some((one) => one.answer === "accepted" && one.node === claim.node && one.t < claim.t);
  const fair = calm.filter((claim) => hadChance(claim) && (claim.answer === "accepted" || !hasLost(claim)));
  const last = fair.at(-1);
  if (!last || fair.length < FAIR_CLAIMS) return [];
  const end =
    last.answer === "accepted" ? "made the last, but no block took it" : `answered the last with ${last.said}`;
  return finding(last, `none of ${counted(fair.length, "claim")} of a due reward succeeded; ${last.node} ${end}`);
}

import type { ChainEvidence } from "../../model/evidence/folds/chain.ts";
import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import { Forgetting, foldTraces } from "../../model/evidence/folds/traces.ts";
import type { TxLife } from "../../model/evidence/folds/transactions.ts";
import { slotStart, type Window } from "../../model/evidence/folds/window.ts";
import { overlap } from "../../model/evidence/span.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { lateIn } from "../judging/lateness.ts";
import { missedBlocksFinder, TAKEN_WITHIN_MS } from "../judging/resends.ts";
import type { Examined } from "../judging/violations.ts";
import { unspread } from "./transaction-spread.ts";
import type { Loss, Tracing } from "./transaction-tracing.ts";

/** The minimum number of blocks that must omit a transaction. One is too few: the run's view of a leader lags. */
const LEAST_BLOCKS = 2;

/**
 * Finds the transactions that had to be sent again although leaders had them and had room for them. Other rules judge a
 * transaction that never reached a leader.
 * @param tolerated the percentage of the accepted transactions that may be left out
 */
function unexplainedResends({ evidence, window, traced, accepted }: Tracing, tolerated: number): Loss[] {
  const resent = accepted.filter(({ acceptances }) => acceptances.length > 1);
  if (resent.length === 0) return [];
  const missedBlocks = missedBlocksFinder(evidence, window);
  const made = foldLeaders(evidence.events);
  const traces = new Map(traced.map(({ tx, traces }) => [tx, traces]));
  const cases = resent.flatMap(({ acceptances: [first, again], ...life }) => {
    const tx = first?.made ?? life.tx;
    if (!first || !again || tx === null) return [];
    const had = (node: string, at: number) =>
      node === first.node || traces.get(tx)?.some(({ t, pending }) => t <= at && pending.includes(node));
    const wait = { tx, from: first.t, to: again.t };
    const blocks = missedBlocks(wait).filter(({ block, slot }) =>
      made.get(block)?.leaders.some((node) => had(node, slotStart(window, slot) - TAKEN_WITHIN_MS)),
    );
    return blocks.length < LEAST_BLOCKS ? [] : { ...wait, node: first.node, blocks: blocks.length };
  });
  const [first] = cases;
  if (!first || 100 * cases.length <= tolerated * accepted.length) return [];
  const { tx, node, from, blocks } = first;
  const text = `${counted(cases.length, "transaction")} had to be sent again without a fault: ${node} accepted ${tx} ${atTime(from)}, and leaders that had it left it out of ${counted(blocks, "block")} with room`;
  const finding = { kind: "unexplained-resend", text, ...lateIn(first), fields: { tx, transactions: cases.length } };
  return [{ finding, txs: cases.map((one) => one.tx) }];
}

/**
 * Counts the transactions that were sent again, and finds the losses that the protocol doesn't allow. It allows that a
 * node ends or is cut off before it has passed a transaction on, and that a leader removes one that no longer applies.
 * @param tolerated the percentage of its accepted transactions that a node may forget
 */
export function examineLosses(
  evidence: Evidence,
  window: Window,
  { accepted, chain }: { readonly accepted: readonly TxLife[]; readonly chain: ChainEvidence },
  tolerated: number,
): Examined {
  const { events } = evidence;
  const resent = accepted.filter(({ acceptances }) => acceptances.length > 1);
  const again = `${resent.length} sent again`;
  const rules = events.find((event) => event.type === "mempool.rules");
  if (!rules) {
    const facts = resent.length === 0 ? "" : `${again}, for reasons that were not judged`;
    return { facts, figures: { resent: resent.length }, violations: [] };
  }
  const traced = foldTraces(events, chain);
  const tracing = { evidence, window, rules, traced, accepted, forgetting: new Forgetting(events, chain, rules) };
  const withCause = traced.length === 0 ? [] : [...forgotten(tracing, tolerated), ...unspread(tracing)];
  // Report unexplained resends only if no node forgot or withheld transactions, because that causes resends too.
  const losses = withCause.length > 0 ? withCause : unexplainedResends(tracing, tolerated);
  const blamed = new Set(losses.flatMap(({ txs }) => txs));
  const lossesAllowed = resent.filter(
    ({ acceptances, tx }) => !acceptances.some(({ made }) => blamed.has(made ?? tx ?? "")),
  ).length;
  const notAllowed = resent.length - lossesAllowed;
  return {
    facts:
      resent.length === 0
        ? ""
        : `${again}: ${lossesAllowed} as the protocol allows, ${notAllowed} because of a node's bug`,
    figures: { resent: resent.length, lossesAllowed, lossesNotAllowed: notAllowed },
    violations: losses.map(({ finding }) => finding),
  };
}

/** Finds the nodes that accepted a transaction and later didn't know it, although they ran all the time. */
function forgotten({ evidence, window, rules, traced, forgetting, accepted }: Tracing, tolerated: number): Loss[] {
  const timeline = new Timeline(evidence, window.closedSeq);
  // Count a silence as a possible restart, because a node that the run didn't start can restart unnoticed.
  const mayHaveEnded = (node: string, from: number, to: number) =>
    timeline
      .absencesOf(node)
      .some((one) => (one.cause === "ended" || one.cause === "silent") && overlap(one, { from, to }));
  const cases = traced.flatMap((one) => {
    // Some nodes remove conflicting transactions at any time. Skip the transactions that they built, because a retry
    // conflicts with the first attempt.
    if (one.isMade && !rules.evictsWhenLeading) return [];
    const found = one.acceptances.flatMap(({ node, t }) => {
      const trace = one.traces.find(({ askedAt, unknown }) => askedAt > t && unknown.includes(node));
      if (!trace || mayHaveEnded(node, t - ANSWER_MS, trace.t) || forgetting.mayHaveEvicted(node, t, trace.t))
        return [];
      if (forgetting.mayHaveIncluded(node, one, trace.askedAt)) return [];
      const abandoned = one.blocks.find((block) => block.t <= trace.askedAt);
      return [{ tx: one.tx, node, acceptedAt: t, at: trace.askedAt, abandoned }];
    });
    return found.filter(({ node }, i) => found.findIndex((other) => other.node === node) === i);
  });
  const groups = Map.groupBy(cases, ({ node, abandoned }) => `${node} ${abandoned !== undefined}`);
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (!first) return [];
    const { tx, node, acceptedAt, at, abandoned } = first;
    const txs = [tx, ...others.map((other) => other.tx)];
    const taken = accepted.filter(({ acceptances }) => acceptances.some((one) => one.node === node)).length;
    if (100 * txs.length <= tolerated * taken) return [];
    const what = counted(txs.length, "accepted transaction");
    const text = abandoned
      ? `${node} lost ${what} in a reorganisation: ${tx} was in the abandoned block ${abandoned.block}, and unknown to it ${atTime(at)}`
      : `${node} forgot ${what}: it took ${tx} ${atTime(acceptedAt)}, and didn't know it ${atTime(at)}`;
    const kind = abandoned ? "transaction-lost-in-reorganisation" : "transaction-forgotten";
    return [{ finding: { kind, text, node, atMs: at, fields: { lost: txs.length, accepted: taken } }, txs }];
  });
}

/** A node's answer can be recorded up to this long after it was given. The node may have exited by then. */
const ANSWER_MS = 100;

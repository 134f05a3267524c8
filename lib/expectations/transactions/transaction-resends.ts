import { foldLeaders } from "../../model/evidence/folds/leaders.ts";
import { slotStart } from "../../model/evidence/folds/window.ts";
import { atTime, counted } from "../../model/evidence/text.ts";
import { lateIn } from "../judging/lateness.ts";
import { missedBlocksFinder, TAKEN_WITHIN_MS } from "../judging/resends.ts";
import type { Loss, Tracing } from "./transaction-tracing.ts";

/** The minimum number of blocks that must omit a transaction. One is too few: the run's view of a leader lags. */
const LEAST_BLOCKS = 2;

/**
 * Finds the transactions that had to be sent again although leaders had them and had room for them. Other rules judge a
 * transaction that never reached a leader.
 * @param tolerated the percentage of the accepted transactions that may be left out
 */
export function unexplainedResends({ evidence, window, traced, accepted }: Tracing, tolerated: number): Loss[] {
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

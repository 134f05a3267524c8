import { counted } from "../../model/evidence/text.ts";
import { faultBehind, instant } from "./blame.ts";
import { blobFate, nodeFate, txFate } from "./fates.ts";
import { type History, latencyOf, type Scheduled } from "./history.ts";
import { isLost, isLostBlob, valid } from "./victims.ts";
import { during, shortId } from "./words.ts";

/** Returns a list with only the highest-scoring item, or an empty list if no score is above 0. */
function worst<Item>(items: readonly Item[], score: (item: Item) => number): readonly Item[] {
  let highest = 0;
  let found: readonly Item[] = [];
  for (const item of items) {
    if (score(item) <= highest) continue;
    highest = score(item);
    found = [item];
  }
  return found;
}

/**
 * Describes the worst of each kind in a run: the slowest transaction, the longest gap and so on.
 * @param hasEnded false if the run ended early, so that whatever was in flight would count as lost
 */
export function extremesOf(history: History, hasEnded: boolean): readonly string[] {
  const { blobs, gaps, nodes } = history;
  const transactions = valid(history);
  const slowness = (one: Scheduled) => latencyOf(one, history) ?? 0;
  const firstLost = <One>(lost: readonly One[]) => lost.slice(0, hasEnded ? 1 : 0);
  return [
    ...[...worst(transactions, slowness), ...firstLost(transactions.filter(isLost))].map((tx) => txFate(tx, history)),
    ...refusalText(history),
    ...[...worst(blobs, slowness), ...firstLost(blobs.filter(isLostBlob))].map((blob) => blobFate(blob, history)),
    // Among gaps of equal length, those that chance explains come last.
    ...worst(gaps, ({ blames, cause }) => blames.length + (cause === "chance" ? 0 : 0.5)).map(({ text }) => text),
    ...worst(nodes, ({ lag }) => (lag ? lag.to - lag.from : 0)).map((node) => nodeFate(node, history)),
  ];
}

/** Describes the node that refused the most transactions, with its most frequent reason. */
function refusalText(history: History): readonly string[] {
  const all = valid(history).flatMap((tx) => tx.refusals.map((refusal) => ({ ...refusal, id: tx.id ?? "" })));
  return worst([...Map.groupBy(all, ({ node }) => node)], ([, own]) => own.length).flatMap(([node, own]) => {
    // Strip numbers and ids, so that similar reasons are grouped together.
    const byReason = Map.groupBy(own, ({ reason }) => reason.replaceAll(/\w*\d\w*/g, ""));
    const [commonest] = worst([...byReason.values()], ({ length }) => length);
    const example = commonest?.[0];
    if (!example) return [];
    const fault = faultBehind(instant(example.t), [node], history);
    const refused = counted(new Set(own.map(({ id }) => id)).size, "transaction");
    return [
      `${node} refused ${refused}, such as ${shortId(example.id)}${during(fault ? [fault] : [])}: ${example.reason}`,
    ];
  });
}

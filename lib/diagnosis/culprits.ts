import { counted } from "../evidence/text.ts";
import type { Margin, Topic } from "../model/verdict.ts";
import { blobFate, nodeFate, txFate } from "./fates.ts";
import { faultsDuring, type Gap, type History, latencyOf, type Scheduled } from "./history.ts";
import { during, shortId } from "./words.ts";

/** Maximum number of culprits per topic. */
const MAX_CULPRITS = 3;

/** Returns the items with the highest scores above 0, the highest first. */
function worst<Item>(items: readonly Item[], score: (item: Item) => number): readonly Item[] {
  const scored = items.map((item) => ({ item, score: score(item) })).filter((one) => one.score > 0);
  return scored
    .sort((a, b) => b.score - a.score)
    .slice(0, MAX_CULPRITS)
    .map(({ item }) => item);
}

const valid = ({ transactions }: History) => transactions.filter(({ invalid }) => invalid === null);
const slowness = (history: History) => (one: Scheduled) => latencyOf(one, history) ?? 0;
/** Among gaps of equal length, those that chance explains come last. */
const weightOf = ({ fromSlot, toSlot, cause }: Gap) => toSlot - fromSlot + (cause === "chance" ? 0.5 : 1);

/** Describes the culprits of each topic, one sentence each, worst first. */
export const CULPRITS: Readonly<Record<Topic, (history: History) => readonly string[]>> = {
  "slow-transactions": (history) => worst(valid(history), slowness(history)).map((tx) => txFate(tx, history)),
  "lost-transactions": (history) =>
    valid(history)
      .filter(({ acceptances, block }) => acceptances.length > 0 && block === null)
      .slice(0, MAX_CULPRITS)
      .map((tx) => txFate(tx, history)),
  refusals,
  "slow-blobs": (history) => worst(history.blobs, slowness(history)).map((blob) => blobFate(blob, history)),
  "lost-blobs": (history) =>
    history.blobs
      .filter(({ sentAt, block, read }) => sentAt !== null && (block === null || read?.ok === false))
      .slice(0, MAX_CULPRITS)
      .map((blob) => blobFate(blob, history)),
  gaps: ({ gaps }) => worst(gaps, weightOf).map(({ text }) => text),
  lag: (history) =>
    worst(history.nodes, ({ lag }) => (lag ? lag.to - lag.from : 0)).map((node) => nodeFate(node, history)),
};

/** Names the nodes that refused the most transactions, each with its most frequent reason. */
function refusals(history: History): readonly string[] {
  const all = valid(history).flatMap((tx) => tx.refusals.map((refusal) => ({ ...refusal, id: tx.id ?? "" })));
  return worst([...Map.groupBy(all, ({ node }) => node)], ([, own]) => own.length).flatMap(([node, own]) => {
    // Strip numbers and ids, so that similar reasons are grouped together.
    const byReason = Map.groupBy(own, ({ reason }) => reason.replaceAll(/\w*\d\w*/g, ""));
    const [[example] = []] = worst([...byReason.values()], ({ length }) => length);
    if (!example) return [];
    const faults = during(faultsDuring({ from: example.t, to: example.t }, history.faults, [node]));
    const count = counted(new Set(own.map(({ id }) => id)).size, "transaction");
    return [`${node} refused ${count}, such as ${shortId(example.id)}${faults}: ${example.reason}`];
  });
}

/** Describes what caused each of these margins. @param history called only if a margin has a topic */
export function culpritsOf(margins: readonly Margin[], history: () => History): readonly string[] {
  return [...new Set(margins.flatMap(({ topic }) => topic ?? []))].flatMap((topic) => CULPRITS[topic](history()));
}

import type { Span } from "../evidence/folds/away.ts";
import type { Margin, Topic } from "../model/verdict.ts";
import { culpritText } from "./culprit-text.ts";
import {
  type BlobHistory,
  blockOf,
  type Culprit,
  faultsDuring,
  type Gap,
  type History,
  latencyOf,
  type Scheduled,
  type TxHistory,
} from "./history.ts";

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

/** Finds the culprits of each topic, worst first. */
export const CULPRITS: Readonly<Record<Topic, (history: History) => readonly Culprit[]>> = {
  "slow-transactions": (history) =>
    worst(valid(history), slowness(history)).map((tx) => ofTx("slow-transactions", tx, history)),
  "lost-transactions": (history) =>
    valid(history)
      .filter(({ acceptances, block }) => acceptances.length > 0 && block === null)
      .slice(0, MAX_CULPRITS)
      .map((tx) => ofTx("lost-transactions", tx, history)),
  refusals,
  "slow-blobs": (history) => worst(history.blobs, slowness(history)).map((blob) => ofBlob("slow-blobs", blob, history)),
  "lost-blobs": (history) =>
    history.blobs
      .filter(({ sentAt, block, read }) => sentAt !== null && (block === null || read?.ok === false))
      .slice(0, MAX_CULPRITS)
      .map((blob) => ofBlob("lost-blobs", blob, history)),
  gaps: (history) =>
    worst(history.gaps, weightOf).map((gap) => {
      return {
        topic: "gaps",
        subject: `slot ${gap.fromSlot}`,
        node: null,
        faults: activeIn(gap, history),
        of: { gap },
      };
    }),
  lag: (history) =>
    worst(history.nodes, ({ lag }) => (lag ? lag.to - lag.from : 0)).map((node) => {
      const faults = node.lag ? activeIn(node.lag, history) : [];
      return { topic: "lag", subject: node.name, node: node.name, faults, of: { node } };
    }),
};

function activeIn(span: Span, { faults }: History, nodes?: readonly string[]): readonly string[] {
  return faultsDuring(span, faults, nodes).map(({ name }) => name);
}

/** Returns the time in which a transaction or blob was on its way to a block. */
function underWay(one: Scheduled, history: History): Span {
  return { from: one.intended, to: blockOf(one, history)?.seenAt ?? history.end };
}

function ofTx(topic: Topic, tx: TxHistory, history: History): Culprit {
  const node = tx.acceptances[0]?.node ?? null;
  return { topic, subject: tx.name, node, faults: activeIn(underWay(tx, history), history), of: { tx } };
}

function ofBlob(topic: Topic, blob: BlobHistory, history: History): Culprit {
  const node = blob.askedOf[0] ?? null;
  return { topic, subject: blob.name, node, faults: activeIn(underWay(blob, history), history), of: { blob } };
}

/** Finds the nodes that refused the most transactions, each with its most frequent reason. */
function refusals(history: History): readonly Culprit[] {
  const all = valid(history).flatMap((tx) => tx.refusals.map((refusal) => ({ ...refusal, id: tx.id ?? "" })));
  return worst([...Map.groupBy(all, ({ node }) => node)], ([, own]) => own.length).flatMap(([node, own]) => {
    // Strip numbers and ids, so that similar reasons are grouped together.
    const byReason = Map.groupBy(own, ({ reason }) => reason.replaceAll(/\w*\d\w*/g, ""));
    const [commonest] = worst([...byReason.values()], ({ length }) => length);
    const example = commonest?.[0];
    if (!example) return [];
    const faults = activeIn({ from: example.t, to: example.t }, history, [node]);
    const refused = { count: new Set(own.map(({ id }) => id)).size, example: example.id, reason: example.reason };
    return [{ topic: "refusals", subject: node, node, faults, of: { refused } } as const];
  });
}

/** Finds what caused these margins. @param history called only if a margin has a topic */
export function findCulprits(margins: readonly Margin[], history: () => History): readonly Culprit[] {
  return [...new Set(margins.flatMap(({ topic }) => topic ?? []))].flatMap((topic) => CULPRITS[topic](history()));
}

/** Describes what caused these margins, one sentence for each culprit. */
export function culpritsOf(margins: readonly Margin[], history: () => History): readonly string[] {
  return findCulprits(margins, history).map((culprit) => culpritText(culprit, history()));
}

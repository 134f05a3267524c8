import { must } from "../../core/errors.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { atTime, counted, duration } from "../../model/evidence/text.ts";
import { hopelessText } from "../transactions/healthy-latency.ts";
import { limitsTotal, samplesUnder } from "./bad-samples.ts";
import { causeText } from "./cause-text.ts";
import type { Tally } from "./culprits.ts";
import { nodeFate } from "./fates.ts";
import type { History } from "./history.ts";
import { lookUp } from "./lives.ts";
import { slowAbove } from "./victims.ts";
import { few, sampleText } from "./words.ts";

type Headline = (count: number, tally: Tally, history: History) => string;

const took =
  (noun: string): Headline =>
  (count, { above }, history) =>
    `${counted(count, noun)} took longer than ${duration(slowAbove(above, history))}`;
const was = (count: number) => (count === 1 ? "was" : "were");
const lostBlocks: Headline = (count) => `${counted(count, "block")} didn't reach the chain`;

const badSamples: Headline = (count, { broken }) => {
  const { metric, limit, isTooHigh } = must(broken, "the metric of a tally");
  if (limitsTotal(limit)) return `${counted(count, "sample")} added to ${limit.subject}`;
  const all = counted(samplesUnder(limit, metric).length, "sample");
  const side = `${limit.op.includes("=") ? "" : "at or "}${isTooHigh ? "above" : "below"}`;
  const where = limit.node === null ? "" : ` on ${limit.node}`;
  return `${count} of ${all} of ${metric.name}${where} ${was(count)} ${side} ${sampleText(limit.limit, metric)}`;
};

/** The headline for each topic; null for a topic that has nothing to count. */
const HEADLINES: Readonly<Record<Tally["topic"], Headline | null>> = {
  "slow-transactions": took("transaction"),
  "slow-blobs": took("blob"),
  "lost-transactions": (count) => `${counted(count, "transaction")} never reached the chain`,
  refusals: (count) => `${counted(count, "transaction")} ${was(count)} never accepted`,
  "lost-blobs": (count) => `${counted(count, "blob")} ${was(count)} lost`,
  gaps: (count, { above }) => `${counted(count, "slot")}${(above ?? 0) >= 1 ? " in long gaps" : ""} had no block`,
  lag: (count) => `${counted(count, "node")} fell behind`,
  "lost-blocks": lostBlocks,
  "unheard-nodes": lostBlocks,
  samples: badSamples,
  stalls: null,
  exits: null,
  contradictions: null,
  "unhealed-faults": null,
};

/**
 * Says what happened to this many transactions, blocks or other items; undefined for a problem with nothing to count.
 */
export function harmText(count: number, tally: Tally, history: History): string | undefined {
  return HEADLINES[tally.topic]?.(count, tally, history);
}

/** Maximum number of causes in a sentence. */
const MAX_CAUSES = 4;

/** Describes one kind of problem: a sentence that counts by cause, and one about the main cause's worst example. */
export function tallyText(tally: Tally, history: History): readonly string[] {
  const { topic, margin, healthyMs, culprits } = tally;
  const headline = HEADLINES[topic];
  const [first] = culprits;
  if (topic === "stalls" && first) {
    const who = few(culprits.map(({ subject }) => subject));
    const since = Math.min(...culprits.map(({ firstAt }) => firstAt));
    return [`${who} stopped following the chain ${atTime(since)}, and no fault explains that`];
  }
  if (!headline || !first) return [];
  if (margin && healthyMs !== null) {
    const others = tallyText({ ...tally, above: null, healthyMs: null, culprits: culprits.slice(1) }, history);
    return [hopelessText(margin.figure, margin.limit, history.slotMs, healthyMs), ...others.slice(0, 1)];
  }
  const sum = (some: typeof culprits) => sumBy(some, ({ count }) => count);
  const rest = sum(culprits.slice(MAX_CAUSES));
  const each = culprits.slice(0, MAX_CAUSES).map((one) => `${one.count} ${causeText(one, history)}`);
  const causes =
    culprits.length === 1
      ? ` ${causeText(first, history)}`
      : `: ${[...each, ...(rest > 0 ? [`${rest} for other reasons`] : [])].join(", ")}`;
  const counts = headline(sum(culprits), tally, history) + causes;
  // Give no example for metric samples, because the check's own result lists the worst ones.
  if (topic === "samples") return [counts];
  if (headline === lostBlocks) {
    const forked = history.nodes.filter(
      ({ name, fork }) => fork && culprits.some(({ node, cause }) => node === name && cause === "forked"),
    );
    return [...forked.slice(0, 1).map((node) => nodeFate(node, history)), counts];
  }
  // Take the last result: for a slot without a canonical block, the lookup lists lost blocks first and the gap last.
  const example = lookUp(tally.extreme ?? first.subject, history).at(-1)?.fate;
  return example === undefined ? [counts] : [counts, example];
}

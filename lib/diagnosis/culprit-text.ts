import { atTime, counted, duration } from "../evidence/text.ts";
import { hopelessText } from "../expectations/healthy-latency.ts";
import type { Topic } from "../model/verdict.ts";
import { faultsOf } from "./blame.ts";
import type { Tally } from "./culprits.ts";
import { nodeFate } from "./fates.ts";
import type { Blame, Cause, Harm, History } from "./history.ts";
import { lookUp } from "./lives.ts";
import { slowAbove } from "./victims.ts";
import { few } from "./words.ts";

const CAUSES: Readonly<Record<Exclude<Cause, "fault">, (node: string) => string>> = {
  away: (node) => `while ${node} was down or silent`,
  "not-joined": (node) => `before ${node} had joined`,
  ahead: (node) => `while ${node} was still ahead after its clock had been corrected`,
  behind: (node) => `while ${node} had stopped following the chain`,
  idle: (node) => `while ${node} made no blocks`,
  forked: (node) => `because ${node} had left the chain`,
  "broke-rule": (node) => `because ${node} broke a rule`,
  dropped: (node) => `because ${node} didn't pass them on`,
  refused: (node) => `because ${node} refused transactions`,
  slow: (node) => `because ${node} was slow to answer`,
  unheard: (node) => `because no other node took the blocks of ${node}`,
  "no-share": (node) => `because ${node} returned no valid share`,
  exited: (node) => `because ${node} exited or hung`,
  contradicted: (node) => `because ${node} contradicted itself`,
  "missed-step": (node) => `because ${node} didn't do what the step expected`,
  machine: () => "while the machine was overloaded or stood still",
  prover: () => "while the nodes' provers were busy",
  cluster: () => "while the runner couldn't reach the pods",
  generator: () => "because the workload sent them late",
  "full-blocks": () => "because blocks were full",
  limit: () => "because the limit is too tight for these slots",
  chance: () => "because the lottery left slots empty",
  slots: () => "in the usual wait for the next slot",
  fork: () => "because of short forks",
  unknown: () => "for no known reason",
};

const EFFECTS: Readonly<Record<Harm["effect"], (nodes: string, was: string) => string>> = {
  down: (nodes, was) => `while ${nodes} ${was} down`,
  wiped: (nodes) => `after ${nodes} had been wiped`,
  joining: (nodes, was) => `while ${nodes} ${was} joining`,
  paused: (nodes, was) => `while ${nodes} ${was} paused`,
  clock: (nodes) => `while ${nodes} had a wrong clock`,
  role: () => "while the providers of Blend changed",
  cut: (nodes, was) => `while ${nodes} ${was} cut off`,
  loss: (nodes) => `while ${nodes} lost messages`,
  delay: (nodes) => `while ${nodes} had slow links`,
  bandwidth: (nodes) => `while ${nodes} had little bandwidth`,
};

/** Words a cause so that it can follow a count: `while validator-0 was down (kill, chaos 1)`. */
export function causeText(one: Pick<Blame, "cause" | "node" | "fault">, history: Pick<History, "faults">): string {
  if (one.cause !== "fault") return CAUSES[one.cause](one.node ?? "a node");
  const [fault] = faultsOf(one, history);
  if (!fault) return `during ${one.fault}`;
  const { name, kind, targets, harm } = fault;
  // The targets of a partition into groups include the side that kept the chain going.
  const hit = targets.filter((node) => harm.nodes.includes(node));
  const nodes = hit.length > 0 ? hit : targets;
  return `${EFFECTS[harm.effect](few(nodes), nodes.length === 1 ? "was" : "were")} (${kind}, ${name})`;
}

type Headline = (count: number, tally: Tally, history: History) => string;

const took =
  (noun: string): Headline =>
  (count, { above }, history) =>
    `${counted(count, noun)} took longer than ${duration(slowAbove(above, history))}`;
const was = (count: number) => (count === 1 ? "was" : "were");
const lostBlocks: Headline = (count) => `${counted(count, "block")} didn't reach the chain`;

/** Null where there is nothing to count. */
const HEADLINES: Readonly<Record<Topic, Headline | null>> = {
  "slow-transactions": took("transaction"),
  "slow-blobs": took("blob"),
  "lost-transactions": (count) => `${counted(count, "transaction")} never reached the chain`,
  refusals: (count) => `${counted(count, "transaction")} ${was(count)} never accepted`,
  "lost-blobs": (count) => `${counted(count, "blob")} ${was(count)} lost`,
  gaps: (count, { above }) => `${counted(count, "slot")}${(above ?? 0) >= 1 ? " in long gaps" : ""} had no block`,
  lag: (count) => `${counted(count, "node")} fell behind`,
  "lost-blocks": lostBlocks,
  "unheard-nodes": lostBlocks,
  stalls: null,
  exits: null,
  contradictions: null,
  "unhealed-faults": null,
};

/** Maximum number of causes in a sentence. */
const MAX_CAUSES = 4;

/** Words a tally: one sentence that counts by cause, and one about the worst victim of the first cause. */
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
  const sum = (some: typeof culprits) => some.reduce((total, { count }) => total + count, 0);
  const rest = sum(culprits.slice(MAX_CAUSES));
  const each = culprits.slice(0, MAX_CAUSES).map((one) => `${one.count} ${causeText(one, history)}`);
  const causes =
    culprits.length === 1
      ? ` ${causeText(first, history)}`
      : `: ${[...each, ...(rest > 0 ? [`${rest} for other reasons`] : [])].join(", ")}`;
  const counts = headline(sum(culprits), tally, history) + causes;
  if (headline === lostBlocks) {
    const forked = history.nodes.filter(
      ({ name, fork }) => fork && culprits.some(({ node, cause }) => node === name && cause === "forked"),
    );
    return [...forked.slice(0, 1).map((node) => nodeFate(node, history)), counts];
  }
  // A slot without a block of the chain can have lost blocks, which come before the gap.
  const example = lookUp(tally.extreme ?? first.subject, history).at(-1)?.fate;
  return example === undefined ? [counts] : [counts, example];
}

import { faultsOf } from "./blame.ts";
import type { Blame, Cause, FaultHistory, Harm, History } from "./history.ts";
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

/** Describes a cause in words that can follow a count: `while validator-0 was down (kill, chaos 1)`. */
export function causeText(
  one: Pick<Blame, "cause" | "node" | "fault">,
  history: Pick<History, "faults" | "nodes">,
): string {
  // In a network of one node, don't mention forwarding, because there is no peer to pass transactions on to.
  if (one.cause === "dropped" && history.nodes.length === 1) return `because ${one.node} dropped them`;
  if (one.cause !== "fault") return CAUSES[one.cause](one.node ?? "a node");
  const [fault] = faultsOf(one, history);
  if (!fault) return `during ${one.fault}`;
  return `${effectText(fault)} (${fault.kind}, ${fault.name})`;
}

/** The effects of faults that are described without a duration, because they are events rather than lasting states. */
const TIMELESS: readonly Harm["effect"][] = ["wiped", "joining", "role"];

/** Describes what a fault did: `while validator-0 was down`. @param lasted its duration, if the text is to name it */
export function effectText({ targets, harm }: FaultHistory, lasted?: string): string {
  // Name only the harmed nodes. A partition's targets also include the side that kept the chain going.
  const hit = targets.filter((node) => harm.nodes.includes(node));
  const nodes = hit.length > 0 ? hit : targets;
  const time = lasted === undefined || TIMELESS.includes(harm.effect) ? "" : ` for ${lasted}`;
  return EFFECTS[harm.effect](few(nodes), nodes.length === 1 ? "was" : "were") + time;
}

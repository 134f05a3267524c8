/** Tells what led up to a failure. It reads the events and not the plan, because much that matters is never planned. */

import type { FaultHistory, History } from "../../expectations/diagnosis/history.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { findWindow } from "../../model/evidence/folds/window.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Violation } from "../../model/verdict.ts";
import { faultHas } from "../../workloads/faults/kinds.ts";
import type { Role } from "./identity.ts";
import { type Move, movesOf } from "./requests.ts";

/** An event before a failure: something that happened to the node at fault or to another node, or some traffic. */
export interface Trigger {
  /** Describes the event so that it completes a title such as "the node panics after ...". */
  readonly name: string;
  readonly of: "node" | "peer" | "traffic";
  /** The part of `name` that the failure's own description may already contain, such as a route. */
  readonly subject?: string;
  /** Set if the event also happens by chance, so that one run can't show that it is a cause. */
  readonly isCommon?: true;
}

export const PEER_ABSENCE = "another node's absence";

export interface Moment {
  readonly t: number;
  readonly text: string;
}

export interface Story {
  /** The triggers, in the order of their last occurrence. */
  readonly triggers: readonly Trigger[];
  readonly timeline: readonly Moment[];
  /** True if any node had restarted or joined late. */
  readonly isAfterRestart: boolean;
  /** When the node last restarted before the failure. Absent if it never did. */
  readonly restartedAt?: number | undefined;
  /** Set if the run restarted this node after one of its requests had triggered a known panic. */
  readonly revived?: { readonly node: string; readonly downMs: number } | undefined;
  /** True if the node mishandled an odd request. */
  readonly isAfterRequest?: boolean;
  /** The requests and waits that reproduce the run. Empty if the run had a restart, or too many requests. */
  readonly moves?: readonly Move[];
}

interface Trouble {
  readonly role: Role;
  readonly node?: string | undefined;
  readonly atMs?: number | undefined;
  /**
   * Set if the failure can show only at fixed moments, such as a change of epoch. Earlier events may then be unrelated.
   */
  readonly isPeriodic?: true | undefined;
  /** True if the failure is a crash, or follows from one. */
  readonly hasCrashed?: boolean | undefined;
}

interface Happening extends Moment {
  readonly trigger?: Trigger | undefined;
}

/** A delay's start is recorded as the last time that all was well. Its cause can come up to this much later. */
export const NOTICE_MS = 30_000;
/** The run notices an exit, or the result of a reorganisation, within this time. */
const SOON_MS = 5_000;
const MAX_OF_A_KIND = 4;
const MAX_MOMENTS = 24;

export function storyOf(
  { role, node, atMs, isPeriodic, hasCrashed = role === "crash" }: Trouble,
  violation: Violation | undefined,
  events: readonly RunEvent[],
  history: History,
): Story {
  const until = atMs === undefined ? Infinity : role === "symptom" ? latestCauseOf(atMs, history) : atMs;
  const past = events.filter(({ t }) => t <= until);
  const search = findWindow(events);
  const openedAt = "window" in search ? search.window.openedAt : Infinity;
  const starts = past.filter((one) => one.type === "node.started").filter(({ start, t }) => start > 1 || t > openedAt);
  const own = starts.findLast((one) => one.node === node);
  const request = requestOf({ role, node, atMs }, violation, events);
  const hasTransactions = past.some(({ type }) => type === "operation.made" || type === "tx.accepted");
  const happenings = [
    ...history.faults.flatMap((fault) => ofFault(fault, node, until)),
    ...starts.map((start) => ofStart(start, node, history, starts)),
    ...past.filter((one) => one.type === "node.ended").flatMap(ofExit),
    ...reorganisations(node, atMs ?? history.end, history),
    ...traffic(role, violation, past, history),
    ...(request ? [ofRequest(request, hasCrashed && hasTransactions)] : []),
  ].sort((a, b) => a.t - b.t);
  const triggers = happenings.flatMap(({ trigger }) =>
    trigger ? { ...trigger, ...(isPeriodic && { isCommon: isPeriodic }) } : [],
  );
  return {
    triggers: triggers.filter((one, i) => triggers.findLastIndex(({ name }) => name === one.name) === i),
    timeline: happenings.flatMap(({ t, text }) => (text === "" ? [] : { t, text })).slice(-MAX_MOMENTS),
    isAfterRestart: starts.length > 0,
    restartedAt: own && own.start > 1 ? own.t : undefined,
    revived: revival(node === undefined ? starts.at(-1) : own, past),
    isAfterRequest: request !== undefined,
    moves: starts.length > 0 ? [] : movesOf(events, until, request),
  };
}

/**
 * No chain grows while all nodes are down. So if a delay begins with such an outage, the nodes' restart counts as its
 * cause.
 */
function latestCauseOf(lateSinceMs: number, { faults, nodes }: History): number {
  const noticedAt = lateSinceMs + NOTICE_MS;
  const outages = faults.filter(
    ({ inForce, targets, harm }) =>
      inForce && inForce.from <= noticedAt && harm.effect === "down" && targets.length === nodes.length,
  );
  return Math.max(noticedAt, ...outages.map(({ harm }) => harm.until));
}

const TRIGGERS: Readonly<Partial<Record<FaultHistory["harm"]["effect"], string>>> = {
  paused: "a pause",
  clock: "a wrong clock",
  role: "a Blend declaration or withdrawal",
  cut: "a partition",
  loss: "lost packets",
  delay: "slow links",
  bandwidth: "narrow links",
};

/** Describes a fault. If it stops a node, the trigger is the node's next start, and not the fault itself. */
function ofFault({ kind, target, targets, inForce, harm }: FaultHistory, node: string | undefined, until: number) {
  if (!inForce || inForce.from > until) return [];
  const isOwn = node === undefined || targets.includes(node) || harm.effect === "cut";
  // A node may keep running with a full disk, so the fault itself is the trigger, and not a later restart.
  const name = faultHas(kind, "fillsDisk") ? "writes to a full disk" : TRIGGERS[harm.effect];
  const own: Trigger | undefined = name === undefined ? undefined : { name, of: "node" };
  const ofPeer: Trigger = { name: name ? `${name} at another node` : PEER_ABSENCE, of: "peer" };
  const begun: Happening = { t: inForce.from, text: `fault: ${kind} of ${target}`, trigger: isOwn ? own : ofPeer };
  const ends = name !== undefined && harm.until <= until && harm.until > inForce.from;
  return [
    begun,
    ...(ends
      ? [{ t: harm.until, text: `the ${kind} of ${target} ends; it counts as a fault until the nodes have recovered` }]
      : []),
  ];
}

type Start = EventOf<"node.started">;

function ofStart(
  { node, start, t }: Start,
  blamed: string | undefined,
  history: History,
  all: readonly Start[],
): Happening {
  // Consider only faults since the node's previous start, because a node may start several times during one fault.
  const earlier = all.findLast((one) => one.node === node && one.t < t)?.t ?? -Infinity;
  const ended = history.faults.filter(
    ({ targets, inForce }) =>
      targets.includes(node) && inForce && earlier <= inForce.from && inForce.from <= t && t <= inForce.to,
  );
  const isWiped = ended.some(({ harm }) => harm.effect === "wiped");
  const [, height, final] = history.nodes.find(({ name }) => name === node)?.heights.findLast(([at]) => at < t) ?? [];
  const had =
    height === undefined
      ? ""
      : `; it had reported height ${height}${final == null ? "" : `, final up to ${final}`} (checks start from an older report, because new blocks may be unstored)`;
  const [name, does] =
    start === 1
      ? ["a late start", "starts for the first time"]
      : isWiped
        ? ["a start with an empty disk", "starts with an empty disk"]
        : ["a restart", `starts again${had}`];
  const isOwn = (blamed ?? node) === node;
  const text = `${node} ${does}`;
  // The restart after a full disk isn't a trigger of its own, because the disk fault already is one.
  if (ended.some(({ kind }) => faultHas(kind, "fillsDisk"))) return { t, text };
  return { t, text, trigger: isOwn ? { name, of: "node" } : { name: `${name} of another node`, of: "peer" } };
}

function ofExit({ node, t, why, expected, allowed }: EventOf<"node.ended">): Happening[] {
  return expected && !allowed ? [] : [{ t, text: `${node} ends by itself: ${why}` }];
}

function revival(start: EventOf<"node.started"> | undefined, events: readonly RunEvent[]): Story["revived"] {
  const end = events.findLast((one) => one.type === "node.ended" && one.node === start?.node && one.seq < start.seq);
  if (!start || end?.type !== "node.ended" || !end.panics) return undefined;
  const isAsked = events.some(
    (one) => one.type === "request.answered" && one.node === end.node && isLastOf(one, end.t),
  );
  return isAsked ? { node: start.node, downMs: start.t - end.t } : undefined;
}

function isLastOf({ sentAt, t, isUpAfter }: EventOf<"request.answered">, endedAt: number): boolean {
  return !isUpAfter && sentAt <= endedAt && endedAt <= t + 2 * SOON_MS;
}

/**
 * Healthy nodes often switch branches after a tie. So a switch counts as a trigger only if it came shortly before the
 * failure, and switches of that depth are rare in the run.
 */
function reorganisations(node: string | undefined, atMs: number, { nodes, end }: History): Happening[] {
  const all = nodes.find(({ name }) => name === node)?.reorganisations ?? [];
  const isRare = (depth: number) => all.filter(([, other]) => other >= depth).length * SOON_MS <= end / 4;
  return all
    .filter(([t, depth]) => t <= atMs && atMs - t <= (depth > 1 ? 2 * NOTICE_MS : SOON_MS))
    .slice(-MAX_OF_A_KIND)
    .map(([t, depth]) => ({
      t,
      text: `${node} switches to another branch, and rolls back ${counted(depth, "block")}`,
      trigger: atMs - t <= SOON_MS && isRare(depth) ? { ...REORGANISATION, isCommon: true } : undefined,
    }));
}

const REORGANISATION: Trigger = { name: "a reorganisation", of: "node" };

/** Returns the history of the transactions that a violation names, or else of the last ones before the failure. */
function traffic(role: Trouble["role"], violation: Violation | undefined, past: readonly RunEvent[], history: History) {
  const ids = new Set(Object.values(violation?.fields ?? {}));
  const blocks = past.filter((one) => one.type === "block.seen");
  const made = past.filter((one) => one.type === "operation.made");
  const own = blocks.flatMap(({ txs }) => txs).filter((tx) => ids.has(tx));
  const inBlock = blocks.find(({ block }) => ids.has(block))?.txs ?? [];
  const named = new Set([...own, ...made.flatMap(({ tx }) => (ids.has(tx) ? tx : [])), ...inBlock]);
  const last = role === "crash" && named.size === 0 ? made.slice(-MAX_OF_A_KIND).map(({ tx }) => tx) : [];
  const told = new Set([...[...named].slice(0, MAX_OF_A_KIND), ...last]);
  const abandoned = new Set(history.blocks.flatMap(({ id, isCanonical }) => (isCanonical ? [] : id)));
  return past.flatMap((event): Happening[] => {
    const { t } = event;
    if (event.type === "operation.made") {
      const { tx, what, role: use } = event;
      const text = told.has(tx) ? `transaction ${tx} is made: ${what} (${use})` : "";
      return [{ t, text, trigger: named.size === 0 || named.has(tx) ? { name: what, of: "traffic" } : undefined }];
    }
    if (event.type === "operation.offered" && told.has(event.tx)) {
      const { node, tx, answer, status, said, again } = event;
      const words = [answer, status, said].filter(Boolean).join(" ");
      return [{ t, text: `${node} gets ${tx}${again ? " again" : ""}; its answer: ${words}` }];
    }
    if (event.type === "tx.accepted" && told.has(event.tx)) return [{ t, text: `${event.node} accepts ${event.tx}` }];
    const txs = event.type === "block.seen" ? event.txs.filter((tx) => told.has(tx)) : [];
    if (event.type !== "block.seen" || txs.length === 0) return [];
    const isLost = abandoned.has(event.block);
    const text = `block ${event.block} at height ${event.height} has ${txs.join(", then ")}`;
    const trigger = isLost && txs.some((tx) => ids.has(tx)) ? REORGANISATION : undefined;
    return [{ t, text: isLost ? `${text}; the chain abandons it later` : text, trigger }];
  });
}

function requestOf({ role, node, atMs }: Trouble, violation: Violation | undefined, events: readonly RunEvent[]) {
  const asked = events.filter((one) => one.type === "request.answered").filter((one) => one.node === node);
  if (atMs === undefined) return undefined;
  if (role === "crash") return asked.findLast((one) => (one.status ?? 500) >= 500 && isLastOf(one, atMs + SOON_MS));
  const { route, field, oddity } = violation?.fields ?? {};
  return asked.find((one) => one.t === atMs && one.route === route && one.field === field && one.oddity === oddity);
}

/** @param mayBeBystander true if other traffic may have ended the node, while this request happened to be open */
function ofRequest(asked: EventOf<"request.answered">, mayBeBystander: boolean): Happening {
  const { node, route, field, oddity, sentAt, status, said } = asked;
  const what = `${route} (${field === "" ? oddity : `${field}: ${oddity}`})`;
  return {
    t: sentAt,
    text: `${node} gets ${what}; ${status === null ? "no answer:" : `its answer: ${status}`} ${said}`.trim(),
    trigger: { name: `a request to ${route}`, of: "node", subject: route, ...(mayBeBystander && { isCommon: true }) },
  };
}

/** Finds the requests that led up to a failure, and what the run waited for between them. */

import { type PackedText, packed, packedLength } from "../../core/packed-text.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";

export interface Request {
  readonly type: "request";
  readonly node: string;
  readonly method: string;
  readonly path: string;
  readonly body?: PackedText | undefined;
  /** For a transaction: a description, and the node's answer in the original run. */
  readonly about?: string;
}

/** One step in reproducing a run by hand with HTTP requests. */
export type Move =
  | Request
  /** Waits until the node's chain has a block with the text `mark`. */
  | { readonly type: "included"; readonly node: string; readonly mark: string }
  | { readonly type: "blocks"; readonly node: string; readonly count: number };

type Sent = EventOf<"operation.sent">;
type Asked = EventOf<"request.answered">;

const MAX_REQUESTS = 24;
const LONGEST_PATH = 4_000;
const LONGEST_BODY = 2 ** 19;
/** The last step waits for this many blocks, because a transaction may cause harm only when a node builds a block. */
const LAST_BLOCKS = 3;

/**
 * Returns the steps that reproduce a run up to the time `until`; none if there are too many or one wasn't recorded.
 * @param culprit the request that the node mishandled. It is the only step if the others can't be listed
 */
export function movesOf(events: readonly RunEvent[], until: number, culprit: Asked | undefined): readonly Move[] {
  const asked = events
    .filter((one) => one.type === "request.answered")
    .filter(({ seq, sentAt }) => (culprit ? seq <= culprit.seq : sentAt <= until));
  const sent = transactionsOf(events, culprit?.sentAt ?? until);
  if (!sent) return [];
  const all = [...sent, ...asked].sort((a, b) => timeOf(a) - timeOf(b));
  const forms = [all, ...(culprit && sent.length === 0 ? [[culprit]] : [])]
    .filter(({ length }) => length <= MAX_REQUESTS)
    .map((few) => (sent.length > 0 ? withWaits(few, events) : few.map((one) => requestOf(one, events))));
  return forms.find((moves) => moves.every(isQuotable)) ?? [];
}

const timeOf = (one: Sent | Asked) => ("sentAt" in one ? one.sentAt : one.t);

function isQuotable(move: Move): boolean {
  if (move.type !== "request") return true;
  const { path, body = [] } = move;
  return path !== "" && path.length <= LONGEST_PATH && packedLength(body) <= LONGEST_BODY;
}

/**
 * Returns the probe transactions whose change the workloads spend, followed by the workloads' own transactions. Returns
 * null if a workload's transaction wasn't recorded.
 */
function transactionsOf(events: readonly RunEvent[], until: number): Sent[] | null {
  const made = events.filter((one) => one.type === "operation.made").filter(({ t }) => t <= until);
  const sent = events.filter((one) => one.type === "operation.sent");
  const ids = new Set(made.map(({ tx }) => tx));
  const own = sent.filter(({ tx }) => ids.has(tx));
  if (new Set(own.map(({ tx }) => tx)).size < ids.size) return null;
  const probes = events.flatMap((one) => (one.type === "operation.probed" && one.outcome === "taken" ? [one.tx] : []));
  return [...sent.filter(({ tx, wallet }) => probes.includes(tx) && own.some((one) => one.wallet === wallet)), ...own];
}

function requestOf(one: Sent | Asked, events: readonly RunEvent[]): Request {
  const { node, path = "" } = one;
  if (one.type === "request.answered") {
    const { method = "GET", body } = one;
    return { type: "request", node, method, path, body: body === undefined ? undefined : packed(body) };
  }
  const made = events.filter((event) => event.type === "operation.made").find(({ tx }) => tx === one.tx);
  const offered = events
    .filter((event) => event.type === "operation.offered")
    .find(({ tx, node: at, seq }) => tx === one.tx && at === node && seq > one.seq);
  const answer = offered ? `; the answer in the run: ${[offered.answer, offered.status].join(" ").trim()}` : "";
  const about = made ? `${made.role} transaction: ${made.what}${answer}` : "the wallet's probe before the drive";
  return { type: "request", node, method: "POST", path, body: one.body, about };
}

/** Inserts waits between the requests, for the inclusions and blocks that the original run saw between them. */
function withWaits(requests: readonly (Sent | Asked)[], events: readonly RunEvent[]): Move[] {
  const blocks = events.filter((one) => one.type === "block.seen");
  const heightAt = (at: number) => blocks.reduce((most, { t, height }) => (t <= at ? Math.max(most, height) : most), 0);
  const includedAt = ({ tx }: Sent) => blocks.find(({ txs }) => txs.includes(tx))?.t ?? Infinity;
  const isValid = ({ tx }: Sent) =>
    events.some((one) => one.type === "operation.made" && one.tx === tx && one.role === "valid");
  const moves: Move[] = [];
  let open: Sent[] = [];
  const awaited = (node: string, those: readonly Sent[]) => {
    for (const mark of new Set(those.map((one) => one.mark))) moves.push({ type: "included", node, mark });
    open = open.filter((one) => !those.includes(one));
  };
  let since = events.find(({ type }) => type === "window.opened")?.t ?? 0;
  for (const request of requests) {
    const [{ node }, at] = [request, timeOf(request)];
    const included = open.filter((one) => includedAt(one) <= at);
    awaited(node, included);
    // Wait only for two or more blocks, because a single block may have arrived by coincidence.
    const count = heightAt(at) - heightAt(Math.max(since, ...included.map(includedAt)));
    if (count > 1) moves.push({ type: "blocks", node, count });
    moves.push(requestOf(request, events));
    if (request.type === "operation.sent") open.push(request);
    since = Math.max(since, at);
  }
  const { node } = requests.at(-1) ?? {};
  if (node === undefined) return [];
  const due = open.filter((one) => isValid(one) || includedAt(one) < Infinity);
  awaited(node, due);
  return [...moves, { type: "blocks", node, count: LAST_BLOCKS }];
}

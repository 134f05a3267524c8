import { sumBy } from "../../core/statistics/sum.ts";
import { overlap } from "../../model/evidence/span.ts";
import type { Topic } from "../../model/verdict.ts";
import {
  blame,
  blameFault,
  blameForLoss,
  blameProver,
  faultBehind,
  faultBehindLag,
  instant,
  stallOf,
  troubleOf,
  whyUnanswered,
} from "./blame.ts";
import { blobDelays, type Delay, txDelays, whyUndispersed } from "./delays.ts";
import {
  type Blame,
  type BlobHistory,
  type Cause,
  type History,
  latencyOf,
  type NodeHistory,
  type Scheduled,
  type TxHistory,
} from "./history.ts";
import { shortId } from "./words.ts";

/** A transaction, blob, slot, block or node that went wrong, with the single cause that it is attributed to. */
export interface Victim extends Blame {
  /** Its name, which `why` can look up. */
  readonly subject: string;
  /** The size of the harm, to choose the worst example. */
  readonly size: number;
}

/** The causes that aren't blamed on any node or fault: the unknown cause, and those that every healthy network has. */
export const BLAMELESS: ReadonlySet<Cause> = new Set(["chance", "slots", "fork", "unknown"]);

/**
 * For each kind of problem, finds the affected items and their causes.
 * @param above latencies, lags and gaps count if they are above this; null if the check has no such limit
 */
export const VICTIMS: Readonly<Record<Topic, (history: History, above: number | null) => readonly Victim[]>> = {
  "slow-transactions": (history, above) => slow(valid(history), txDelays, history, above),
  "slow-blobs": (history, above) => slow(history.blobs, blobDelays, history, above),
  "lost-transactions": (history) =>
    valid(history)
      .filter(isLost)
      .map((tx) => victim(tx, mainCause(txDelays(tx, history)) ?? blame("unknown", tx.intended))),
  refusals: (history) =>
    valid(history)
      .filter(({ sentAt, acceptances, block }) => sentAt !== null && acceptances.length === 0 && block === null)
      .map((tx) => victim(tx, whyRefused(tx, history))),
  "lost-blobs": (history) => history.blobs.filter(isLostBlob).map((blob) => victim(blob, whyLost(blob, history))),
  gaps: ({ gaps }, above) =>
    gaps
      .filter(({ blames }) => blames.length > (above ?? 0))
      .flatMap(({ blames, fromSlot }) =>
        blames.map((one) => ({ ...one, subject: `slot ${fromSlot}`, size: blames.length })),
      ),
  lag: (history, above) =>
    history.nodes.flatMap((node) => lagging(node, history)).filter(({ size }) => size > (above ?? 0)),
  stalls: (history) => history.nodes.flatMap((node) => (stallOf(node, history) ? lagging(node, history) : [])),
  "lost-blocks": lostBlocks,
  "unheard-nodes": (history) => lostBlocks(history).filter(({ cause }) => cause === "unheard"),
  exits: (history) => offenders(history, "exited"),
  contradictions: (history) => [...offenders(history, "contradicted"), ...equivocations(history)],
  "unhealed-faults": unhealed,
};

export function valid({ transactions }: History): readonly TxHistory[] {
  return transactions.filter(({ invalid }) => invalid === null);
}

export function isLost({ acceptances, block }: TxHistory): boolean {
  return acceptances.length > 0 && block === null;
}

export function isLostBlob({ sentAt, block, read }: BlobHistory): boolean {
  return sentAt !== null && (block === null || read?.ok === false);
}

function victim({ name }: Scheduled, cause: Blame, size = 0): Victim {
  return { cause: cause.cause, node: cause.node, fault: cause.fault, at: cause.at, subject: name, size };
}

/** Without a limit, a transaction or blob is slow if it took more than this many slots. */
const SLOW_SLOTS = 3;

export function slowAbove(above: number | null, { slotMs }: History): number {
  return above ?? SLOW_SLOTS * slotMs;
}

function slow<One extends Scheduled>(
  all: readonly One[],
  delaysOf: (one: One, history: History) => readonly Delay[],
  history: History,
  above: number | null,
): readonly Victim[] {
  const limit = slowAbove(above, history);
  return all.flatMap((one) => {
    const latency = latencyOf(one, history) ?? 0;
    if (latency <= limit) return [];
    return [victim(one, mainCause(delaysOf(one, history), latency - limit) ?? blame("slots", one.intended), latency)];
  });
}

/**
 * Returns the cause that took the most time. Prefers a cause other than chance if that alone broke the limit.
 * @param excessMs the time by which the limit was missed
 */
function mainCause(delays: readonly Delay[], excessMs = 0): Blame | undefined {
  const parts = delays.flatMap((one) => one.parts);
  const causes = [...Map.groupBy(parts, keyOf).values()]
    .flatMap((same) => same.slice(0, 1).map((first) => ({ ...first, ms: sumBy(same, ({ ms }) => ms) })))
    .sort((a, b) => b.ms - a.ms);
  return causes.find(({ cause, ms }) => !BLAMELESS.has(cause) && ms >= excessMs) ?? causes[0];
}

/** Returns the key for grouping blames: the fault if there is one, else the node, else the cause. */
export function keyOf({ cause, node, fault }: Blame): string {
  return fault ?? node ?? cause;
}

function whyRefused({ refusals, askedOf, sentAt, intended }: TxHistory, history: History): Blame {
  const [{ node, t } = { node: askedOf[0] ?? "", t: sentAt ?? intended }] = refusals;
  return (
    whyUnanswered(instant(t), [node], history) ??
    blameProver({ from: sentAt ?? intended, to: t }, node, history) ??
    blame("refused", t, node)
  );
}

function whyLost(blob: BlobHistory, history: History): Blame {
  const { sentAt, intended, dispersedAt, read } = blob;
  if (dispersedAt === null) return whyUndispersed(blob, (sentAt ?? intended) + history.slotMs, history);
  if (!read || read.ok) return mainCause(blobDelays(blob, history)) ?? blame("unknown", dispersedAt);
  // Only a wipe loses shares, because they are on disk. Other faults can keep a node from receiving or serving its
  // share.
  const kept = { from: dispersedAt, to: read.t };
  const wipes = history.faults.filter(
    ({ harm, targets }) => harm.effect === "wiped" && targets.some((node) => read.lacking.includes(node)),
  );
  const wipe = faultBehind(kept, read.lacking, { faults: wipes });
  if (wipe) return blameFault(wipe, kept);
  const [holder] = read.lacking;
  return (
    whyUnanswered(instant(read.t), read.lacking, history) ??
    troubleOf(instant(dispersedAt), read.lacking, history) ??
    (holder === undefined ? blame("unknown", read.t) : blame("no-share", read.t, holder))
  );
}

function lagging(node: NodeHistory, history: History): readonly Victim[] {
  const { name, lag } = node;
  if (!lag) return [];
  const fault = faultBehindLag(node, history);
  const onset = instant(Math.min(lag.from, fault?.inForce?.to ?? lag.from));
  const cause = fault ? blameFault(fault, onset) : blame("behind", lag.from, name);
  return [{ ...cause, subject: name, size: lag.to - lag.from }];
}

/** Leaves out blocks that lost to another block of the same slot, because such ties are normal. */
function lostBlocks(history: History): readonly Victim[] {
  const winners = new Map(history.blocks.filter((one) => one.isCanonical).map(({ height, slot }) => [height, slot]));
  return history.blocks
    .filter(({ isCanonical, height, slot }) => !isCanonical && (winners.get(height) ?? slot) !== slot)
    .map((block) => ({ ...blameForLoss(block, history), subject: shortId(block.id), size: 0 }));
}

/**
 * Returns the faults from which the network never recovered. Skips a fault if an unrelated stalled node prevented the
 * recovery.
 */
function unhealed(history: History): readonly Victim[] {
  const stalls = history.nodes.flatMap((node) => stallOf(node, history) ?? []);
  return history.faults.flatMap((fault) => {
    const { name, inForce, state, harm } = fault;
    if (!inForce || (state !== "unhealed" && state !== "effective")) return [];
    if (stalls.some((stall) => overlap(stall, { from: harm.until, to: inForce.to }))) return [];
    return [{ ...blameFault(fault, inForce), subject: name, size: 0 }];
  });
}

function equivocations({ blocks }: History): readonly Victim[] {
  return [...Map.groupBy(blocks, ({ slot, leader }) => `${slot} ${leader}`).values()].flatMap(([, second]) =>
    second?.leader ? [{ ...blame("contradicted", second.seenAt, second.leader), subject: second.leader, size: 0 }] : [],
  );
}

function offenders({ nodes, services = [] }: History, wanted: Cause): readonly Victim[] {
  return [...nodes, ...services].flatMap(({ name, offences }) =>
    offences
      .filter(({ cause }) => cause === wanted)
      .map(({ t }) => ({ ...blame(wanted, t, name), subject: name, size: 0 })),
  );
}

import { overlap, type Span } from "../evidence/folds/away.ts";
import { atTime, counted, duration } from "../evidence/text.ts";
import {
  type BlobHistory,
  type BlockHistory,
  blockOf,
  faultsDuring,
  type History,
  type Scheduled,
  type TxHistory,
} from "./history.ts";
import { blockName, during, few } from "./words.ts";

/** Something that held up a transaction or a blob, and for how long. */
interface Delay {
  readonly ms: number;
  readonly text: string;
}

/** Delays shorter than this many slots are normal, and are not reported. */
const NOTABLE_SLOTS = 0.5;

/** Describes what delayed a transaction, longest delay first. */
export function txDelays(tx: TxHistory, history: History): readonly string[] {
  const { sentAt, acceptances, refusals, askedOf } = tx;
  if (sentAt === null) return [];
  const [first] = acceptances;
  const asking = { from: sentAt, to: first?.t ?? refusals.at(-1)?.t ?? sentAt };
  const [refusal] = refusals;
  const answer = refusal
    ? `${refusal.node} refused it (${refusal.reason})`
    : `${few(askedOf.slice(0, 1))} took ${duration(asking.to - asking.from)} to answer`;
  const delays = [
    { ms: asking.to - asking.from, text: answer + during(faultsDuring(asking, history.faults, askedOf)) },
  ];
  if (!first) return longestFirst(tx, delays, history);
  // If a later node accepts the transaction as new, the earlier nodes never forwarded it.
  const until = blockOf(tx, history)?.seenAt ?? history.end;
  const last = acceptances.findLast(({ duplicate, t }) => !duplicate && t < until) ?? first;
  if (last !== first) {
    const faults = during(faultsDuring({ from: first.t, to: last.t }, history.faults));
    const text = `${first.node} accepted it but didn't forward it${faults}, so it was new to ${last.node} ${atTime(last.t)}`;
    delays.push({ ms: last.t - first.t, text });
  }
  return longestFirst(tx, [...delays, ...chainDelays(tx, last.t, tx.abandonedIn, history)], history);
}

/** Describes what delayed a blob, longest delay first. */
export function blobDelays(blob: BlobHistory, history: History): readonly string[] {
  const { sentAt: from, dispersedAt: to, askedOf } = blob;
  if (from === null || to === null) return [];
  const text = `${few(askedOf)} took ${duration(to - from)} to disperse it${during(faultsDuring({ from, to }, history.faults))}`;
  return longestFirst(blob, [{ ms: to - from, text }, ...chainDelays(blob, to, blob.abandonedIn, history)], history);
}

function longestFirst(
  { intended, sentAt }: Scheduled,
  delays: readonly Delay[],
  { slotMs }: History,
): readonly string[] {
  const late = (sentAt ?? intended) - intended;
  return [{ ms: late, text: `its workload sent it ${duration(late)} late` }, ...delays]
    .filter(({ ms }) => ms >= NOTABLE_SLOTS * slotMs)
    .sort((a, b) => b.ms - a.ms)
    .map(({ text }) => text);
}

/** Explains the wait between the time when a node accepted a transaction or blob, and its inclusion in a block. */
function chainDelays(
  one: Scheduled,
  since: number,
  abandonedIn: readonly number[],
  history: History,
): readonly Delay[] {
  const { blocks, gaps, faults, slotMs, chainStart, end } = history;
  const own = blockOf(one, history);
  const startOf = (slot: number) => chainStart + slot * slotMs;
  // Start at the next slot: the current slot's leader couldn't have included it.
  const wait: Span = { from: startOf(Math.ceil((since - chainStart) / slotMs)), to: own ? startOf(own.slot) : end };
  const delays = gaps
    .filter((gap) => overlap(gap, wait))
    .map(({ from, to, text }) => ({ ms: Math.min(to, wait.to) - Math.max(from, wait.from), text }));
  const without = blocks.filter(
    ({ slot, isCanonical }) => isCanonical && startOf(slot) >= wait.from && startOf(slot) < wait.to,
  );
  const [next] = without;
  if (next) {
    const more = without.length > 1 ? ` and ${counted(without.length - 1, "later block")}` : "";
    const rival = abandonedIn.flatMap((place) => blocks[place] ?? []).find(({ slot }) => startOf(slot) < wait.to);
    const abandoned = rival ? `; ${blockName(rival)} included it, but that block was orphaned` : "";
    const inForce = during(faultsDuring({ from: since, to: wait.to }, faults));
    delays.push({
      ms: without.length * slotMs,
      text: `it was missing from ${blockName(next)}${more}${inForce}${refusing(next, history)}${abandoned}`,
    });
  }
  if (own) {
    const ms = own.seenAt - wait.to;
    const inForce = during(faultsDuring({ from: wait.to, to: own.seenAt }, faults));
    delays.push({ ms, text: `its block was first seen ${duration(ms)} after the start of its slot${inForce}` });
  }
  return delays;
}

/** A leader's refusal is considered related to its block if they are at most this many slots apart. */
const NEAR_SLOTS = 2;

/** Quotes a refusal by the block's leader from around that time, or returns an empty string. */
function refusing({ leader, seenAt }: BlockHistory, { transactions, slotMs }: History): string {
  const refusals = transactions.flatMap((tx) => (tx.invalid === null ? tx.refusals : []));
  const near = refusals.find(({ node, t }) => node === leader && Math.abs(t - seenAt) <= NEAR_SLOTS * slotMs);
  return near ? `, when ${leader} refused transactions (${near.reason})` : "";
}

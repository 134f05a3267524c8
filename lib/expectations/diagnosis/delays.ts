import { getOrMake } from "../../core/get-or-make.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { atTime, counted, duration } from "../../model/evidence/text.ts";
import { blame, blameForLoss, blameProver, faultsOf, instant, troubleOf, whyUnanswered } from "./blame.ts";
import {
  type Blame,
  type BlobHistory,
  type BlockHistory,
  blockOf,
  type Gap,
  type History,
  type Scheduled,
  type TxHistory,
} from "./history.ts";
import { blockName, during, few } from "./words.ts";

/** Something that held up a transaction or a blob. */
export interface Delay {
  /** The part of the delay that each cause accounts for. */
  readonly parts: readonly (Blame & { readonly ms: number })[];
  /** This is a function, because counting the causes of many transactions doesn't need the texts. */
  text(): string;
}

/** Delays shorter than this many slots are normal, and are not reported. */
const NOTABLE_SLOTS = 0.5;

/** Creates a delay with one cause. @param text gets the words that name the fault, if one is to blame */
function delay(ms: number, cause: Blame, history: History, text: (fault: string) => string): Delay {
  return { parts: [{ ...cause, ms }], text: () => text(during(faultsOf(cause, history))) };
}

/** Finds what delayed a transaction, longest delay first. */
export function txDelays(tx: TxHistory, history: History): readonly Delay[] {
  const { sentAt, acceptances, refusals, askedOf } = tx;
  if (sentAt === null) return [];
  const [first] = acceptances;
  const asking = { from: sentAt, to: first?.t ?? refusals.at(-1)?.t ?? sentAt };
  const askingMs = asking.to - asking.from;
  const [refusal] = refusals;
  const asked = refusal?.node ?? askedOf[0] ?? "";
  const unanswered =
    whyUnanswered(asking, [asked], history) ??
    blameProver(asking, asked, history) ??
    blame(refusal ? "refused" : "slow", sentAt, asked);
  const busy = unanswered.cause === "prover" ? ", because its prover was busy" : "";
  const delays = [
    delay(askingMs, unanswered, history, (fault) =>
      refusal
        ? `${asked} refused it (${refusal.reason})${fault}`
        : `${asked} took ${duration(askingMs)} to answer${fault}${busy}`,
    ),
  ];
  if (!first) return longestFirst(tx, delays, history);
  const until = blockOf(tx, history)?.seenAt ?? history.end;
  const fresh = acceptances.filter((one) => one === first || (!one.duplicate && one.t < until));
  for (const [i, taken] of fresh.entries()) {
    const next = fresh[i + 1];
    if (!next) break;
    delays.push(untilAcceptedAgain(tx, taken, next, history));
  }
  return longestFirst(tx, [...delays, ...chainDelays(tx, fresh.at(-1) ?? first, history)], history);
}

/** A node that took a transaction or blob, and when. */
interface Taken {
  readonly node: string;
  readonly t: number;
}

/** The time in which a node forwards what it has accepted. */
function forwarding(t: number, { slotMs }: History) {
  return { from: t, to: t + slotMs / 10 };
}

/** Explains why a node accepted a transaction as new, although it or another node had accepted it before. */
function untilAcceptedAgain(tx: TxHistory, { node, t }: Taken, next: Taken, history: History): Delay {
  const ofSender = troubleOf(forwarding(t, history), [node], history);
  const ofReceiver = troubleOf({ from: t, to: next.t }, [next.node], history);
  const cause = ofSender ?? ofReceiver ?? blame("dropped", t, node);
  const isBetween = (time: number) => t <= time && time <= next.t;
  const text = (fault: string) => {
    const when = atTime(next.t);
    if (next.node === node) return `${node} accepted it but lost it${fault}, and accepted it again ${when}`;
    const hadSpread =
      tx.acceptances.some((one) => one.duplicate && one.node !== node && isBetween(one.t)) ||
      tx.abandonedIn.some((place) => {
        const block = history.blocks[place];
        return block?.leader && block.leader !== node && isBetween(block.seenAt);
      });
    return hadSpread || (!ofSender && ofReceiver)
      ? `${node} accepted it, but ${next.node} didn't get or keep it${fault}, and took it as new ${when}`
      : `${node} accepted it but didn't forward it${fault}, so it was new to ${next.node} ${when}`;
  };
  return delay(next.t - t, cause, history, text);
}

/** Finds what delayed a blob, longest delay first. */
export function blobDelays(blob: BlobHistory, history: History): readonly Delay[] {
  const { sentAt: from, dispersedAt: to, askedOf } = blob;
  if (from === null || to === null) return [];
  const node = askedOf.at(-1) ?? "";
  const text = (fault: string) => `${few(askedOf)} took ${duration(to - from)} to disperse it${fault}`;
  const dispersal = delay(to - from, whyUndispersed(blob, to, history), history, text);
  return longestFirst(blob, [dispersal, ...chainDelays(blob, { node, t: to }, history)], history);
}

/** Finds what held up the dispersal of a blob. Every node that holds a share is on its path. */
export function whyUndispersed({ sentAt, intended, askedOf }: BlobHistory, until: number, history: History): Blame {
  const span = { from: sentAt ?? intended, to: until };
  const everyone = history.nodes.map(({ name }) => name);
  // A delay of half the wait is enough to explain the wait, because dispersing a blob takes a round trip.
  const lateMs = (span.to - span.from) / 2;
  return (
    whyUnanswered(span, askedOf, history, lateMs) ??
    troubleOf(span, everyone, history, lateMs) ??
    blame("slow", span.from, askedOf[0])
  );
}

function msOf({ parts }: Delay): number {
  return sumBy(parts, ({ ms }) => ms);
}

function longestFirst({ intended, sentAt }: Scheduled, delays: readonly Delay[], history: History): readonly Delay[] {
  const late = (sentAt ?? intended) - intended;
  return [
    delay(late, blame("generator", intended), history, () => `its workload sent it ${duration(late)} late`),
    ...delays,
  ]
    .filter((one) => msOf(one) >= NOTABLE_SLOTS * history.slotMs)
    .sort((a, b) => msOf(b) - msOf(a));
}

/** Explains the wait between the time when a node accepted a transaction or blob, and its inclusion in a block. */
function chainDelays(one: TxHistory | BlobHistory, taken: Taken, history: History): readonly Delay[] {
  const { slotMs, chainStart, end } = history;
  const { blockIn, gapIn } = indexOf(history);
  const own = blockOf(one, history);
  // Start at the next slot: the current slot's leader couldn't have included it.
  const fromSlot = Math.ceil((taken.t - chainStart) / slotMs);
  // A block can claim any slot, so limit the wait to the end of the run.
  const untilSlot = Math.min(own?.slot ?? Infinity, Math.ceil((end - chainStart) / slotMs));
  const without: BlockHistory[] = [];
  const empty = new Map<Gap, (Blame & { ms: number })[]>();
  for (let slot = fromSlot; slot < untilSlot; slot++) {
    const block = blockIn.get(slot);
    const gap = gapIn.get(slot);
    const cause = gap?.blames[slot - gap.fromSlot];
    if (block) without.push(block);
    else if (gap && cause) getOrMake(empty, gap, () => []).push({ ...cause, ms: slotMs });
  }
  const delays: Delay[] = [...empty].map(([{ text }, parts]) => ({ parts, text: () => text }));
  const [next] = without;
  if (next) {
    const rival = one.abandonedIn.flatMap((place) => history.blocks[place] ?? []).find(({ slot }) => slot < untilSlot);
    const cause = whyLeftOut(taken, next, without, rival, history);
    const text = (fault: string) => {
      const more = without.length > 1 ? ` and ${counted(without.length - 1, "later block")}` : "";
      const refusal = refusalBy(next, history);
      const refusing = refusal ? `, when ${next.leader} refused transactions (${refusal.reason})` : "";
      const abandoned = rival ? `; ${blockName(rival)} included it, but that block was orphaned` : "";
      return `it was missing from ${blockName(next)}${more}${fault}${refusing}${abandoned}`;
    };
    delays.push(delay(without.length * slotMs, cause, history, text));
  }
  if (own) {
    const span = { from: chainStart + own.slot * slotMs, to: own.seenAt };
    const ms = span.to - span.from;
    const cause = troubleOf(span, [own.leader ?? own.seenBy], history, ms / 2) ?? blame("unknown", span.from);
    const text = (fault: string) => `its block was first seen ${duration(ms)} after the start of its slot${fault}`;
    delays.push(delay(ms, cause, history, text));
  }
  return delays;
}

/**
 * Finds why blocks were made without a transaction or blob that a node had taken.
 * @param next the first of these blocks
 * @param rival an orphaned block that included it
 */
function whyLeftOut(
  { node, t }: Taken,
  next: BlockHistory,
  without: readonly BlockHistory[],
  rival: BlockHistory | undefined,
  history: History,
): Blame {
  const madeAt = history.chainStart + next.slot * history.slotMs;
  if (next.transactions >= history.blockCapacity) return blame("full-blocks", madeAt);
  const leader = next.leader === null ? [] : [next.leader];
  // To be blamed, a fault must delay messages by one more slot for each further missed block. A short delay thus isn't
  // blamed for several blocks.
  const lateMs = madeAt - t + (without.length - 1) * history.slotMs;
  const trouble =
    troubleOf(forwarding(t, history), [node], history, lateMs) ??
    troubleOf(instant(t), leader, history, lateMs) ??
    troubleOf({ from: t, to: madeAt }, leader, history);
  if (trouble) return trouble;
  if (refusalBy(next, history)) return blame("refused", madeAt, next.leader);
  if (without.some((block) => block.leader !== next.leader)) {
    return rival ? blameForLoss(rival, history) : blame("dropped", t, node);
  }
  // The transaction or blob may have arrived too late for that block.
  if (lateMs < forwarding(0, history).to) return blame("slots", t);
  return next.transactions === 0 && next.leader !== null ? blame("dropped", madeAt, next.leader) : blame("unknown", t);
}

/** A leader's refusal is considered related to its block if they are at most this many slots apart. */
const NEAR_SLOTS = 2;

/** Returns a refusal by the block's leader from around that time. */
function refusalBy(block: BlockHistory, history: History): TxHistory["refusals"][number] | null {
  const { refusals, refusalNear } = indexOf(history);
  if (!refusalNear.has(block)) {
    const isNear = ({ t }: Taken) => Math.abs(t - block.seenAt) <= NEAR_SLOTS * history.slotMs;
    refusalNear.set(block, refusals.get(block.leader)?.find(isNear) ?? null);
  }
  return refusalNear.get(block) ?? null;
}

const indexes = new WeakMap<History, ReturnType<typeof newIndex>>();

/**
 * Returns a cached index of the blocks and refusals. Searching them for each of a million slow transactions is too
 * slow.
 */
function indexOf(history: History) {
  const index = indexes.get(history) ?? newIndex(history);
  indexes.set(history, index);
  return index;
}

function newIndex({ blocks, gaps, transactions }: History) {
  const refusals = transactions.flatMap((tx) => (tx.invalid === null ? tx.refusals : []));
  return {
    blockIn: new Map(blocks.filter(({ isCanonical }) => isCanonical).map((block) => [block.slot, block])),
    gapIn: new Map(gaps.flatMap((gap) => gap.blames.map((_, i) => [gap.fromSlot + i, gap] as const))),
    refusals: Map.groupBy(refusals, ({ node }): string | null => node),
    refusalNear: new Map<BlockHistory, (typeof refusals)[number] | null>(),
  };
}

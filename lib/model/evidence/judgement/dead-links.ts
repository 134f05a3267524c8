import { binomialAtLeast } from "../../../core/statistics/binomial.ts";
import type { Evidence } from "../../expectation.ts";
import { blendDelaySlots } from "../../node/chain-definition.ts";
import type { Arrival } from "../folds/arrivals.ts";
import type { ChainEvidence, SeenEvent } from "../folds/chain.ts";
import { foldLeaders } from "../folds/leaders.ts";
import { foldStakeAlive } from "../folds/reach.ts";
import { aggregate } from "../folds/samples.ts";
import { slotStart, type Window } from "../folds/window.ts";
import { unexplainedMs, wasClockSet } from "./excuses.ts";
import { LEAST_TIE_MS, type Limits, TIE_MEDIANS } from "./lost-blocks.ts";

/** A link can fail late in a run, so the test also looks at only the last half and the last quarter of its samples. */
const LAST_SHARES = [1, 1 / 2, 1 / 4];
/** A link is suspect if a healthy link would miss that many blocks with no more than this probability. */
const SUSPECT_CHANCE = 0.01;

/**
 * One sample of whether a link delivers blocks: a block that the sender made, and the first block that the receiver
 * made after the sender's block should have arrived.
 */
export interface Turn {
  readonly sent: SeenEvent;
  readonly next: SeenEvent;
}

/** One direction of a link whose receiver too often made blocks as if it hadn't received the sender's. */
export interface DeadLink {
  readonly from: string;
  readonly to: string;
  readonly turns: number;
  readonly missed: readonly Turn[];
  /** True if the link missed too many blocks even while the runner's machine was neither stalled nor overloaded. */
  readonly isCertain: boolean;
}

/**
 * Finds the directions of links that deliver no blocks. Counting each leader's orphaned blocks wouldn't reveal them,
 * because the receivers download the missing blocks later. `suspects` are the senders of links that missed many blocks,
 * but not enough to prove that the link is dead.
 */
export function judgeLinks(
  { events, plan }: Evidence,
  window: Window,
  { blocks, arrivals }: Pick<ChainEvidence, "blocks"> & { readonly arrivals: () => readonly Arrival[] },
  { maxLostPercent, falseAlarm, afterFaultMs }: Limits,
): { readonly dead: readonly DeadLink[]; readonly suspects: readonly string[] } {
  const made = foldLeaders(events);
  const inWindow = [...blocks.values()].filter(({ slot }) => slot >= window.fromSlot && slot <= window.toSlot);
  // A block that several nodes made says nothing about a single link. Its key joins their names, so a lookup by one
  // node's name never finds it.
  const byLeader = Map.groupBy(
    inWindow.sort((a, b) => a.slot - b.slot),
    ({ block }) => made.get(block)?.leaders.join(),
  );
  const links = plan.topology.nodes.flatMap(({ name, neighbours }) => neighbours.map((to) => ({ from: name, to })));
  const blendMs = blendDelaySlots(plan) * window.slotMs;
  const { isUndisturbed, wasLinked } = foldStakeAlive({ events, plan }, window);
  const isMachine = ({ sent, next }: Turn) => {
    const [from, to] = [sent.t, slotStart(window, next.slot + 1)];
    return wasClockSet(events) || unexplainedMs(events, { from, to }) < to - from;
  };
  const tooMany = (turns: readonly Turn[], chance: number) =>
    binomialAtLeast(turns.length, maxLostPercent / 100, turns.filter(isMissed).length) <=
    chance / links.length / LAST_SHARES.length;

  let tieMs: number | undefined;
  const suspects = new Set<string>();
  const dead = links.flatMap(({ from, to }): DeadLink[] => {
    const turnsAfter = (ms: number) => turnsOf(byLeader.get(from) ?? [], byLeader.get(to) ?? [], ms + blendMs, window);
    // Return early for most links, because the code below is slow in a large network.
    if (!turnsAfter(LEAST_TIE_MS).some(isMissed)) return [];
    tieMs ??= Math.max(LEAST_TIE_MS, TIE_MEDIANS * workingWayMs(arrivals()));
    const calm = turnsAfter(tieMs).filter((turn) => {
      const since = isMissed(turn) ? forkOf(turn, blocks, plan.consensus.k) : turn.sent;
      const span = since && { from: slotStart(window, since.slot), to: slotStart(window, turn.next.slot) };
      return span !== undefined && [from, to].every((node) => wasLinked(node, span, afterFaultMs));
    });
    const parts = LAST_SHARES.map((share) => calm.slice(-Math.ceil(share * calm.length)));
    const isUp = [from, to].every((node) => isUndisturbed(node, window.closedAt, window.closedAt));
    if (isUp && parts.some((part) => tooMany(part, SUSPECT_CHANCE))) suspects.add(from);
    const proof = parts.find((part) => tooMany(part, falseAlarm));
    if (!proof) return [];
    const isCertain = tooMany(
      proof.filter((turn) => !isMachine(turn)),
      falseAlarm,
    );
    return [{ from, to, turns: proof.length, missed: proof.filter(isMissed), isCertain }];
  });
  return { dead: dead.sort((a, b) => b.missed.length - a.missed.length), suspects: [...suspects] };
}

/** A leader builds on the longest chain that it knows, so its block is higher than every block that it has received. */
function isMissed({ sent, next }: Turn): boolean {
  return next.height <= sent.height;
}

/**
 * Pairs blocks of a link's sender with the receiver's next blocks. Each block is used at most once, so that one lost
 * message never counts twice.
 */
function turnsOf(
  ofSender: readonly SeenEvent[],
  ofReceiver: readonly SeenEvent[],
  wayMs: number,
  window: Window,
): Turn[] {
  let due = 0;
  return ofReceiver.flatMap((next) => {
    let sent: SeenEvent | undefined;
    // A leader whose clock is ahead makes its block before the slot begins.
    const madeAt = Math.min(next.t, slotStart(window, next.slot));
    while ((ofSender[due]?.t ?? Infinity) + wayMs < madeAt) sent = ofSender[due++];
    return sent ? { sent, next } : [];
  });
}

/** Returns the last block that both branches share. Undefined if the receiver may not roll back that far. */
function forkOf({ sent, next }: Turn, blocks: ChainEvidence["blocks"], k: number): SeenEvent | undefined {
  const parentOf = ({ parent, height }: SeenEvent) => {
    const block = blocks.get(parent);
    return block && block.height < height ? block : undefined;
  };
  let [theirs, own]: (SeenEvent | undefined)[] = [sent, next];
  while (theirs && own && next.height - own.height <= k) {
    if (theirs === own) return own;
    if (theirs.height > own.height) theirs = parentOf(theirs);
    else own = parentOf(own);
  }
  return undefined;
}

/**
 * Estimates how long a block takes to cross a working link, in ms: the lower quartile of the links' median times. A
 * median over all links would be too long if many links are dead, and would hide them.
 */
function workingWayMs(arrivals: readonly Arrival[]): number {
  const directions = [...Map.groupBy(arrivals, ({ from, node }) => `${from.join()}>${node}`).values()];
  const medians = directions.flatMap(
    (ways) =>
      aggregate(
        "p50",
        ways.map(({ t, madeAt }) => t - madeAt),
      ) ?? [],
  );
  return aggregate("p25", medians) ?? 0;
}

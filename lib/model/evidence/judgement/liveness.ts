import { sumBy } from "../../../core/statistics/sum.ts";
import type { Judgement } from "../../verdict.ts";
import { slotsOf } from "../folds/window.ts";
import { counted } from "../text.ts";
import {
  LIVENESS_PROMISE,
  type LivenessLimits,
  type LivenessPromise,
  livenessLimits,
  shortestWindow,
} from "./liveness-limits.ts";

export interface LivenessEvidence {
  /** The judged slots, including both ends. */
  readonly window: { readonly fromSlot: number; readonly toSlot: number };
  /** The canonical chain at the end, lowest block first. Blocks outside the window are ignored. */
  readonly blocks: readonly ChainBlock[];
  /** Returns the probability that a slot extends a healthy chain, given the stake that was online in it. */
  readonly occupancy: (slot: number) => number;
}

export interface ChainBlock {
  readonly height: number;
  readonly slot: number;
}

/** Consecutive slots without a block. */
interface Gap {
  readonly fromSlot: number;
  readonly slots: number;
  /** Number of blocks in these slots that nobody saw. The heights of later blocks show that they exist. */
  readonly unseen: number;
}

/**
 * Judges whether the chain grew as fast as its stake allows. There are two tests, each with the promised probability of
 * a false alarm: the window must have enough blocks, and no gap may be longer than chance explains. Too few blocks fail
 * even in a short window. Enough blocks pass only if a chain at half speed would have been caught.
 * @param isKnownBug true if known bugs excuse each failed test, so that only the doubts are left to judge
 */
export function judgeLiveness(
  evidence: LivenessEvidence,
  promise: LivenessPromise = LIVENESS_PROMISE,
  isKnownBug = false,
): Judgement {
  const { fromSlot, toSlot } = evidence.window;
  const limits = livenessLimits(slotsOf(evidence.window).map(evidence.occupancy), promise);
  const { slots } = limits;
  const blocks = evidence.blocks.filter((block) => block.slot >= fromSlot && block.slot <= toSlot);
  const gaps = gapsOf(evidence.window, evidence.blocks);
  const unseen = sumBy(gaps, (gap) => gap.unseen);
  const count = blocks.length + unseen;
  const longest = gaps.filter((gap) => gap.unseen === 0).reduce((most, gap) => Math.max(most, gap.slots), 0);

  const failed = !isKnownBug && (count < limits.minimumBlocks || longest > limits.longestGap);
  const doubt = failed ? null : whyInconclusive(limits, unseen, promise);
  const facts =
    `${counted(count, "block")} in ${counted(slots, "slot")}, at least ${limits.minimumBlocks} needed; ` +
    `longest gap ${counted(longest, "slot")}, at most ${limits.longestGap} allowed`;
  return {
    outcome: failed ? "failed" : doubt === null ? "passed" : "inconclusive",
    summary: doubt === null ? facts : `${doubt}; ${facts}`,
    ...(!failed && doubt !== null && { doubt }),
    figures: {
      slots,
      blocks: count,
      blocksUnseen: unseen,
      expectedBlocks: rounded(limits.expectedBlocks),
      longestGap: longest,
      powerAtHalfSpeed: rounded(limits.powerAtHalfSpeed),
    },
    limits: {
      minimumBlocks: limits.minimumBlocks,
      longestGap: limits.longestGap,
      falseAlarm: promise.falseAlarm,
      power: promise.power,
    },
    findings: findingsOf(gaps, limits),
  };
}

/** Returns the gaps between blocks and at both ends of the window. */
export function gapsOf({ fromSlot, toSlot }: LivenessEvidence["window"], chain: readonly ChainBlock[]): Gap[] {
  const blocks = chain.filter((block) => block.slot >= fromSlot && block.slot <= toSlot);
  const gaps: Gap[] = [];
  let previous = chain.findLast((block) => block.slot < fromSlot);
  let next = fromSlot;
  for (const block of blocks) {
    const slots = block.slot - next;
    const unseen = previous ? block.height - previous.height - 1 : 0;
    gaps.push({ fromSlot: next, slots, unseen: Math.min(unseen, slots) });
    previous = block;
    next = block.slot + 1;
  }
  gaps.push({ fromSlot: next, slots: toSlot + 1 - next, unseen: 0 });
  return gaps.filter((gap) => gap.slots > 0);
}

function whyInconclusive(limits: LivenessLimits, unseen: number, promise: LivenessPromise): string | null {
  if (!limits.conclusive) {
    const mean = limits.slots === 0 ? 0 : limits.expectedBlocks / limits.slots;
    const enough = shortestWindow(mean, promise);
    const advice = Number.isFinite(enough) ? `; a window of ${enough} slots is long enough` : "";
    return `too short to tell: this window detects a chain at half speed with a probability of ${percent(limits.powerAtHalfSpeed)}, but ${percent(promise.power)} is required${advice}`;
  }
  if (unseen === 0) return null;
  return `${counted(unseen, "block")} of the chain ${unseen === 1 ? "was" : "were"} not seen, so gaps can't be judged`;
}

function findingsOf(gaps: readonly Gap[], limits: LivenessLimits): string[] {
  const tooLong = gaps
    .filter((gap) => gap.unseen === 0 && gap.slots > limits.longestGap)
    .sort((a, b) => b.slots - a.slots)
    .map((gap) => `no block in slots ${span(gap)}: ${gap.slots} slots, at most ${limits.longestGap} allowed`);
  const unseen = gaps
    .filter((gap) => gap.unseen > 0)
    .map((gap) => `${counted(gap.unseen, "block")} made in slots ${span(gap)} went unseen by every observer`);
  return [...tooLong, ...unseen].slice(0, 20);
}

function span(gap: Gap): string {
  return `${gap.fromSlot} to ${gap.fromSlot + gap.slots - 1}`;
}

function percent(share: number): string {
  return `${Number((share * 100).toPrecision(3))} %`;
}

function rounded(value: number): number {
  return Number(value.toPrecision(6));
}

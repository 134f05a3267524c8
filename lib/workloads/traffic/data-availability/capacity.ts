import * as v from "valibot";
import { BoundedMap } from "../../../core/bounded-map.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import { MAX_UNHEALTHY_PERCENT } from "../../../model/evidence/folds/start.ts";
import { smallestPassing } from "../../../model/evidence/judgement/bisect.ts";
import { notNegative, positive, wholeFromOne } from "../../../plan/bounds.ts";

/** Options of the workload that writes inscriptions and blobs to channels. */
export const DataAvailabilityOptionsSchema = v.strictObject({
  /** Total number of channels; `headroomPercent` adds more. */
  channels: v.optional(v.pipe(wholeFromOne, v.maxValue(100_000)), 1),
  /** Additional channels, in percent of `channels`, rounded up. */
  headroomPercent: v.optional(notNegative, 20),
  /** Blobs per block. They are spread over the channels round-robin. */
  blobRate: v.optional(positive, 1),
  /** Size of a blob in bytes: 248 is eight of the code's 31-byte symbols. */
  blobSize: v.optional(wholeFromOne, 248),
  /** Maximum number of messages in flight per channel. Only matters for node kinds with predictable message ids. */
  pipeline: v.optional(v.pipe(wholeFromOne, v.maxValue(64)), 4),
});
export type DataAvailabilityOptions = v.InferOutput<typeof DataAvailabilityOptionsSchema>;

/**
 * The delays that make up the time per blob in a channel that can't send a blob until the previous one is in a block.
 */
const SERIAL_BLOB = {
  /** Real nodes take 1.6 s to disperse a blob, and start to sample it after a delay of 5 s. */
  dispersalMs: 6_600,
  /** The wait for a block, with room for empty slots and for a leader that hasn't sampled the blob yet. */
  blocks: 3.5,
} as const;
/** The probability with which a run must keep up with a rate. */
const CERTAINTY = 0.95;
/** Longest time until the run sees a new block, in slots: it polls nodes five times a slot. */
const SIGHT_SLOTS = 0.2;
/** A blob counts as missed if it is sent more than this many slots late. */
const PATIENCE_SLOTS = 1;
/** The backlog is modelled in steps. One slot's worth of blobs equals this many steps. */
const STEPS = 16;
/** Capacity is computed for up to this many messages in flight, and extrapolated linearly beyond that. */
const WIDEST_WINDOW = 512;
/** Above these counts, the total of missed blobs is approximated by a normal distribution. */
const MANY_GAPS = 500;
const MANY_MISSED = 5_000;
/** The one-sided z-score for the probability {@link CERTAINTY}. */
const CERTAIN_DEVIATIONS = 1.645;
/** Gaps between blocks that are less likely than this are ignored. */
const NEGLIGIBLE = 1e-12;
/**
 * Long gaps between blocks are grouped by length, and each group is this many times as long as the previous one.
 * Lengths in between are rounded up, which errs on the safe side.
 */
const GAP_GROWTH = 1.02;

/** The properties of the chain that limit the throughput of channels. */
export interface CarryingChain {
  /** Probability that a slot has a block. */
  readonly p: number;
  /** Number of slots in which blobs are sent. */
  readonly slots: number;
  readonly slotMs: number;
  /** True if a channel can send its next message before the last one is in a block. */
  readonly predictableIds: boolean;
}

type Channels = Pick<DataAvailabilityOptions, "channels" | "headroomPercent" | "pipeline">;

/** Returns the number of channels to open: those requested plus the headroom, rounded up. */
export function channelsOpened(options: Pick<DataAvailabilityOptions, "channels" | "headroomPercent">): number {
  return options.channels + Math.ceil((options.channels * options.headroomPercent) / 100);
}

/** Returns the highest number of blobs per block that all channels can carry, rounded down to three digits. */
export function sustainableBlobRate(options: Channels, chain: CarryingChain): number {
  const asked = channelsOpened(options) * options.pipeline;
  const window = Math.min(asked, WIDEST_WINDOW);
  if (!chain.predictableIds)
    return threeDigits((channelsOpened(options) * chain.slotMs) / chain.p / serialBlobMs(chain));
  let carried = 0;
  let tooMuch = window / chain.p;
  while (tooMuch - carried > tooMuch / 2_000) {
    const middle = (carried + tooMuch) / 2;
    if (isCarried(middle, window, chain)) carried = middle;
    else tooMuch = middle;
  }
  return threeDigits(carried * (asked / window));
}

/** Returns the time that each blob occupies a channel which can have only one pending message, in ms. */
export function serialBlobMs({ slotMs, p }: CarryingChain): number {
  return SERIAL_BLOB.dispersalMs + (SERIAL_BLOB.blocks * slotMs) / p;
}

function threeDigits(rate: number): number {
  const digits = 10 ** Math.max(0, 2 - Math.floor(Math.log10(rate || 1)));
  return Math.floor(rate * digits) / digits;
}

/** Returns the fewest channels to request for the blob rate, headroom included. */
export function channelsFor(options: DataAvailabilityOptions, chain: CarryingChain): number {
  return smallestPassing((channels) => sustainableBlobRate({ ...options, channels }, chain) >= options.blobRate);
}

/**
 * Returns true if a run at this rate misses few enough blobs, with {@link CERTAINTY}, to be judged. Blobs arrive evenly.
 * At most `window` of them can wait for a block, and a block takes them all. So blobs are missed only in long gaps between
 * blocks, when the window is full for longer than a slot. Gaps are geometric.
 */
function isCarried(rate: number, window: number, { p, slots }: CarryingChain): boolean {
  const perSlot = rate * p;
  const allowed = Math.floor((MAX_UNHEALTHY_PERCENT / 100) * perSlot * slots);
  const missed = getOrMake(knownMisses, `${perSlot} ${window} ${p}`, () => missedPerGap(perSlot, window, p));
  const badGaps = slots * p * sumBy(missed, ({ chance }) => chance);
  const mean = slots * p * sumBy(missed, ({ chance, count }) => chance * count);
  if (badGaps > MANY_GAPS || allowed > MANY_MISSED) {
    const variance = slots * p * sumBy(missed, ({ chance, count }) => chance * count * count);
    return mean + CERTAIN_DEVIATIONS * Math.sqrt(variance) <= allowed;
  }
  return atMost(allowed, badGaps, missed) >= CERTAINTY;
}

interface Gap {
  readonly slots: number;
  readonly chance: number;
}

/**
 * Returns the possible gaps between blocks with their probabilities, which follow a geometric distribution. Long gaps
 * are grouped in steps of 2 %.
 */
function gapsBetweenBlocks(p: number): Gap[] {
  const gaps: Gap[] = [];
  for (let slots = 1, left = 1; left > NEGLIGIBLE; slots = Math.ceil(slots * GAP_GROWTH + 1e-9)) {
    const longer = (1 - p) ** slots;
    gaps.push({ slots, chance: left - longer });
    left = longer;
  }
  return gaps;
}

interface Missed {
  /** Number of missed blobs, rounded up. */
  readonly count: number;
  /** Probability that a gap misses this many. */
  readonly chance: number;
}

/** Recent results of {@link missedPerGap}. A search checks the same load again with each fault that it adds. */
const knownMisses = new BoundedMap<string, readonly Missed[]>(64);

/**
 * Returns the distribution of the number of blobs that are missed in one gap between blocks. It assumes that the
 * backlog has reached its steady state.
 */
function missedPerGap(perSlot: number, window: number, p: number): Missed[] {
  const gaps = gapsBetweenBlocks(p);
  const step = perSlot / STEPS;
  const unseen = perSlot * SIGHT_SLOTS;
  /** Returns the blobs missed in a gap, and the backlog after it. */
  const after = (backlog: number, gap: number) => {
    const excess = Math.max(0, backlog + perSlot * gap - window);
    const waits = Math.min(excess, perSlot * PATIENCE_SLOTS);
    return { missed: excess - waits, backlog: waits + Math.max(0, unseen - excess) };
  };
  const states = Math.ceil((PATIENCE_SLOTS + SIGHT_SLOTS) * STEPS) + 1;
  let share = new Float64Array(states);
  share[Math.round(SIGHT_SLOTS * STEPS)] = 1;
  const found = new Map<number, number>();
  for (let round = 0; round < STEPS; round++) {
    const next = new Float64Array(states);
    found.clear();
    for (const [state, weight] of share.entries()) {
      if (weight < NEGLIGIBLE) continue;
      for (const { slots, chance } of gaps) {
        const { missed, backlog } = after(state * step, slots);
        const to = Math.min(states - 1, Math.round(backlog / step));
        next[to] = (next[to] ?? 0) + weight * chance;
        const count = Math.ceil(missed - 1e-9);
        if (count > 0) found.set(count, (found.get(count) ?? 0) + weight * chance);
      }
    }
    share = next;
  }
  return [...found].map(([count, chance]) => ({ count, chance }));
}

/**
 * Returns the probability that a Poisson number of gaps with this mean misses at most `allowed` blobs in total, by Panjer's
 * recursion (H. Panjer, Recursive evaluation of a family of compound distributions, 1981).
 */
function atMost(allowed: number, badGaps: number, missed: readonly Missed[]): number {
  const total = sumBy(missed, ({ chance }) => chance);
  const chances = [Math.exp(-badGaps)];
  let sum = chances[0] as number;
  for (let k = 1; k <= allowed; k++) {
    let chance = 0;
    for (const { count, chance: share } of missed) {
      if (count <= k) chance += (count * share * (chances[k - count] as number)) / total;
    }
    chances.push((badGaps / k) * chance);
    sum += chances[k] as number;
  }
  return sum;
}

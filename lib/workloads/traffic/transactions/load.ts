import { sumBy } from "../../../core/statistics/sum.ts";
import { type LimitSearch, mostProbes, samplesNeeded } from "../../../model/evidence/judgement/limit-search.ts";
import { USUAL_SLOTS } from "../../../plan/forecast.ts";
import type { Schedule } from "../open-loop.ts";
import type { LimitOptions, RateUnit, TransactionsOptions } from "./options.ts";

/** A part of a load, with a constant rate or one that changes linearly. */
export interface LoadStage {
  /** Path of the rate in the options, such as `rate` or `stages.0`. */
  readonly path: string;
  /** Duration in ms; infinite if the stage lasts as long as the workload runs. */
  readonly forMs: number;
  /** The rates at the start and the end of the stage, in the unit `per`. */
  readonly rate: number;
  readonly to: number;
  readonly per: RateUnit;
}

/** Returns the stages of a load. A constant rate is a single stage, and so is a search, at its highest rate. */
export function loadStages(load: Pick<TransactionsOptions, "rate" | "per" | "stages" | "limit">): LoadStage[] {
  const { rate, per, stages, limit } = load;
  if (limit) return [{ path: "limit.to", forMs: Number.POSITIVE_INFINITY, rate: limit.to, to: limit.to, per }];
  if (stages.length === 0) return [{ path: "rate", forMs: Number.POSITIVE_INFINITY, rate, to: rate, per }];
  return stages.map((stage, i) => ({ ...stage, path: `stages.${i}`, to: stage.to ?? stage.rate }));
}

/** Returns the highest rate of a stage, in the stage's unit. */
export function peakRate({ rate, to }: Pick<LoadStage, "rate" | "to">): number {
  return Math.max(rate, to);
}

/** Returns how long a load sends within a drive of this length. Its last stage may end earlier. */
export function sendingMs(stages: readonly LoadStage[], driveMs: number): number {
  const sending = stages.slice(0, stages.findLastIndex((stage) => peakRate(stage) > 0) + 1);
  return Math.min(
    driveMs,
    sumBy(sending, ({ forMs }) => forMs),
  );
}

export function ratePerBlock(rate: number, per: RateUnit, blockIntervalMs: number): number {
  return per === "block" ? rate : (rate * blockIntervalMs) / 1_000;
}

export function ratePerMs(rate: number, per: RateUnit, blockIntervalMs: number): number {
  return rate / (per === "block" ? blockIntervalMs : 1_000);
}

/** Returns the mean number of transactions that are due in the workload's first `ms`, not rounded. */
export function intendedWithin(stages: readonly LoadStage[], ms: number, blockIntervalMs: number): number {
  let from = 0;
  let count = 0;
  for (const { forMs, rate, to, per } of stages) {
    const lasts = Math.min(forMs, ms - from);
    if (lasts <= 0) break;
    const reached = Number.isFinite(forMs) ? rate + ((to - rate) * lasts) / forMs : to;
    count += ratePerMs((rate + reached) / 2, per, blockIntervalMs) * lasts;
    from += lasts;
  }
  return count;
}

/**
 * Returns the schedule of a staged load. Transaction n is due when the integral of the rate over time reaches n, so
 * there are no gaps between stages and the spacing follows a changing rate smoothly.
 */
export function staged(stages: readonly LoadStage[], blockIntervalMs: number): Schedule {
  return (n) => {
    let from = 0;
    let before = 0;
    for (const { forMs, rate, to, per } of stages) {
      const first = ratePerMs(rate, per, blockIntervalMs);
      const last = ratePerMs(to, per, blockIntervalMs);
      const within = Number.isFinite(forMs) ? ((first + last) / 2) * forMs : Number.POSITIVE_INFINITY;
      // A send on a boundary belongs to the next stage. The tolerance keeps rounding from dropping or repeating it.
      if (n - before < within - 1e-9) return from + reaches(Math.max(0, n - before), first, (last - first) / forMs);
      from += forMs;
      before += within;
    }
    return Number.POSITIVE_INFINITY;
  };
}

/** Returns the time t at which `rate t + slope t² / 2` reaches `count`. This form stays precise for small slopes. */
function reaches(count: number, rate: number, slope: number): number {
  if (count === 0) return 0;
  return (2 * count) / (rate + Math.sqrt(Math.max(0, rate * rate + 2 * slope * count)));
}

/** Mean number of blocks until a transaction is included. It normally lands in the next block. */
export const MEAN_INCLUSION_BLOCKS = 1;
/** A wallet sends again once its last transaction is this many blocks deep. Deeper reorganisations are very rare. */
export const REUSE_DEPTH_BLOCKS = 2;

/** Mean number of blocks that a transaction keeps its wallet busy. */
export const BUSY_BLOCKS = MEAN_INCLUSION_BLOCKS + REUSE_DEPTH_BLOCKS;

/**
 * The number of wallets or channels needed to send one transaction per block, if each can have only one transaction
 * pending. Blocks arrive at random times, so there must be spares: with 6, one send in 400 finds none free.
 */
export const SENDERS_PER_TX = 6;

/** Returns the highest number of transactions per block for this many wallets: `users / (mean inclusion + 2 blocks)`. */
export function sustainableTxRate(users: number): number {
  return users / BUSY_BLOCKS;
}

/** Returns the fewest wallets that can send this many transactions per block. */
export function usersFor(rate: number): number {
  return Math.ceil(rate * BUSY_BLOCKS);
}

/**
 * Returns the warm-up time at each new rate. A network that is overloaded by the fraction `precision` falls behind by
 * that fraction of the elapsed time, so after `withinMs / precision` every transaction is late.
 */
export function warmUpOf({ warmUpMs, withinMs, precision }: LimitOptions): number {
  return warmUpMs ?? withinMs / precision;
}

/** Returns how long it takes to collect the samples for one rate. At most one transaction per slot is sampled. */
export function countedMs(search: LimitSearch, rateMs: number, slotMs: number): number {
  return samplesNeeded(search) * Math.max(slotMs, 1 / rateMs);
}

/** Returns the time that a search allows after each rate for the chain to include all pending transactions. */
export function drainMs({ withinMs }: LimitOptions, slotMs: number): number {
  return withinMs + USUAL_SLOTS * slotMs;
}

/** Returns the maximum duration of a search, with its number of probes and the samples and warm-up of each. */
export function limitTimes(options: LimitOptions, per: RateUnit, slotMs: number, blockIntervalMs: number) {
  const probes = mostProbes(options);
  const warmUpMs = warmUpOf(options);
  const slowest = countedMs(options, ratePerMs(options.from, per, blockIntervalMs), slotMs);
  const totalMs = probes * (warmUpMs + slowest + drainMs(options, slotMs));
  return { probes, samples: samplesNeeded(options), warmUpMs, totalMs };
}

/**
 * Returns the highest rate that this many wallets can send, even if every inclusion takes as long as allowed. Up to
 * that rate, running out of free wallets proves that the network is too slow.
 */
export function triableRate(options: LimitOptions, per: RateUnit, users: number, blockIntervalMs: number): number {
  const perBlock = Math.min(sustainableTxRate(users), users / blocksBusy(options, blockIntervalMs));
  return per === "block" ? perBlock : (perBlock * 1_000) / blockIntervalMs;
}

/** Returns the fewest wallets that can try the search's highest rate. */
export function usersToTry(options: LimitOptions, per: RateUnit, blockIntervalMs: number): number {
  const busy = Math.max(1 / sustainableTxRate(1), blocksBusy(options, blockIntervalMs));
  return Math.ceil(ratePerBlock(options.to, per, blockIntervalMs) * busy);
}

function blocksBusy({ withinMs }: LimitOptions, blockIntervalMs: number): number {
  return withinMs / blockIntervalMs + REUSE_DEPTH_BLOCKS;
}

import { digestOf } from "../core/canonical-json.ts";
import type { Hide } from "../core/secrets.ts";
import { sum } from "../core/statistics/sum.ts";
import type { Plan } from "../model/plan.ts";
import type { PreparedRun } from "./prepared-run.ts";
import { titleOf } from "./schedule.ts";
import type { Times } from "./times.ts";

/** One of several parts of a command, each for its own machine. */
export interface Shard {
  /** Counts from 1. */
  readonly index: number;
  readonly count: number;
}

/** A shard, with the digest of the whole command's runs. */
export interface ChosenShard extends Shard {
  /** The digest of the whole command's runs. Shards belong together only if it is equal. */
  readonly of: string;
}

/**
 * Returns a shard's part of the runs. Each run belongs to exactly one shard, and the shards' numbers of runs differ by
 * at most one. With a record, their times are balanced instead.
 * @param times the number of rounds of each plan
 * @param folder the folder that the command runs in
 */
export function takeShard(
  prepared: readonly PreparedRun[],
  times: number,
  { index, count }: Shard,
  folder: string,
  hide: Hide,
  record?: Times,
): { readonly runs: readonly PreparedRun[]; readonly shard: ChosenShard } {
  // An endless search can't be divided, so each of its plans goes to one shard.
  const parts = Number.isFinite(times) ? times : 1;
  const known = record && prepared.map((run) => record.msOf(run));
  const share = known ? balanced(known, parts, count) : dealtEvenly(parts, count);
  const runs = prepared.flatMap((run, i): PreparedRun[] => {
    const [first, last] = [share(i, index - 1) + 1, share(i, index)];
    if (first > last) return [];
    return [parts === 1 ? run : { ...run, rounds: [first, last] }];
  });
  const all = prepared.map((run) => {
    const plan = run.withDrawnSeed?.(SHARED_SEED) ?? run.resolved.plan;
    return [titleOf(run, hide), run.scenarioDigest, sharedDigest(plan, folder, hide)];
  });
  // Include the recorded times in the digest: shards that split the work by different times would repeat some runs and
  // skip others.
  const division = known ? [known.map((ms) => ms ?? null)] : [];
  return { runs, shard: { index, count, of: digestOf([count, String(times), ...all, ...division]) } };
}

/** Returns the total number of a plan's rounds that are assigned to the first `shards` shards. */
type Share = (plan: number, shards: number) => number;

/** Assigns the runs to the shards in turn (round robin). */
function dealtEvenly(rounds: number, count: number): Share {
  const dealt = (runs: number, shards: number) => Math.floor(runs / count) * shards + Math.min(runs % count, shards);
  return (plan, shards) => dealt((plan + 1) * rounds, shards) - dealt(plan * rounds, shards);
}

/**
 * Gives every shard the same number of each plan's rounds, and the rest, longest first, to those with the least work.
 * @param times of each plan; an unknown one counts as the mean of the others
 */
export function balanced(times: readonly (number | undefined)[], rounds: number, count: number): Share {
  const known = times.filter((ms) => ms !== undefined);
  const mean = sum(known) / Math.max(1, known.length);
  const plans = times.map((ms, plan) => ({ plan, ms: Math.max(1, ms ?? mean) })).toSorted((a, b) => b.ms - a.ms);
  const shards = Array.from({ length: count }, (_, index) => ({ index, ms: 0 }));
  const withOneMore = new Map<number, readonly number[]>();
  for (const { plan, ms } of plans) {
    const idlest = shards.toSorted((a, b) => a.ms - b.ms).slice(0, rounds % count);
    for (const shard of idlest) shard.ms += ms;
    withOneMore.set(
      plan,
      idlest.map(({ index }) => index),
    );
  }
  return (plan, first) =>
    Math.floor(rounds / count) * first + (withOneMore.get(plan) ?? []).filter((index) => index < first).length;
}

/** A placeholder seed for comparing the plans of shards, because each shard draws its own if the user gives none. */
export const SHARED_SEED = "shared";

/** Returns the digest of a plan without what may differ between the machines of its shards. */
export function sharedDigest(
  { kubernetes: _cluster, observability: _servers, ...plan }: Plan,
  folder: string,
  hide: Hide,
): string {
  const inFolder = JSON.stringify(`${folder}/`).slice(1, -1);
  return digestOf(JSON.stringify(hide(plan)).replaceAll(inFolder, ""));
}

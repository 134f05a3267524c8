import { formatDuration } from "../../../core/duration.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import { MAX_BLOCK_TXS } from "../../../model/chain/encoding.ts";
import type { Plan } from "../../../model/plan.ts";
import type { Fit, ValidationError } from "../../../model/validation-error.ts";
import { durationToWrite } from "../../../plan/fit.ts";
import { metric } from "../../../plan/shown.ts";
import { tooRare } from "../too-rare.ts";
import {
  BUSY_BLOCKS,
  type LoadStage,
  limitTimes,
  loadStages,
  MEAN_INCLUSION_BLOCKS,
  peakRate,
  REUSE_DEPTH_BLOCKS,
  ratePerBlock,
  ratePerMs,
  sustainableTxRate,
  triableRate,
  usersFor,
  usersToTry,
} from "./load.ts";
import { type LimitOptions, paysOthers, type TransactionsOptions } from "./options.ts";

/**
 * Checks that the wallets can send the transactions of each stage.
 * @param blockIntervalMs mean time between blocks; null if it isn't known yet, which skips the check of rates
 */
export function checkWallets(
  options: TransactionsOptions,
  wallets: number,
  blockIntervalMs: number | null,
): ValidationError[] {
  const stages = loadStages(options).filter(({ per }) => per === "block" || blockIntervalMs !== null);
  const perBlock = (stage: LoadStage) => ratePerBlock(peakRate(stage), stage.per, blockIntervalMs ?? Number.NaN);
  const users = options.users ?? wallets;
  const refuse = (path: string, message: string, hint: string): ValidationError[] => [
    { code: "NR-PLAN-WALLETS", path, message, hint },
  ];
  if (wallets === 0) {
    const enough = Math.max(1, options.users ?? 1, ...stages.map((stage) => usersFor(perBlock(stage))));
    return refuse("", "transactions need wallets, but the plan has none", `Call wallets(${enough}).`);
  }
  if (users > wallets) {
    const message = `${users} users need one wallet each, but there are only ${wallets}`;
    return refuse("options.users", message, `Call wallets(${users}), or users(${wallets}).`);
  }
  const grouped = sumBy(options.groups, (group) => group.users);
  if (grouped > users) {
    const message = `the groups in mix(...) have ${grouped} users, but only ${users} wallets take part`;
    const hint = `Call ${options.users === null ? "wallets" : "users"}(${grouped}), or make the groups smaller.`;
    return refuse("options.groups", message, hint);
  }
  if (paysOthers(options) && users === 1) {
    const message = "transfers to other wallets need at least two wallets, but only one takes part";
    const hint = options.users === null ? "Call wallets(2)." : "Use users(2), or remove mix.";
    return refuse("options.othersPercent", message, hint);
  }
  if (options.limit !== null) return checkLimit(options, options.limit, wallets, blockIntervalMs);
  if (loadStages(options).every((stage) => peakRate(stage) === 0)) {
    const message = "every stage has the rate 0, so nothing would be sent";
    return [{ code: "NR-PLAN-VALUE", path: "options.stages", message, hint: "Set at least one rate above 0." }];
  }
  // Skip the check of the rates until the block interval is known. The planner may lower a rate that is too high
  // automatically, and needs the resolved plan for that.
  return blockIntervalMs === null ? [] : stages.flatMap((stage) => tooFast(stage, perBlock(stage), options, wallets));
}

function tooFast(stage: LoadStage, perBlock: number, options: TransactionsOptions, wallets: number): ValidationError[] {
  const users = options.users ?? wallets;
  const sustainable = sustainableTxRate(users);
  if (perBlock <= sustainable) return [];
  const peak = peakRate(stage);
  const rate = `${metric(peak)} transactions per ${stage.per}${stage.per === "second" ? ` (${metric(perBlock)} per block)` : ""}`;
  const where = stage.path === "rate" ? "" : `stage ${Number(stage.path.split(".")[1]) + 1}: `;
  const method = stage.path !== "rate" ? "a rate of " : stage.per === "second" ? "ratePerSecond(" : "rate(";
  const most = `${method}${floored((sustainable * peak) / perBlock)}${stage.path === "rate" ? ")" : " at most"}`;
  const message =
    `${where}${users} wallets can't send ${rate}: ` +
    `each is busy for ${BUSY_BLOCKS} blocks (${MEAN_INCLUSION_BLOCKS} until inclusion, ${REUSE_DEPTH_BLOCKS} more before it sends again), which allows ${metric(sustainable)}${stage.per === "second" ? " per block" : ""}`;
  const hint = `Use ${enough(usersFor(perBlock), options, wallets)}, or ${most}.`;
  const fits = rateFits(stage, { users: usersFor(perBlock), rate: (sustainable * peak) / perBlock }, options, wallets);
  return [{ code: "NR-PLAN-TX-RATE", path: `options.${stage.path}`, message, hint, ...(fits && { fits }) }];
}

/**
 * Returns the changes to the plan that make a load stage's rate achievable with the available wallets. It prefers to
 * add idle wallets, because that keeps the rate, and otherwise lowers the rate.
 * @param carried the number of wallets that the stage's rate needs, and the rate that the current wallets can send
 */
export function rateFits(
  stage: LoadStage,
  carried: { readonly users: number; readonly rate: number },
  { users, groups }: TransactionsOptions,
  wallets: number,
): readonly Fit[] | null {
  // Add wallets only if the load has no groups, because more wallets would change each group's share of the load.
  if (users !== null && users < wallets && groups.length === 0) {
    return [{ path: "options.users", to: Math.min(wallets, carried.users) }];
  }
  const to = floored(carried.rate);
  if (to === 0) return null;
  if (stage.path === "rate") return [{ path: "options.rate", to, changesLoad: true }];
  const own = stage.path.split(".").slice(0, 2).join(".");
  const ends = stage.to === stage.rate ? (["rate"] as const) : (["rate", "to"] as const);
  return ends.filter((end) => stage[end] > to).map((end) => ({ path: `options.${own}.${end}`, to, changesLoad: true }));
}

/** Returns the builder calls that would provide enough wallets, for a hint. */
export function enough(needed: number, { users }: TransactionsOptions, wallets: number): string {
  if (users === null) return `wallets(${needed})`;
  return needed <= wallets ? `users(${needed})` : `wallets(${needed}) and users(${needed})`;
}

/** Rounds down to at most two decimals. */
export function floored(rate: number): number {
  return Math.floor(rate * 100) / 100;
}

/** Checks that the wallets can send at every rate of a search, even if each transaction takes as long as allowed. */
function checkLimit(
  options: TransactionsOptions,
  limit: LimitOptions,
  wallets: number,
  blockIntervalMs: number | null,
): ValidationError[] {
  const { per } = options;
  if (limit.to <= limit.from) {
    const message = `the search needs a range, but goes from ${metric(limit.from)} to ${metric(limit.to)} transactions per ${per}`;
    const hint = "Make `to` larger than `from`.";
    return [{ code: "NR-PLAN-VALUE", path: "options.limit.to", message, hint }];
  }
  if (blockIntervalMs === null) return [];
  const users = options.users ?? wallets;
  const needed = usersToTry(limit, per, blockIntervalMs);
  if (users >= needed) return [];
  const most = floored(triableRate(limit, per, users, blockIntervalMs));
  const lower = most > limit.from ? `, or to: ${most}` : "";
  const message =
    `${users} wallets are too few for a search up to ${metric(limit.to)} transactions per ${per}: ` +
    `each wallet can be busy for ${formatDuration(limit.withinMs)} (${metric(limit.withinMs / blockIntervalMs)} blocks) until inclusion and ${REUSE_DEPTH_BLOCKS} more blocks`;
  const hint = `Use ${enough(needed, options, wallets)}${lower}, or a shorter time limit (within).`;
  return [{ code: "NR-PLAN-TX-RATE", path: "options.limit.to", message, hint }];
}

/** Checks that the load fits into the chain's blocks and into the run's duration. */
export function checkLoad(
  options: TransactionsOptions,
  plan: Plan,
  blockIntervalMs: number,
): readonly ValidationError[] {
  const stages = loadStages(options);
  const crowded = stages.flatMap((stage): ValidationError[] => {
    const peak = ratePerBlock(peakRate(stage), stage.per, blockIntervalMs);
    if (peak <= MAX_BLOCK_TXS) return [];
    const message = `${metric(peak)} transactions per block don't fit: a block holds ${MAX_BLOCK_TXS}`;
    const hint = `Use a rate of at most ${MAX_BLOCK_TXS}${stage.per === "block" ? "" : " per block"}.`;
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: `options.${stage.path}`, message, hint }];
  });
  if (options.limit !== null) return [...crowded, ...tooLongASearch(options.limit, options, plan, blockIntervalMs)];
  if (options.stages.length > 0) return [...crowded, ...tooLong(stages, plan)];
  const { rate, per } = options;
  const distanceMs = 1 / ratePerMs(rate, per, blockIntervalMs);
  return [...crowded, ...tooRare("options.rate", `${rate} transactions per ${per}`, distanceMs, plan)];
}

/**
 * Refuses a search for the highest rate that might not finish within the run's duration, since it would use up the time
 * without a result.
 */
function tooLongASearch(
  limit: LimitOptions,
  { per }: TransactionsOptions,
  { durationMs, consensus, timeScale }: Plan,
  blockIntervalMs: number,
): ValidationError[] {
  const { probes, totalMs } = limitTimes(limit, per, consensus.slotMs, blockIntervalMs);
  if (durationMs >= totalMs) return [];
  const written = Math.ceil(totalMs / timeScale / 60_000);
  const message = `the search tries up to ${probes} rates and may take ${formatDuration(Math.ceil(totalMs / 1_000) * 1_000)}, but the run lasts only ${formatDuration(durationMs)}`;
  const hint = `Use withRunDuration("${written}m"), a shorter time until inclusion, a narrower range, or a lower precision.`;
  return [{ code: "NR-PLAN-IMPOSSIBLE", path: "options.limit", message, hint }];
}

/** Refuses load stages that don't fit into the run's duration. */
function tooLong(stages: readonly LoadStage[], { durationMs, timeScale }: Plan): ValidationError[] {
  const length = sumBy(stages, ({ forMs }) => forMs);
  // Allow 1 ms for rounding errors from the profile's time scale.
  if (length <= durationMs + 1) return [];
  const message = `the stages last ${formatDuration(length)}, but the run lasts only ${formatDuration(durationMs)}`;
  const hint = `Use a run of at least ${durationToWrite(length, timeScale)}, or shorter stages.`;
  return [{ code: "NR-PLAN-IMPOSSIBLE", path: "options.stages", message, hint }];
}

import * as v from "valibot";
import { formatDuration } from "../../../core/duration.ts";
import { duration } from "../../../model/evidence/text.ts";
import type { Plan } from "../../../model/plan.ts";
import { nodeKindHas } from "../../../model/traits.ts";
import type { WorkloadKind } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { metric } from "../../../plan/shown.ts";
import { onlyOwnNodes } from "../own-wallets.ts";
import { checkLoad, checkWallets } from "./checks.ts";
import { checkKeptWallets, keptTxRate } from "./kept-wallets.ts";
import {
  intendedWithin,
  type LoadStage,
  limitTimes,
  loadStages,
  ratePerBlock,
  ratePerMs,
  sustainableTxRate,
} from "./load.ts";
import { type LimitOptions, type TransactionsOptions, TransactionsOptionsSchema } from "./options.ts";
import { TransactionsWorkload } from "./workload.ts";

/** Sends transactions between wallets. */
export const transactions: WorkloadKind<TransactionsOptions> = {
  kind: "transactions",
  options: TransactionsOptionsSchema,
  reads: ["workloads.transactions", "wallets"],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload transactions needs" }],

  checkWritten: (options, { wallets }) => checkWallets(options, wallets, null),

  check(options, plan, nodeKind) {
    const interval = blockIntervalMs(plan, nodeKind);
    const wallets = plan.wallets.count;
    const kept = nodeKind.chain?.keptWallets
      ? checkKeptWallets(options, plan, interval, nodeKind.chain.operations !== undefined)
      : [];
    if (kept.length > 0) return kept;
    const found = checkWallets(options, wallets, interval);
    return found.length > 0 ? found : checkLoad(options, plan, interval);
  },

  attach({ users, invalid }, plan, { wallets }) {
    if (invalid.percent > 0 && nodeKindHas(plan.nodeKind, "isReal"))
      return onlyOwnNodes("transactions with invalid(...)");
    const needed = users ?? plan.wallets.count;
    if (wallets >= needed) return [];
    const message = `the workload transactions sends from ${needed} wallets, but there are keys for only ${wallets}`;
    const hint = `Pass ${needed} keys with --keys FILE, or use fewer wallets: users(${Math.max(1, wallets)}).`;
    return [{ code: "NR-ATTACH-WALLETS", path: "", message, hint }];
  },

  volume(options, plan, { blockIntervalMs }) {
    // For a search for the highest rate, assume its lowest rate. The search may end at any rate, so only that load is
    // certain.
    const load = options.limit ? { ...options, rate: options.limit.from, stages: [], limit: null } : options;
    return { transactions: intendedWithin(loadStages(load), plan.durationMs, blockIntervalMs) };
  },

  describe(options, plan, { blockIntervalMs }, nodeKind) {
    const wallets = options.users ?? plan.wallets.count;
    const most = nodeKind.chain?.keptWallets ? keptTxRate(wallets) : sustainableTxRate(wallets);
    const carried = `from ${wallets} wallets, which can sustain up to ${metric(most)} per block`;
    const stages = loadStages(options);
    if (options.limit !== null)
      return [...searchText(options.limit, options, plan, blockIntervalMs, carried), ...contentOf(options)];
    const count = Math.ceil(intendedWithin(stages, plan.durationMs, blockIntervalMs));
    const load =
      options.stages.length === 0
        ? [`${ratesText(stages[0] as LoadStage, blockIntervalMs, `${count} in all`)} ${carried}`]
        : [
            `${count} transactions in ${stages.length} stages ${carried}`,
            ...stages.map(
              (stage, i) => `stage ${i + 1}: ${formatDuration(stage.forMs)}, ${ratesText(stage, blockIntervalMs)}`,
            ),
          ];
    return [...load, ...contentOf(options)];
  },

  expectations({ limit }) {
    const inclusion = { kind: "transaction-inclusion", name: "transaction-inclusion" };
    if (limit === null) return [{ ...inclusion, options: {} }];
    // A search also tries rates that are too high, where refused and missed transactions are expected.
    return [
      { kind: "transaction-limit", name: "transaction-limit", options: {} },
      { ...inclusion, options: { maxRefusedPercent: 100, maxMissedOrLatePercent: 100 } },
    ];
  },

  create: ({ name, options }) => new TransactionsWorkload(name, v.parse(TransactionsOptionsSchema, options)),
};

function searchText(
  limit: LimitOptions,
  { per }: TransactionsOptions,
  { consensus }: Plan,
  blockIntervalMs: number,
  by: string,
): string[] {
  const { probes, samples, warmUpMs, totalMs } = limitTimes(limit, per, consensus.slotMs, blockIntervalMs);
  return [
    `searches for the highest rate, from ${metric(limit.from)} to ${metric(limit.to)} transactions per ${per} ${by}`,
    `at most ${probes} rates, each with a warm-up of ${duration(warmUpMs)} and ${samples} counted slots: up to ${duration(totalMs)} in all`,
  ];
}

function contentOf({ othersPercent, groups, invalid }: TransactionsOptions): string[] {
  const lines = groups.map(
    (group) => `${metric(group.othersPercent)} % of the transfers of ${group.users} wallets go to others`,
  );
  const rest = groups.length > 0 ? " of the rest" : "";
  if (othersPercent > 0) lines.push(`${metric(othersPercent)} % of the transfers${rest} go to other wallets`);
  const { percent, kinds } = invalid;
  if (percent > 0)
    lines.push(`${metric(percent)} % of the transactions are invalid, cycling through: ${kinds.join(", ")}`);
  return lines;
}

/** Returns text such as `5 transactions per block (2.26 per second)`, with both ends of a changing rate. */
function ratesText({ rate, to, per }: LoadStage, blockIntervalMs: number, more = ""): string {
  const range = (from: number, until: number) =>
    from === until ? metric(from) : `${metric(from)} to ${metric(until)}`;
  const other =
    per === "block"
      ? `${range(1_000 * ratePerMs(rate, per, blockIntervalMs), 1_000 * ratePerMs(to, per, blockIntervalMs))} per second`
      : `${range(ratePerBlock(rate, per, blockIntervalMs), ratePerBlock(to, per, blockIntervalMs))} per block`;
  const noun = rate === 1 && to === 1 ? "transaction" : "transactions";
  return `${range(rate, to)} ${noun} per ${per} (${other}${more === "" ? "" : `, ${more}`})`;
}

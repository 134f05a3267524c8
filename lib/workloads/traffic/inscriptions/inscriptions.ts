import * as v from "valibot";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { WorkloadKind } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { metric } from "../../../plan/shown.ts";
import { tooRare } from "../too-rare.ts";
import { ratePerBlock, ratePerMs } from "../transactions/load.ts";
import { channelCount, channelsFor, type InscriptionsOptions, InscriptionsOptionsSchema } from "./options.ts";
import { InscriptionsWorkload } from "./workload.ts";

/** Writes messages to channels. It works with every node kind that has a blockchain. */
export const inscriptions: WorkloadKind<InscriptionsOptions> = {
  kind: "inscriptions",
  options: InscriptionsOptionsSchema,
  reads: [],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload inscriptions needs" }],
  checkWritten: () => [],

  check({ rate, per, channels }, plan, nodeKind) {
    const interval = blockIntervalMs(plan, nodeKind);
    const needed = channelsFor(ratePerBlock(rate, per, interval));
    const found: ValidationError[] = [];
    const wanted = `${metric(rate)} ${rate === 1 ? "inscription" : "inscriptions"} per ${per}`;
    const need = rate === 1 ? "needs" : "need";
    if (channels !== null && channels < needed) {
      const message = `${wanted} ${need} ${needed} channels, not ${channels}: each waits until its last message is in a block`;
      const hint = `Use channels(${needed}), or remove channels(...) to get as many as the rate needs.`;
      const fits = [{ path: "options.channels", to: needed }];
      found.push({ code: "NR-PLAN-TX-RATE", path: "options.channels", message, hint, fits });
    }
    const payable = nodeKind.chain?.keptWallets?.(plan).messages ?? Number.POSITIVE_INFINITY;
    if (needed > payable) {
      const message = `${wanted} ${need} ${needed} notes to pay their fees, but the nodes have only ${payable}`;
      const most = Math.floor((100 * rate * payable) / needed) / 100;
      const hint = `Use a rate of at most ${most} per ${per}, or use fewer wallets to leave room for more notes.`;
      const fits = [{ path: "options.rate", to: most, changesLoad: true } as const];
      found.push({ code: "NR-PLAN-TX-RATE", path: "options.rate", message, hint, ...(most > 0 && { fits }) });
    }
    return [...found, ...tooRare("options.rate", wanted, 1 / ratePerMs(rate, per, interval), plan)];
  },

  attach: () => [],

  volume: ({ rate, per, size }, plan, forecast) => ({
    transactions: plan.durationMs * ratePerMs(rate, per, forecast.blockIntervalMs),
    size,
  }),

  describe(options, plan, { blockIntervalMs: interval }) {
    const { rate, per, size } = options;
    const count = Math.ceil(plan.durationMs * ratePerMs(rate, per, interval));
    const used = channelCount(options, interval);
    return [
      `${metric(rate)} ${rate === 1 ? "inscription" : "inscriptions"} of ${size} bytes per ${per} on ${used} channels, ${count} in total`,
    ];
  },

  expectations: () => [{ kind: "transaction-inclusion", name: "transaction-inclusion", options: {} }],
  create: ({ name, options }) => new InscriptionsWorkload(name, v.parse(InscriptionsOptionsSchema, options)),
};

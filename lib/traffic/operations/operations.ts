import * as v from "valibot";
import { formatDuration } from "../../core/duration.ts";
import { names } from "../../evidence/text.ts";
import type { Objection } from "../../model/objection.ts";
import type { ChainFeature } from "../../model/operations.ts";
import { kindName } from "../../model/traits.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { figure } from "../../plan/shown.ts";
import { missingWallets, onlyOwnNodes } from "../own-wallets.ts";
import { tooRare } from "../too-rare.ts";
import {
  carried,
  FLAW_NEEDS,
  kindsOf,
  OPERATION_NEEDS,
  OPERATION_WALLETS,
  type OperationsOptions,
  OperationsOptionsSchema,
} from "./options.ts";
import { OperationsWorkload } from "./workload.ts";

/** An operation has about this many transactions, on average. */
const TXS_PER_OPERATION = 3;

/** Sends every kind of transaction that the chain has, in all sizes, and wrong ones too. */
export const operations: WorkloadKind<OperationsOptions> = {
  kind: "operations",
  options: OperationsOptionsSchema,
  wallets: OPERATION_WALLETS,
  reads: [],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload operations needs" }],
  checkWritten: () => [],

  check(options, plan, nodeKind) {
    const features = nodeKind.chain?.operations?.(plan).features;
    if (!features) {
      const message = `${kindName(plan.nodeKind)} nodes build their transactions themselves, so the workload operations can't write any`;
      return [{ code: "NR-PLAN-NODE-KIND", path: "", message, hint: "Use embedded or logos nodes." }];
    }
    const lacking = (option: "kinds" | "flaws", needs: Readonly<Record<string, ChainFeature | null>>): Objection[] => {
      const possible = carried(needs, features);
      const asked: readonly string[] = options[option] ?? [];
      const others = asked.filter((name) => !possible.includes(name));
      if (others.length === 0) return [];
      const message = `this chain of ${kindName(plan.nodeKind)} nodes can't carry ${names(others)}`;
      const path = `options.${option}`;
      const to = asked.filter((name) => possible.includes(name));
      const hint = `Choose from: ${possible.join(", ")}.`;
      return [{ code: "NR-PLAN-NODE-KIND", path, message, hint, ...(to.length > 0 && { fits: [{ path, to }] }) }];
    };
    const wanted = `${figure(options.rate)} operations per block`;
    return [
      ...lacking("kinds", OPERATION_NEEDS),
      ...lacking("flaws", FLAW_NEEDS),
      ...missingWallets(plan, OPERATION_WALLETS, "operations"),
      ...tooRare("options.rate", wanted, blockIntervalMs(plan, nodeKind) / options.rate, plan),
    ];
  },

  attach: () => onlyOwnNodes("operations"),

  volume: ({ rate }, plan, forecast) => ({
    transactions: (TXS_PER_OPERATION * rate * plan.durationMs) / forecast.blockIntervalMs,
  }),

  describe(options, plan, _forecast, { chain }) {
    const { rate, flaws, maxBytes, idle } = options;
    const kinds = kindsOf(options, chain?.operations?.(plan).features ?? []);
    return [
      `${figure(rate)} ${rate === 1 ? "operation" : "operations"} per block: ${kinds.join(", ")}`,
      ...(flaws && kinds.includes("wrong") ? [`wrong transactions have the flaws ${flaws.join(", ")}`] : []),
      ...(maxBytes === null ? [] : [`valid messages have at most ${figure(maxBytes)} bytes`]),
      ...idle.map(({ atMs, forMs }) => `idle at ${formatDuration(atMs)} for ${formatDuration(forMs)}`),
    ];
  },

  expectations: () => [{ kind: "operations", name: "operations", options: {} }],
  create: ({ name, options }) => new OperationsWorkload(name, v.parse(OperationsOptionsSchema, options)),
};

import * as v from "valibot";
import { formatDuration } from "../../../core/duration.ts";
import { names } from "../../../model/evidence/text.ts";
import { kindName } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { WorkloadKind } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { metric } from "../../../plan/shown.ts";
import { whyNoPeer } from "../../peer/support.ts";
import { checkList, checkTimes, describeList } from "../actions.ts";
import { missingWallets, onlyOwnNodes } from "../own-wallets.ts";
import { tooRare } from "../too-rare.ts";
import { beyondLimits, misfits, operationInWords } from "./action.ts";
import { FLAW_KINDS } from "./flaws.ts";
import { KINDS } from "./kinds.ts";
import {
  carried,
  kindsOf,
  limitsOf,
  OPERATION_WALLETS,
  type OperationsOptions,
  OperationsOptionsSchema,
} from "./options.ts";
import { OperationsWorkload } from "./workload.ts";

/** An operation has about this many transactions, on average. */
const TXS_PER_OPERATION = 3;

/**
 * The workload that sends every kind of transaction that the chain supports, in all sizes, as well as invalid
 * transactions.
 */
export const operations: WorkloadKind<OperationsOptions> = {
  kind: "operations",
  options: OperationsOptionsSchema,
  wallets: OPERATION_WALLETS,
  reads: ["workloads.operations", "topology"],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload operations needs" }],

  checkWritten: ({ actions, rate, kinds, flaws, idle, uneven }, network) => [
    ...checkList(
      actions,
      {
        rate: rate !== 1,
        kinds: kinds !== null,
        flaws: flaws !== null,
        idle: idle.length > 0,
        uneven: uneven === true,
      },
      network,
    ),
    ...(actions ?? []).flatMap((action, i) =>
      misfits(action).map((one) => validationErrorOf(i, "NR-PLAN-OPTION", one)),
    ),
  ],

  check(options, plan, nodeKind) {
    const chain = nodeKind.chain?.operations?.(plan);
    if (!chain) {
      const message = `${kindName(plan.nodeKind)} nodes build their transactions themselves, so the workload operations can't write any`;
      return [{ code: "NR-PLAN-NODE-KIND", path: "", message, hint: "Use embedded or logos nodes." }];
    }
    const { actions } = options;
    const lacking = (option: "kinds" | "flaws", possible: readonly string[]): ValidationError[] => {
      const hint = `Choose from: ${possible.join(", ")}.`;
      if (actions) {
        return actions.flatMap((action, i) => {
          const name = option === "kinds" ? action.kind : action.flaw;
          const message = `has the ${option === "kinds" ? "kind" : "flaw"} ${name}, which this chain of ${kindName(plan.nodeKind)} nodes can't carry`;
          return name && !possible.includes(name) ? validationErrorOf(i, "NR-PLAN-NODE-KIND", { message, hint }) : [];
        });
      }
      const asked: readonly string[] = options[option] ?? [];
      const others = asked.filter((name) => !possible.includes(name));
      if (others.length === 0) return [];
      const message = `this chain of ${kindName(plan.nodeKind)} nodes can't carry ${names(others)}`;
      const path = `options.${option}`;
      const to = asked.filter((name) => possible.includes(name));
      return [{ code: "NR-PLAN-NODE-KIND", path, message, hint, ...(to.length > 0 && { fits: [{ path, to }] }) }];
    };
    const wanted = `${metric(options.rate)} operations per block`;
    const noPeer = actions?.some(({ by }) => by) && whyNoPeer(plan, nodeKind);
    return [
      ...(noPeer ? [{ ...noPeer, path: "options.actions" }] : []),
      ...lacking("kinds", carried(KINDS, chain.features)),
      ...lacking("flaws", carried(FLAW_KINDS, chain.features)),
      ...missingWallets(plan, OPERATION_WALLETS, "operations"),
      ...(actions
        ? checkTimes(actions, plan)
        : tooRare("options.rate", wanted, blockIntervalMs(plan, nodeKind) / options.rate, plan)),
      ...(actions ?? []).flatMap((action, i) =>
        beyondLimits(action, limitsOf(options, chain.limits)).map((one) => validationErrorOf(i, "NR-PLAN-COUNT", one)),
      ),
    ];
  },

  attach: () => onlyOwnNodes("operations"),

  volume: ({ rate, actions }, plan, forecast) => ({
    transactions: TXS_PER_OPERATION * (actions?.length ?? (rate * plan.durationMs) / forecast.blockIntervalMs),
  }),

  describe(options, plan, _forecast, { chain }) {
    const { rate, flaws, maxBytes, idle, actions } = options;
    if (actions) return describeList(actions, operationInWords);
    const kinds = kindsOf(options, chain?.operations?.(plan).features ?? []);
    return [
      `${metric(rate)} ${rate === 1 ? "operation" : "operations"} per block: ${kinds.join(", ")}`,
      ...(flaws && kinds.includes("wrong") ? [`wrong transactions have the flaws ${flaws.join(", ")}`] : []),
      ...(options.uneven
        ? ["the seed makes some kinds of operation, nodes and ages of inputs much likelier than others"]
        : []),
      ...(maxBytes === null ? [] : [`valid messages have at most ${metric(maxBytes)} bytes`]),
      ...idle.map(({ atMs, forMs }) => `idle at ${formatDuration(atMs)} for ${formatDuration(forMs)}`),
    ];
  },

  expectations: () => [{ kind: "operations", name: "operations", options: {} }],
  create: ({ name, options }) => new OperationsWorkload(name, v.parse(OperationsOptionsSchema, options)),
};

function validationErrorOf(
  i: number,
  code: ValidationError["code"],
  { message, hint }: Pick<ValidationError, "message" | "hint">,
): ValidationError {
  return { code, path: `options.actions.${i}`, message: `action ${i + 1} ${message}`, hint };
}

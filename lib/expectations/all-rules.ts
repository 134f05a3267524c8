/** Finds rules by their ids. Checks use this file while they judge, so it can't take the rules from the checks. */

import { type Rule, type Rules, rule } from "../model/rule.ts";
import type { Violation } from "../model/verdict.ts";
import { AGREEMENT_RULES } from "./agreement.rules.ts";
import { BENCH_RULES } from "./bench.rules.ts";
import { CHAIN_RULES } from "./chain-rules.rules.ts";
import { CLEAN_STOP_RULES } from "./clean-stop.rules.ts";
import { COMPATIBILITY_RULES } from "./compatibility.rules.ts";
import { CONSERVATION_RULES } from "./conservation.rules.ts";
import { CONVERGENCE_RULES } from "./convergence.rules.ts";
import { DATA_AVAILABILITY_RULES } from "./data-availability.rules.ts";
import { FAIR_SHARE_RULES } from "./fair-share.rules.ts";
import { FAULT_RECOVERY_RULES } from "./fault-recovery.rules.ts";
import { GROWTH_RULES } from "./growth.rules.ts";
import { KEEP_UP_RULES } from "./keep-up.rules.ts";
import { LEADERSHIP_RULES } from "./leadership.rules.ts";
import { LEDGER_RULES } from "./ledger.rules.ts";
import { LIVENESS_RULES } from "./liveness.rules.ts";
import { LOG_ERRORS_RULES } from "./log-errors.rules.ts";
import { LOGS_RULES } from "./logs.rules.ts";
import { NO_CONTRADICTION_RULES } from "./no-contradiction.rules.ts";
import { NO_UNEXPECTED_EXIT_RULES } from "./no-unexpected-exit.rules.ts";
import { ODD_REQUESTS_RULES } from "./odd-requests.rules.ts";
import { OPERATIONS_RULES } from "./operations.rules.ts";
import { PROMPTNESS_RULES } from "./promptness.rules.ts";
import { PROMQL_RULES } from "./promql.rules.ts";
import { PROPAGATION_RULES } from "./propagation.rules.ts";
import { RESOURCES_RULES } from "./resources.rules.ts";
import { STEPS_RULES } from "./steps.rules.ts";
import { TEST_PEER_RULES } from "./test-peer.rules.ts";
import { THRESHOLDS_RULES } from "./thresholds.rules.ts";
import type { Named } from "./titles.ts";
import { TRANSACTION_INCLUSION_RULES } from "./transaction-inclusion.rules.ts";
import { TRANSACTION_LIMIT_RULES } from "./transaction-limit.rules.ts";
import { TRANSACTION_THROUGHPUT_RULES } from "./transaction-throughput.rules.ts";

/** The rules that any check can report. */
export const SHARED_RULES = {
  "known-fault-absent": rule.warning({
    explanation: "A known bug that the scenario declares didn't occur in this run.",
    lead: null,
  }),
} satisfies Rules;

/** Keep a rule here when its check stops reporting it, because stored runs still need its title. */
const RULES = {
  ...SHARED_RULES,
  ...AGREEMENT_RULES,
  ...BENCH_RULES,
  ...CHAIN_RULES,
  ...CLEAN_STOP_RULES,
  ...COMPATIBILITY_RULES,
  ...CONSERVATION_RULES,
  ...CONVERGENCE_RULES,
  ...DATA_AVAILABILITY_RULES,
  ...FAIR_SHARE_RULES,
  ...FAULT_RECOVERY_RULES,
  ...GROWTH_RULES,
  ...KEEP_UP_RULES,
  ...LEADERSHIP_RULES,
  ...LEDGER_RULES,
  ...LIVENESS_RULES,
  ...LOGS_RULES,
  ...LOG_ERRORS_RULES,
  ...NO_CONTRADICTION_RULES,
  ...NO_UNEXPECTED_EXIT_RULES,
  ...ODD_REQUESTS_RULES,
  ...OPERATIONS_RULES,
  ...PROMPTNESS_RULES,
  ...PROMQL_RULES,
  ...PROPAGATION_RULES,
  ...RESOURCES_RULES,
  ...STEPS_RULES,
  ...TEST_PEER_RULES,
  ...THRESHOLDS_RULES,
  ...TRANSACTION_INCLUSION_RULES,
  ...TRANSACTION_LIMIT_RULES,
  ...TRANSACTION_THROUGHPUT_RULES,
};

export type RuleId = keyof typeof RULES;

/** Returns the rule of a kind of violation; undefined for a kind that only a custom check reports. */
export function findRule(kind = ""): Rule | undefined {
  return Object.hasOwn(RULES, kind) ? RULES[kind as RuleId] : undefined;
}

/** Names a violation of a built-in check. Returns undefined if its rule has no title of its own. */
export function nameViolation({ kind, fields }: Pick<Violation, "kind" | "fields">): Named | undefined {
  const { title, signature, isPeriodic } = findRule(kind) ?? {};
  if (title === undefined) return undefined;
  return { title: typeof title === "string" ? title : title(fields), way: signature?.(fields), isPeriodic };
}

import type * as v from "valibot";
import type { Duration } from "../core/duration.ts";
import type { ExpectationKind, Trait } from "../model/expectation.ts";
import { agreement } from "./agreement.ts";
import { bench } from "./bench.ts";
import { chainRules } from "./chain-rules.ts";
import { cleanStop } from "./clean-stop.ts";
import { compatibility } from "./compatibility.ts";
import { conservation } from "./conservation.ts";
import { convergence } from "./convergence.ts";
import { coverage } from "./coverage.ts";
import { dataAvailability } from "./data-availability.ts";
import { divergence } from "./divergence.ts";
import { fairShare } from "./fair-share.ts";
import { faultRecovery } from "./fault-recovery.ts";
import { growth } from "./growth.ts";
import { keepUp } from "./keep-up.ts";
import { leadership } from "./leadership.ts";
import { ledger } from "./ledger.ts";
import { liveness } from "./liveness.ts";
import { logErrors } from "./log-errors.ts";
import { logs } from "./logs.ts";
import { noContradiction } from "./no-contradiction.ts";
import { noUnexpectedExit } from "./no-unexpected-exit.ts";
import { oddRequests } from "./odd-requests.ts";
import { operations } from "./operations.ts";
import { createPromptness } from "./promptness.ts";
import { promql } from "./promql.ts";
import { propagation } from "./propagation.ts";
import { resources } from "./resources.ts";
import { sometimes } from "./sometimes.ts";
import { steps } from "./steps.ts";
import { testPeer } from "./test-peer.ts";
import { createThresholds } from "./thresholds.ts";
import { transactionInclusion } from "./transaction-inclusion.ts";
import { transactionLimit } from "./transaction-limit.ts";
import { transactionThroughput } from "./transaction-throughput.ts";

/** A plan gets its default checks in this order. */
const CHECKS = {
  agreement,
  coverage,
  "data-availability": dataAvailability,
  divergence,
  "fault-recovery": faultRecovery,
  liveness,
  "no-contradiction": noContradiction,
  "no-unexpected-exit": noUnexpectedExit,
  "transaction-inclusion": transactionInclusion,
  "transaction-limit": transactionLimit,
  conservation,
  convergence,
  "fair-share": fairShare,
  logs,
  resources,
  growth,
  sometimes,
  "transaction-throughput": transactionThroughput,
  bench,
  promql,
  propagation,
  "keep-up": keepUp,
  steps,
  compatibility,
  ledger,
  "chain-rules": chainRules,
  leadership,
  "log-errors": logErrors,
  "clean-stop": cleanStop,
  operations,
  "odd-requests": oddRequests,
  "test-peer": testPeer,
} as const;

// These two checks depend on the list of the other checks.
const promptness = createPromptness(new Map<string, ExpectationKind>(Object.entries(CHECKS)));
const thresholds = createThresholds(new Map<string, ExpectationKind>(Object.entries({ ...CHECKS, promptness })));

/** All built-in expectations, by kind. An expectation's name is its kind. */
export const EXPECTATIONS = { ...CHECKS, promptness, thresholds } as const;
export const BUILT_IN_EXPECTATIONS: ReadonlyMap<string, ExpectationKind> = new Map(Object.entries(EXPECTATIONS));

/** Returns a predicate for checks with this trait. A custom check has no traits, even if it has a built-in name. */
export function hasTrait(trait: Trait): (check: { readonly kind: string; readonly custom?: boolean }) => boolean {
  return ({ kind, custom }) => !custom && BUILT_IN_EXPECTATIONS.get(kind)?.traits?.includes(trait) === true;
}

/** Name of a built-in check, as `expect` and `without` take it. */
export type ExpectationName = keyof typeof EXPECTATIONS;
type OptionsInput<N extends ExpectationName> = v.InferInput<(typeof EXPECTATIONS)[N]["options"]>;
/** Options of a built-in check; some have none. A limit `xMs` can also be written as `x`, a duration. */
export type ExpectationOptions<N extends ExpectationName> = keyof OptionsInput<N> extends never
  ? Record<string, never>
  : OptionsInput<N> & { [K in keyof OptionsInput<N> as K extends `${infer Name}Ms` ? Name : never]?: Duration };

import type { Plan } from "../../model/plan.ts";
import { isExpectationThat } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { spaceRestarts } from "../../workloads/faults/checks/spacing.ts";
import { BLEND_FROM, consensusValidationErrors, unsupported } from "../real/restrictions.ts";

/**
 * How long a node must stay down. Peers keep a dead connection for up to 15 seconds. If the node returns sooner, they
 * don't resend their subscriptions, so its blocks reach nobody.
 */
export const REST_MS = 17_000;

/** The usual time from stopping a node until it follows the chain again: its downtime, plus 12 to 19 s to catch up. */
const RESTART_MS = 40_000;
/**
 * The percentage of share copies that may be missing. Five healthy nodes lacked up to 4 of 45 copies. If one of five
 * nodes kept no shares, 20 % would be missing.
 */
const MISSING_COPIES_PERCENT = 10;
/** Each node's file lists every wallet, and the node reads it slowly. */
const MAX_WALLETS = 10_000;

/** Finds the parts of a plan that `nomos-node` and `nomos-executor` don't support. */
export function nomosValidationErrors(plan: Plan): readonly ValidationError[] {
  return [
    ...sizeValidationErrors(plan),
    ...consensusValidationErrors(plan, "nomos", 0.9),
    ...walletValidationErrors(plan),
  ];
}

/** Finds the parts of a plan that suit these nodes badly. */
export function nomosSuggestions(plan: Plan): readonly ValidationError[] {
  return [...spaceRestarts(plan, RESTART_MS), ...shareSuggestions(plan)];
}

function shareSuggestions({ expectations }: Plan): ValidationError[] {
  const judged = expectations.find(isExpectationThat("judgesBlobs"));
  if (judged?.options["maxBadSharesPercent"] !== 0) return [];
  const path = `expectations.${judged.name}.options.maxBadSharesPercent`;
  const message =
    "a nomos node doesn't pass a share on if the blob's transaction reaches it first, so some copies are missing";
  const hint = `Call expect("data-availability", { maxBadSharesPercent: ${MISSING_COPIES_PERCENT} }).`;
  return [{ ...unsupported(path, message, hint), fits: [{ path, to: MISSING_COPIES_PERCENT, onlyDefault: true }] }];
}

function sizeValidationErrors({ topology: { nodes } }: Plan): ValidationError[] {
  if (nodes.length < BLEND_FROM) return [];
  const message = `a network of ${nodes.length} nomos nodes needs Blend proofs to exchange blocks, and nomos-run can't provide them`;
  return [unsupported("topology", message, `Use at most ${BLEND_FROM - 1} nodes.`)];
}

function walletValidationErrors({ wallets }: Plan): ValidationError[] {
  if (wallets.count <= MAX_WALLETS) return [];
  const message = `the plan has ${wallets.count} wallets, but the limit for nomos nodes is ${MAX_WALLETS}`;
  return [unsupported("wallets.count", message, `Use wallets(${MAX_WALLETS}) or fewer.`)];
}

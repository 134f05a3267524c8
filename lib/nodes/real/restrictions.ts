import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";

/** The node's units per token of the plan. A fee is about 1,200 units, and wallets have 100 tokens by default. */
export const UNITS_PER_TOKEN = 100_000;
/** Units per token of stake. This is much higher because wallets enter the lottery too, and should almost never win. */
export const UNITS_PER_STAKE = 1_000_000_000;
/** The maximum number of notes in a genesis block. */
export const MAX_NOTES = 255;
/** With fewer declared Blend providers than this, blocks spread by plain gossip, which needs no extra proofs. */
export const BLEND_FROM = 30;

/** Creates a validation error for a part of the plan that the node kind doesn't support. */
export function unsupported(path: string, message: string, hint: string): ValidationError {
  return { code: "NR-PLAN-NODE-KIND", path, message, hint };
}

/** Finds consensus settings that no real node supports. */
export function* consensusValidationErrors(
  { consensus }: Plan,
  kind: string,
  defaultF: number,
): Iterable<ValidationError> {
  if (consensus.f === 1) {
    const message = `the active slot coefficient is 1, but ${kind} nodes need a value below 1`;
    yield unsupported("consensus.f", message, `Use their default of ${defaultF}, or another number below 1.`);
  }
  if (consensus.tieBreak !== "first-seen") {
    const message = `the tie-break rule is ${consensus.tieBreak}, but ${kind} nodes always keep the block they saw first`;
    yield unsupported("consensus.tieBreak", message, 'Remove tieBreak(...), or use tieBreak("first-seen").');
  }
}

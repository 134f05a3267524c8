/** Generates, validates and describes a single operation. */

import * as v from "valibot";
import type { Random } from "../../../core/random.ts";
import { names } from "../../../model/evidence/text.ts";
import type { ChainLimits } from "../../../model/operations.ts";
import { wholeFromOne } from "../../../model/plan.ts";
import { PLACE } from "../actions.ts";
import { drawRoundSize, drawSize } from "../draws.ts";
import { AGES, type Age } from "./action-run.ts";
import { CHANNEL_ACTS, FLAW_KINDS, FLAWS } from "./flaws.ts";
import { type Details, ORDERS, SIZES, type SizeName } from "./kind.ts";
import { KINDS, OPERATION_KINDS, type OperationKind } from "./kinds.ts";

export const WALLET_COUNT = 8;

const whole = v.pipe(v.number(), v.integer(), v.minValue(0));

export const OperationSchema = v.strictObject({
  kind: v.picklist(OPERATION_KINDS),
  flaw: v.optional(v.picklist(FLAWS)),
  in: v.optional(v.picklist(CHANNEL_ACTS)),
  order: v.optional(v.picklist(ORDERS)),
  /** Set if the test peer sends the invalid transaction by gossip, instead of a client sending it over HTTP. */
  by: v.optional(v.literal("gossip")),
  age: v.optional(v.picklist(AGES)),
  count: v.optional(wholeFromOne),
  bytes: v.optional(whole),
  amount: v.optional(wholeFromOne),
  ...PLACE,
  /** The number of one of the workload's wallets; 0 by default. */
  wallet: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(WALLET_COUNT - 1))),
  /** Randomises the choices that the other fields leave open. Without it, each choice is the simplest. */
  seed: v.optional(whole),
});
export type Operation = Readonly<v.InferOutput<typeof OperationSchema>>;

export function detailsOf(action: Operation): Details {
  const size = (name: SizeName) => action[name] ?? KINDS[action.kind].sizes[name]?.least ?? 0;
  const { flaw, order, by } = action;
  return { count: size("count"), bytes: size("bytes"), amount: size("amount"), flaw, in: action.in, order, by };
}

/** Draws the sizes of a new operation. It omits those that equal their minimum. */
export function drawSizes(
  kind: OperationKind,
  limits: ChainLimits,
  random: Random,
  isRound = false,
): Pick<Operation, SizeName> {
  const drawn: Partial<Record<SizeName, number>> = {};
  for (const name of SIZES) {
    const size = KINDS[kind].sizes[name];
    if (!size) continue;
    const value = (isRound ? drawRoundSize : drawSize)(
      random,
      size.least,
      size.most(limits, detailsOf({ kind, ...drawn }).count),
    );
    if (value !== size.least) drawn[name] = value;
  }
  return drawn;
}

const AGE_WORDS: Readonly<Record<Age, string>> = {
  pending: "",
  included: ", once a block has what it uses",
  final: ", once what it uses is final",
  restarted: ", once the node has stored what it uses and started again",
};

export function operationInWords(action: Operation): string {
  const { kind, node, wallet, age } = action;
  const means = [...(wallet ? [`with wallet ${wallet}`] : []), ...(node ? [`at ${node}`] : [])];
  return (
    KINDS[kind].words(detailsOf(action)) +
    (age ? AGE_WORDS[age] : "") +
    (means.length > 0 ? ` (${means.join(" ")})` : "")
  );
}

interface Mistake {
  /** Text that completes "action 2 ...". */
  readonly message: string;
  readonly hint: string;
}

/** Finds the fields that don't fit the action's kind or flaw. */
export function misfits(action: Operation): Mistake[] {
  const { kind, flaw } = action;
  const own = [
    ...SIZES.filter((name) => KINDS[kind].sizes[name]),
    ...(kind === "wrong" ? ["flaw", "order", "by", ...(!flaw || FLAW_KINDS[flaw].in ? ["in"] : [])] : []),
  ];
  const hint = `Options: ${[...own, "at", "node", "wallet", "seed", "age"].join(", ")}.`;
  const places = (flaw && FLAW_KINDS[flaw].in) ?? CHANNEL_ACTS;
  return [
    ...([...SIZES, "flaw", "in", "order", "by"] as const)
      .filter((name) => action[name] !== undefined && !own.includes(name))
      .map((name) => ({
        message: `has the option ${name}, which ${(name === "in" && flaw) || kind} doesn't take`,
        hint,
      })),
    ...(kind === "wrong" && !flaw
      ? [
          {
            message:
              'has the kind "wrong" (an invalid transaction), but lacks the option flaw, which says what is invalid',
            hint: `Choose from: ${FLAWS.join(", ")}.`,
          },
        ]
      : []),
    ...(action.in && !places.includes(action.in)
      ? [
          {
            message: `puts the flaw ${flaw} into ${action.in}, but that type of operation can't have this flaw`,
            hint: `This flaw applies only to ${names(places)}.`,
          },
        ]
      : []),
  ];
}

/** Finds the sizes that exceed the chain's limits. */
export function beyondLimits(action: Operation, limits: ChainLimits): Mistake[] {
  const details = detailsOf(action);
  return SIZES.flatMap((name) => {
    const size = KINDS[action.kind].sizes[name];
    if (!size) return [];
    const most = size.most(limits, details.count);
    const least = Math.min(size.least, most);
    if (least <= details[name] && details[name] <= most) return [];
    const message = `has ${name}: ${details[name]}, but ${action.kind} takes from ${least} to ${most} here`;
    return { message, hint: `Write a whole number from ${least} to ${most}.` };
  });
}

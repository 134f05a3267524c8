import * as v from "valibot";
import type { ChainFeature, ChainLimits } from "../../../model/operations.ts";
import { wholeFromOne } from "../../../model/plan.ts";
import { notNegative, positive } from "../../../plan/bounds.ts";
import { listOf } from "../actions.ts";
import { OperationSchema, WALLET_COUNT } from "./action.ts";
import { FLAW_KINDS, FLAWS } from "./flaws.ts";
import { KINDS, OPERATION_KINDS, type OperationKind, USUAL_KINDS } from "./kinds.ts";

const someOf = <T extends string>(all: readonly T[]) =>
  v.optional(v.nullable(v.pipe(v.array(v.picklist(all)), v.minLength(1))), null);

/** Options of the workload that sends all kinds of transaction, in all sizes. */
export const OperationsOptionsSchema = v.strictObject({
  /** Operations per block. One operation can have several transactions. */
  rate: v.optional(positive, 1),
  /** The kinds to send. null means all that the chain has, except bursts and those that wait for an epoch or a restart. */
  kinds: someOf(OPERATION_KINDS),
  /** The defects that the operation `wrong` gives its invalid transactions. null means all that the chain can have. */
  flaws: someOf(FLAWS),
  /** The size of the longest valid message in bytes. null means the node's limit. */
  maxBytes: v.optional(v.nullable(wholeFromOne), null),
  /** Times in which no operation begins, counted from the start of the workloads. */
  idle: v.optional(v.array(v.strictObject({ atMs: notNegative, forMs: positive })), []),
  /** Set to give kinds, nodes and ages very uneven random weights, and to start several operations at once. */
  uneven: v.optional(v.literal(true)),
  /** The operations to send. If they are given, the workload generates none of its own. */
  actions: listOf(OperationSchema),
});
export type OperationsOptions = v.InferOutput<typeof OperationsOptionsSchema>;

/** Returns the names that a chain with these features can carry. */
export function carried<Name extends string>(
  table: Readonly<Record<Name, { readonly needs: ChainFeature | null; readonly alsoNeeds?: ChainFeature }>>,
  features: readonly ChainFeature[],
): Name[] {
  return (Object.keys(table) as Name[]).filter((name) => {
    const { needs, alsoNeeds } = table[name];
    return [needs, alsoNeeds].every((need) => !need || features.includes(need));
  });
}

export function kindsOf(
  { kinds, actions }: OperationsOptions,
  features: readonly ChainFeature[],
): readonly OperationKind[] {
  if (actions) return [...new Set(actions.map(({ kind }) => kind))];
  return kinds ?? carried(KINDS, features).filter((kind) => USUAL_KINDS.includes(kind));
}

/** Returns the kinds and flaws in these options that a chain with these features supports. */
export function sendable(options: OperationsOptions, features: readonly ChainFeature[]) {
  const [allKinds, allFlaws] = [carried(KINDS, features), carried(FLAW_KINDS, features)];
  const kinds = kindsOf(options, features).filter((kind) => allKinds.includes(kind));
  const wanted = options.actions?.flatMap(({ flaw }) => flaw ?? []) ?? options.flaws ?? allFlaws;
  const flaws = kinds.includes("wrong") ? [...new Set(wanted)].filter((flaw) => allFlaws.includes(flaw)) : [];
  return { kinds: kinds.filter((kind) => kind !== "wrong" || flaws.length > 0), flaws };
}

/** Returns the limits of valid operations. */
export function limitsOf({ maxBytes }: OperationsOptions, limits: ChainLimits): ChainLimits {
  return { ...limits, messageBytes: Math.min(maxBytes ?? limits.messageBytes, limits.messageBytes) };
}

/**
 * The workload's own wallets. Each runs one operation at a time, and has enough money for several bursts of
 * transactions.
 */
export const OPERATION_WALLETS = Array.from({ length: WALLET_COUNT }, (_, index) => ({
  name: `operations-${index}`,
  notes: [100_000_000],
}));

import * as v from "valibot";
import type { ChainFeature } from "../../model/operations.ts";
import { wholeFromOne } from "../../model/plan.ts";
import { notNegative, positive } from "../../plan/bounds.ts";

/** The kinds of operation, each with what a chain needs for it. */
export const OPERATION_NEEDS = {
  payment: null,
  split: null,
  join: null,
  chain: null,
  rivals: null,
  repeat: null,
  message: null,
  "large-message": null,
  configuration: "channels",
  deposit: "channels",
  withdrawal: "channels",
  declaration: "declarations",
  funded: "funding",
  claim: "node-wallet",
  wrong: null,
  "byte-burst": null,
  "count-burst": null,
} as const satisfies Record<string, ChainFeature | null>;
export type OperationKind = keyof typeof OPERATION_NEEDS;
export const OPERATION_KINDS = Object.keys(OPERATION_NEEDS) as OperationKind[];

/** These fill whole blocks, which delays all other traffic. So a scenario must ask for them. */
export const BURSTS: readonly OperationKind[] = ["byte-burst", "count-burst"];

/** The ways in which a transaction can be wrong, each with what a chain needs for it. */
export const FLAW_NEEDS = {
  "wrong-owner": null,
  overspend: null,
  "input-twice": null,
  "spent-input": null,
  "unknown-input": null,
  "no-inputs": null,
  "zero-output": null,
  "forged-message": null,
  "foreign-author": null,
  "unknown-parent": null,
  "no-fee": "fees",
  "too-many-outputs": "excess",
  "too-many-messages": "excess",
  "message-too-long": "excess",
  "larger-than-block": "excess",
  "zero-threshold": "channels",
  "no-keys": "channels",
  "too-few-signatures": "channels",
  "foreign-signature": "channels",
  "index-twice": "channels",
  "index-beyond-keys": "channels",
  "unknown-channel": "channels",
  "spend-deposit": "channels",
  "no-notes": "channel-notes",
  "note-twice": "channel-notes",
  "foreign-notes": "channel-notes",
  "channel-overspend": "channel-notes",
  "unknown-declaration": "declarations",
} as const satisfies Record<string, ChainFeature | null>;
export type Flaw = keyof typeof FLAW_NEEDS;
export const FLAWS = Object.keys(FLAW_NEEDS) as Flaw[];

const someOf = <T extends string>(all: readonly T[]) =>
  v.optional(v.nullable(v.pipe(v.array(v.picklist(all)), v.minLength(1))), null);

/** Options of the workload that sends all kinds of transaction, in all sizes. */
export const OperationsOptionsSchema = v.strictObject({
  /** Operations per block. One operation can have several transactions. */
  rate: v.optional(positive, 1),
  /** The kinds to send. null means all that the chain has, except bursts. */
  kinds: someOf(OPERATION_KINDS),
  /** The flaws of the kind `wrong`. null means all that the chain can have. */
  flaws: someOf(FLAWS),
  /** The size of the longest valid message in bytes. null means the node's limit. */
  maxBytes: v.optional(v.nullable(wholeFromOne), null),
  /** Times in which no operation begins, counted from the start of the drive. */
  idle: v.optional(v.array(v.strictObject({ atMs: notNegative, forMs: positive })), []),
});
export type OperationsOptions = v.InferOutput<typeof OperationsOptionsSchema>;

/** Returns the names that a chain with these features can carry. */
export function carried<Name extends string>(
  needs: Readonly<Record<Name, ChainFeature | null>>,
  features: readonly ChainFeature[],
): Name[] {
  return (Object.keys(needs) as Name[]).filter((name) => {
    const need: ChainFeature | null = needs[name];
    return need === null || features.includes(need);
  });
}

export function kindsOf({ kinds }: OperationsOptions, features: readonly ChainFeature[]): readonly OperationKind[] {
  return kinds ?? carried(OPERATION_NEEDS, features).filter((kind) => !BURSTS.includes(kind));
}

/** Returns the kinds and flaws of these options that a chain with these features can carry. */
export function sendable(options: OperationsOptions, features: readonly ChainFeature[]) {
  const [allKinds, allFlaws] = [carried(OPERATION_NEEDS, features), carried(FLAW_NEEDS, features)];
  const kinds = kindsOf(options, features).filter((kind) => allKinds.includes(kind));
  const flaws = kinds.includes("wrong") ? (options.flaws ?? allFlaws).filter((flaw) => allFlaws.includes(flaw)) : [];
  return { kinds: kinds.filter((kind) => kind !== "wrong" || flaws.length > 0), flaws };
}

/** The workload's own wallets. Each carries one operation at a time, and can pay for some bursts. */
export const OPERATION_WALLETS = Array.from({ length: 8 }, (_, index) => ({
  name: `operations-${index}`,
  notes: [100_000_000],
}));

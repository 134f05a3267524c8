import type { ChainFeature, ChainLimits } from "../../../model/operations.ts";
import type { ActionRun } from "./action-run.ts";
import type { ChannelAct, Flaw } from "./flaws.ts";

/** The size parameters of an operation. Each kind defines their meaning. The limit of `bytes` can depend on `count`. */
export const SIZES = ["count", "bytes", "amount"] as const;
export type SizeName = (typeof SIZES)[number];

/** Whether an invalid transaction is sent before its valid copy (its twin), or while that copy is pending. */
export const ORDERS = ["before", "after"] as const;

/** The sizes of one operation. Those that its kind doesn't have are 0. */
export type Details = Readonly<Record<SizeName, number>> & {
  readonly flaw?: Flaw | undefined;
  readonly in?: ChannelAct | undefined;
  readonly order?: (typeof ORDERS)[number] | undefined;
  readonly by?: "gossip" | undefined;
};

export interface Size {
  /** The minimum, which is also the default. */
  readonly least: number;
  /**
   * Returns the maximum.
   * @param limits the chain's limits, with the workload's own limit on messages
   */
  most(limits: ChainLimits, count: number): number;
}

/** Defines a kind of operation. */
export interface KindOfOperation {
  /** The chain feature that the operation needs. Null if every node accepts it, including the embedded node. */
  readonly needs: ChainFeature | null;
  readonly alsoNeeds?: ChainFeature;
  readonly sizes: Readonly<Partial<Record<SizeName, Size>>>;
  /** Set if the operation fills whole blocks and so delays other traffic. It is sent only if a scenario asks for it. */
  readonly isBurst?: true;
  /**
   * Set if the operation holds its wallet until a later epoch or a restart. It is sent only if a scenario asks for it.
   */
  readonly isSlow?: true;
  /** Describes the operation as a lower-case imperative: "pay 5 tokens to another wallet". */
  words(details: Details): string;
  /** Sends the operation, after any transactions that it needs. It depends on no other action. */
  run(action: ActionRun, details: Details): Promise<void>;
}

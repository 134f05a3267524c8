import type { ChainFeature, ChainLimits } from "../../model/operations.ts";
import type { ActionRun } from "./action-run.ts";
import type { ChannelAct, Flaw } from "./flaws.ts";

/** The numbers that an operation can have. Each kind says what they count. The limit of `bytes` can depend on `count`. */
export const SIZES = ["count", "bytes", "amount"] as const;
export type SizeName = (typeof SIZES)[number];

/** Whether a wrong transaction is sent before its valid twin, or while that is pending. */
export const ORDERS = ["before", "after"] as const;

/** The sizes of one operation. Those that its kind doesn't have are 0. */
export type Details = Readonly<Record<SizeName, number>> & {
  readonly flaw?: Flaw | undefined;
  readonly in?: ChannelAct | undefined;
  readonly order?: (typeof ORDERS)[number] | undefined;
};

export interface Size {
  /** Also the size of an action that names none. */
  readonly least: number;
  /** @param limits those of the chain, with the workload's own limit on messages */
  most(limits: ChainLimits, count: number): number;
}

/** Defines a kind of operation. */
export interface KindOfOperation {
  readonly needs: ChainFeature | null;
  readonly sizes: Readonly<Partial<Record<SizeName, Size>>>;
  /** Set if it fills whole blocks, which delays all other traffic. A scenario must then ask for it. */
  readonly isBurst?: true;
  /** Says what it does, as an order in lower case: "pay 5 tokens to another wallet". */
  words(details: Details): string;
  /** Sends it, and first all that it needs. It relies on no other action. */
  run(action: ActionRun, details: Details): Promise<void>;
}

import {
  byteBurst,
  configuration,
  deposit,
  largeMessage,
  message,
  sequencers,
  threadBurst,
  withdrawal,
} from "./channels.ts";
import { held } from "./held.ts";
import type { KindOfOperation } from "./kind.ts";
import { reward, unlock } from "./later-epochs.ts";
import {
  chain,
  claim,
  countBurst,
  declaration,
  funded,
  join,
  payment,
  repeat,
  reversedChain,
  rivals,
  split,
} from "./payments.ts";
import { wrong } from "./wrong.ts";

/** The kinds of operation, by the names that scenarios use. */
export const KINDS = {
  payment,
  split,
  join,
  chain,
  "reversed-chain": reversedChain,
  rivals,
  repeat,
  message,
  "large-message": largeMessage,
  configuration,
  deposit,
  withdrawal,
  declaration,
  funded,
  claim,
  wrong,
  "byte-burst": byteBurst,
  "count-burst": countBurst,
  "thread-burst": threadBurst,
  sequencers,
  unlock,
  reward,
  held,
} as const satisfies Record<string, KindOfOperation>;

export type OperationKind = keyof typeof KINDS;
export const OPERATION_KINDS = Object.keys(KINDS) as OperationKind[];
/** The kinds that a workload sends if its scenario names none. */
export const USUAL_KINDS = OPERATION_KINDS.filter((kind) => !KINDS[kind].isBurst && !KINDS[kind].isSlow);

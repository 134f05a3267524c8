import type { LedgerRules } from "../machine/ledger-rules.ts";
import { createMachine } from "../machine/machine.ts";
import { createSharedMemo, type SharedMemo } from "../machine/shared-memo.ts";
import type { Machine, MachineConfig, Snapshot } from "../machine/types.ts";
import { Equivocates, WithholdsBlocks } from "./blocks.ts";
import {
  ChangesOldBlocks,
  CutsHeaders,
  configOf,
  Dozes,
  ForgetsFinalBlock,
  GarblesFinalStream,
  LosesOldBlocks,
  MisdatesBlock,
  StartsWrong,
  StepsBack,
  snapshotOf,
} from "./broken-rules.ts";
import { LiesAboutHeight, ServesOldTip } from "./chain.ts";
import type { Disguised } from "./disguise.ts";
import { BansPeersAfterPause, LeaksImportWorkers, SkipsStoringDownload } from "./latent-bugs.ts";
import { LogsErrors, PanicsInTask } from "./log-lines.ts";
import type { Misbehaviour, MisbehaviourOf } from "./misbehaviour.ts";
import { CorruptsShares, LosesShares, WithholdsShares } from "./shares.ts";
import { Stalls } from "./stall.ts";
import {
  DOUBLE_SPENDING,
  DropsTransactions,
  IgnoresGossipedTransactions,
  LosesAbandonedTransactions,
  WithholdsTransactions,
} from "./transactions.ts";
import {
  FailsBalances,
  FailsStatuses,
  ForgetsStatuses,
  HasOtherRules,
  HidesPending,
  IgnoresNamedBlock,
  KeepsIncluded,
  KeepsSpentNotes,
  LagsChannelTips,
  MINTING,
  MiscountsBalances,
  MiscountsPending,
  REPEATING,
} from "./wrong-ledgers.ts";

export interface NodeMachineConfig extends MachineConfig {
  /** The node is honest if this is absent. */
  readonly misbehave?: Misbehaviour;
}

const DISGUISES: {
  readonly [K in Misbehaviour["kind"]]: new (
    node: Disguised,
    settings: MisbehaviourOf<K>,
  ) => Machine;
} = {
  "withhold-blocks": WithholdsBlocks,
  "stop-leading": StartsWrong,
  "drop-transactions": DropsTransactions,
  "withhold-transactions": WithholdsTransactions,
  "ignore-gossiped-transactions": IgnoresGossipedTransactions,
  "lose-abandoned-transactions": LosesAbandonedTransactions,
  equivocate: Equivocates,
  "serve-old-tip": ServesOldTip,
  "lie-about-height": LiesAboutHeight,
  "forget-recent-blocks": StartsWrong,
  "forget-final-block": ForgetsFinalBlock,
  "misplace-final-block": StartsWrong,
  "step-back": StepsBack,
  "keep-first-branch": StartsWrong,
  "lead-rarely": StartsWrong,
  "build-on-old-block": StartsWrong,
  "fail-statuses": FailsStatuses,
  "fail-balances": FailsBalances,
  "run-ahead": StartsWrong,
  "misdate-block": MisdatesBlock,
  "cut-headers": CutsHeaders,
  "lose-old-blocks": LosesOldBlocks,
  "change-old-blocks": ChangesOldBlocks,
  "skip-final-blocks": GarblesFinalStream,
  "repeat-final-blocks": GarblesFinalStream,
  doze: Dozes,
  "accept-double-spends": HasOtherRules,
  "include-twice": HasOtherRules,
  "mint-value": HasOtherRules,
  "miscount-balances": MiscountsBalances,
  "keep-spent-notes": KeepsSpentNotes,
  "keep-included": KeepsIncluded,
  "forget-statuses": ForgetsStatuses,
  "lag-channel-tips": LagsChannelTips,
  "hide-pending": HidesPending,
  "miscount-pending": MiscountsPending,
  "ignore-named-block": IgnoresNamedBlock,
  "lose-shares": LosesShares,
  "corrupt-shares": CorruptsShares,
  "withhold-shares": WithholdsShares,
  stall: Stalls,
  "hang-at-stop": StartsWrong,
  "crash-at-stop": StartsWrong,
  "panic-in-task": PanicsInTask,
  "keep-logging-errors": LogsErrors,
  "ban-peers-after-pause": BansPeersAfterPause,
  "skip-storing-download": SkipsStoringDownload,
  "leak-import-workers": LeaksImportWorkers,
  "trust-blocks": StartsWrong,
};

const OTHER_RULES: Partial<Record<Misbehaviour["kind"], LedgerRules>> = {
  "accept-double-spends": DOUBLE_SPENDING,
  "include-twice": REPEATING,
  "mint-value": MINTING,
};

/** Like `createMachine`, but wraps the state machine if the node is configured to misbehave. */
export function createNodeMachine(
  given: NodeMachineConfig,
  snapshot: Snapshot | null,
  now: number,
  memo: SharedMemo = createSharedMemo(),
): Machine {
  const { misbehave } = given;
  const config =
    misbehave?.kind === "lose-abandoned-transactions" ? { ...given, losesAbandoned: true as const } : given;
  // Results computed under different ledger rules must not be shared with honest nodes.
  const rules = misbehave && OTHER_RULES[misbehave.kind];
  const machine = rules
    ? createMachine(config, snapshot, now, createSharedMemo(), rules)
    : createMachine(configOf(config, misbehave), snapshotOf(snapshot, misbehave), now, memo);
  return misbehave ? disguise({ machine, config }, misbehave.kind, misbehave) : machine;
}

function disguise<K extends Misbehaviour["kind"]>(node: Disguised, kind: K, settings: MisbehaviourOf<K>): Machine {
  return new DISGUISES[kind](node, settings);
}

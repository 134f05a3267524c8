import { Machine } from "../machine/machine.ts";
import type { MachineConfig, Snapshot } from "../machine/types.ts";
import type { LedgerRules, SharedMemo } from "../machine/verifier.ts";
import { Equivocates, LiesAboutHeight, ServesOldTip, WithholdsBlocks } from "./blocks.ts";
import {
  ChangesOldBlocks,
  CutsHeaders,
  configOf,
  ForgetsFinalBlock,
  GarblesFinalStream,
  LosesOldBlocks,
  MisdatesBlock,
  StepsBack,
  snapshotOf,
} from "./broken-rules.ts";
import { Disguise } from "./disguise.ts";
import { Dozes, LogsErrors, PanicsInTask, Stalls } from "./failing-tasks.ts";
import { BansPeersAfterPause, LeaksImportWorkers, SkipsStoringDownload } from "./latent-bugs.ts";
import type { Misbehaviour, MisbehaviourOf } from "./misbehaviour.ts";
import { CorruptsShares, LosesShares, WithholdsShares } from "./shares.ts";
import {
  DOUBLE_SPENDING,
  DropsTransactions,
  IgnoresGossipedTransactions,
  WithholdsTransactions,
} from "./transactions.ts";
import {
  FailsBalances,
  FailsStatuses,
  ForgetsStatuses,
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

type Arguments = ConstructorParameters<typeof Machine>;

/** The plain {@link Disguise} serves where the configuration, the snapshot, the rules or the host do all the work. */
const DISGUISES: {
  readonly [K in Misbehaviour["kind"]]: new (
    settings: MisbehaviourOf<K>,
    ...machine: Arguments
  ) => Machine;
} = {
  "withhold-blocks": WithholdsBlocks,
  "stop-leading": Disguise,
  "drop-transactions": DropsTransactions,
  "withhold-transactions": WithholdsTransactions,
  "ignore-gossiped-transactions": IgnoresGossipedTransactions,
  "lose-abandoned-transactions": Disguise,
  equivocate: Equivocates,
  "serve-old-tip": ServesOldTip,
  "lie-about-height": LiesAboutHeight,
  "forget-recent-blocks": Disguise,
  "forget-final-block": ForgetsFinalBlock,
  "misplace-final-block": Disguise,
  "step-back": StepsBack,
  "keep-first-branch": Disguise,
  "lead-rarely": Disguise,
  "build-on-old-block": Disguise,
  "fail-statuses": FailsStatuses,
  "fail-balances": FailsBalances,
  "run-ahead": Disguise,
  "misdate-block": MisdatesBlock,
  "cut-headers": CutsHeaders,
  "lose-old-blocks": LosesOldBlocks,
  "change-old-blocks": ChangesOldBlocks,
  "skip-final-blocks": GarblesFinalStream,
  "repeat-final-blocks": GarblesFinalStream,
  doze: Dozes,
  "accept-double-spends": Disguise,
  "include-twice": Disguise,
  "mint-value": Disguise,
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
  "hang-at-stop": Disguise,
  "crash-at-stop": Disguise,
  "panic-in-task": PanicsInTask,
  "keep-logging-errors": LogsErrors,
  "ban-peers-after-pause": BansPeersAfterPause,
  "skip-storing-download": SkipsStoringDownload,
  "leak-import-workers": LeaksImportWorkers,
  "trust-blocks": Disguise,
};

const OTHER_RULES: Partial<Record<Misbehaviour["kind"], LedgerRules>> = {
  "accept-double-spends": DOUBLE_SPENDING,
  "include-twice": REPEATING,
  "mint-value": MINTING,
};

/** Creates a node's state machine, which misbehaves if the node is configured to. */
export function createNodeMachine(
  config: NodeMachineConfig,
  snapshot: Snapshot | null,
  now: number,
  memo?: SharedMemo,
): Machine {
  const { misbehave } = config;
  if (!misbehave) return new Machine(config, snapshot, now, memo);
  const rules = OTHER_RULES[misbehave.kind];
  // Results computed under different ledger rules must not be shared with honest nodes.
  const shared = rules ? undefined : memo;
  return disguise(misbehave.kind, misbehave, [
    configOf(config, misbehave),
    snapshotOf(snapshot, misbehave),
    now,
    shared,
    rules,
  ]);
}

function disguise<K extends Misbehaviour["kind"]>(kind: K, settings: MisbehaviourOf<K>, machine: Arguments): Machine {
  return new DISGUISES[kind](settings, ...machine);
}

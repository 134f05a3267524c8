import { createMachine } from "../machine/machine.ts";
import { createSharedMemo, type SharedMemo } from "../machine/shared-memo.ts";
import type { Machine, MachineConfig, Snapshot } from "../machine/types.ts";
import { Equivocates, StopsLeading, WithholdsBlocks, withoutLeading } from "./blocks.ts";
import { LiesAboutHeight, ServesOldTip } from "./chain.ts";
import type { Disguised } from "./disguise.ts";
import { BansPeersAfterPause, LeaksImportWorkers, SkipsStoringDownload } from "./latent-bugs.ts";
import type { Misbehaviour, MisbehaviourOf } from "./misbehaviour.ts";
import { CorruptsShares, LosesShares, WithholdsShares } from "./shares.ts";
import { Stalls } from "./stall.ts";
import { AcceptsDoubleSpends, DOUBLE_SPENDING, DropsTransactions } from "./transactions.ts";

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
  "stop-leading": StopsLeading,
  "drop-transactions": DropsTransactions,
  equivocate: Equivocates,
  "serve-old-tip": ServesOldTip,
  "lie-about-height": LiesAboutHeight,
  "accept-double-spends": AcceptsDoubleSpends,
  "lose-shares": LosesShares,
  "corrupt-shares": CorruptsShares,
  "withhold-shares": WithholdsShares,
  stall: Stalls,
  "ban-peers-after-pause": BansPeersAfterPause,
  "skip-storing-download": SkipsStoringDownload,
  "leak-import-workers": LeaksImportWorkers,
};

/** Like `createMachine`, but wraps the state machine if the node is configured to misbehave. */
export function createNodeMachine(
  config: NodeMachineConfig,
  snapshot: Snapshot | null,
  now: number,
  memo: SharedMemo = createSharedMemo(),
): Machine {
  const { misbehave } = config;
  // Results computed under different ledger rules must not be shared with honest nodes.
  const machine =
    misbehave?.kind === "accept-double-spends"
      ? createMachine(config, snapshot, now, createSharedMemo(), DOUBLE_SPENDING)
      : createMachine(config, withoutLeading(snapshot, misbehave), now, memo);
  return misbehave ? disguise({ machine, config }, misbehave.kind, misbehave) : machine;
}

function disguise<K extends Misbehaviour["kind"]>(node: Disguised, kind: K, settings: MisbehaviourOf<K>): Machine {
  return new DISGUISES[kind](node, settings);
}

import type { RunningNode } from "../../model/backend/cluster.ts";
import type { ChainInfo } from "../../model/chain/types.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { BlockFeed } from "../../model/feed.ts";
import type { ChainLedger, LedgerReader } from "../../model/node/chain-ledger.ts";
import type { CallOptions } from "../../model/node/node-client.ts";
import type { Metric, Violation } from "../../model/verdict.ts";
import type { LedgerRuleId } from "../ledger.rules.ts";
import type { RecentActivity } from "./recent-activity.ts";
import type { BlockPlace, ModelState } from "./state.ts";

/** The context for auditing one node: its current tip, and the model's ledger at that tip. */
export interface Visit {
  readonly name: string;
  readonly node: RunningNode;
  readonly info: ChainInfo;
  readonly state: ModelState;
  /** The model's states at the tip and at its ancestors, newest first, as far as they are kept. */
  readonly line: readonly ModelState[];
  /** The height of the node's last final block. The node keeps no ledger state for lower blocks. */
  readonly finalHeight: number;
  readonly ledger: ChainLedger;
  readonly reader: LedgerReader;
  readonly options: CallOptions;
  readonly feed: BlockFeed;
  readonly activity: RecentActivity;
  readonly timeline: Timeline;
}

/**
 * A difference in an answer that names no tip, or that a node may correct a moment after a new block. It counts only if
 * a later visit finds it again.
 */
export interface Doubt {
  /** The transaction, key, channel or declaration that it is about. */
  readonly subject: string;
  readonly finding: Violation;
}

/** @param block the first block at which the model and the node differ */
export function findingOn(
  { name }: Pick<Visit, "name">,
  kind: LedgerRuleId,
  text: string,
  block: BlockPlace,
  fields: Readonly<Record<string, Metric>> = {},
): Violation {
  return { kind, text: `${name} ${text}`, node: name, fields: { block: block.id, height: block.height, ...fields } };
}

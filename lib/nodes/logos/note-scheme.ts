/** How a generation of the node represents money: as open notes, or as commitments and nullifiers. */

import type { Clock } from "../../core/clock.ts";
import type { HeaderId, MessageId, NoteId } from "../../model/chain/types.ts";
import type { Json } from "../../model/json.ts";
import type { DecodedBlock, LedgerReader, Operation } from "../../model/node/chain-ledger.ts";
import type { LedgerClient } from "../../model/node/ledger.ts";
import type { CallOptions, NodeClient, Transport } from "../../model/node/node-client.ts";
import type { ServiceClient } from "../../model/node/node-services.ts";
import type { Act, ChainFeature, ChainLimits, OperationsClient } from "../../model/operations.ts";
import type { PrivateNote } from "../../model/snapshot.ts";
import type { Caller } from "../client/caller.ts";
import type { NetworkPlan } from "../real/network.ts";
import type { KeyRule } from "./keys.ts";

export interface NoteScheme {
  readonly keyRule: KeyRule;
  /** The features of operations that no build with these notes has. */
  readonly lacks: readonly ChainFeature[];
  /** The most notes that one transfer spends and makes, and the most transfers of one transaction. */
  readonly limits: Pick<ChainLimits, "inputs" | "outputs"> & { readonly transfers: number };
  /** Returns the id of a message, which the channel's next message names as its parent. */
  messageId(act: Extract<Act, { type: "message" }>): MessageId;
  /** Returns the effects of the genesis in a deployment file. */
  genesisOf(deployment: Json): readonly Operation[];
  /** Starts to keep the secrets of one network's notes. Absent if the chain shows all that there is to know. */
  keep?(network: KeptNetwork): NoteKeeper;
}

export interface KeptNetwork {
  readonly plan: NetworkPlan;
  readonly deployment: Json;
  /** Null if another tool has made the genesis. */
  readonly genesisId: HeaderId | null;
  readonly clock: Clock;
  /** The notes of the runs that made the snapshot from which this one starts. */
  readonly saved: readonly PrivateNote[];
}

/** Replaces the parts of the nodes' clients that assume open notes. */
export interface NoteKeeper {
  /** Makes a running node known, so that it learns of new notes. */
  connect(caller: Caller): void;
  /** Records that a node has lost its stored state. */
  forget(node: string): void;
  /** Reads from a patch of a node's configuration which keys the node pays its mined rewards to by itself. */
  notePatch(node: string, patch: Json): void;
  /** Returns the notes that the run has made, for a snapshot. */
  save(): readonly PrivateNote[];
  /** Returns the note that an input of a transfer stands for. */
  noteOf(input: string): NoteId;
  client(caller: Caller, open: NodeClient): Partial<NodeClient>;
  ledger(caller: Caller, open: LedgerClient): Partial<LedgerClient>;
  operations(caller: Caller, open: OperationsClient): Partial<OperationsClient>;
  services(caller: Caller, open: ServiceClient, signal: AbortSignal): Partial<ServiceClient>;
  reader(caller: Caller, open: PricingReader): Partial<LedgerReader>;
}

export interface PricingReader extends LedgerReader {
  /** Returns the prices that a block's transactions paid, if the node still tells them. */
  prices(
    block: Pick<DecodedBlock, "id" | "parent">,
    isLive: boolean,
    options: CallOptions,
  ): Promise<DecodedBlock["prices"]>;
}

/** The connection to a node carries its network's keeper, because every client is made from a connection alone. */
export interface KeptTransport extends Transport {
  readonly keeper?: NoteKeeper | undefined;
}

export function keeperOf({ transport }: Caller): NoteKeeper | undefined {
  return (transport as KeptTransport).keeper;
}

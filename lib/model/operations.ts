/** The types with which workloads describe any transaction. A node kind only prices, encodes and signs it. */

import type { RunningNode } from "./backend/cluster.ts";
import type { Signer } from "./chain/keys.ts";
import type { ChannelId, HeaderId, Hex32, MessageId, NotePublicKey, TxHash } from "./chain/types.ts";
import type { Output, OwnedNote } from "./node/ledger.ts";
import type { NodeResponse } from "./node/node-client.ts";

/** A signature by one of a channel's keys. `index` is that key's place in the channel's configuration. */
export interface ChannelSignature {
  readonly index: number;
  readonly signer: Signer;
}

interface InChannel {
  readonly channel: ChannelId;
  readonly signatures: readonly ChannelSignature[];
}

/** One operation of a transaction. The key that a note names signs for it. */
export type Act =
  | {
      readonly type: "transfer";
      readonly inputs: readonly OwnedNote[];
      readonly outputs: readonly Output[];
      /** The wallet that sends the transfer. It signs if there are no inputs. */
      readonly author?: NotePublicKey;
      /**
       * Makes the transfer invalid. With `none`, it gets no proof. With a signer, it gets the kind of proof that a
       * message would have, signed by that key.
       */
      readonly wrongProof?: "none" | Signer;
    }
  | {
      readonly type: "message";
      readonly channel: ChannelId;
      readonly parent: MessageId;
      readonly inscription: Uint8Array;
      readonly signer: Signer;
      /**
       * The operation that reconfigured the channel after the message `parent`, if there was one. Some builds of the
       * node treat that operation as the channel's latest message.
       */
      readonly configured?: Act | undefined;
    }
  /**
   * Sets a channel's keys. `threshold` of these keys must sign each later reconfiguration, and each operation that
   * moves the channel's notes.
   */
  | ({
      readonly type: "configure";
      readonly keys: readonly Hex32[];
      readonly threshold: number;
      /** The number of signatures needed to move the channel's notes, if it differs from `threshold`. */
      readonly transferThreshold?: number;
      /**
       * The next key gets its turn after `timeframe` slots, or after `timeout` slots without a message. By default,
       * only the first key writes.
       */
      readonly turns?: { readonly timeframe: number; readonly timeout: number } | undefined;
      /** The channel's latest configuration, if it has one. */
      readonly after?: Act | undefined;
    } & InChannel)
  | { readonly type: "deposit"; readonly channel: ChannelId; readonly inputs: readonly OwnedNote[] }
  | ({ readonly type: "move"; readonly inputs: readonly OwnedNote[]; readonly outputs: readonly Output[] } & InChannel)
  | ({ readonly type: "withdraw"; readonly inputs: readonly OwnedNote[] } & InChannel)
  /** Locks a note for a provider, or withdraws that declaration. The provider has the address of the node `at`. */
  | {
      readonly type: "declare" | "retire";
      readonly note: OwnedNote;
      readonly provider: Signer;
      readonly at: RunningNode["bound"];
      /** The provider's ZK key, which signs too. By default, it is the key of the note. */
      readonly zkId?: NotePublicKey;
      /**
       * The nonce for a withdrawal. Set it if no node lists the declaration. By default, the node is asked for the
       * nonce.
       */
      readonly nonce?: number;
    };

/** The optional features of a chain. Every chain has transfers and messages. */
export type ChainFeature =
  | "fees"
  /** Channels have configurations, deposits and withdrawals. */
  | "channels"
  /** A channel holds the deposited notes themselves, rather than just a balance. */
  | "channel-notes"
  /** The signatures of a channel's keys are a list, in which a client can repeat one. */
  | "signature-lists"
  /** A client can write any transfer, also one that spends a pending note, or that no honest wallet would prove. */
  | "open-notes"
  | "declarations"
  /** A transaction may have no Ed25519 key of small order, no address with port 0, and no needless signature. */
  | "strict-forms"
  /** No two declarations share a provider or a ZK key. */
  | "unique-providers"
  /** The withdrawal of a declaration names the locked note. */
  | "withdrawal-notes"
  /** A node can choose the input notes for a client's payment. */
  | "funding"
  /** A node has a wallet, and claims rewards. */
  | "node-wallet"
  /** A mempool keeps a transaction that spends a note which the node doesn't know yet. */
  | "any-order"
  /** A client can write a transaction that exceeds the limits, or whose proofs don't fit its operations. */
  | "excess";

export interface ChainLimits {
  /** The most notes that one transfer spends or makes. */
  readonly inputs: number;
  readonly outputs: number;
  /** The most messages in a transaction that also has a transfer. */
  readonly messages: number;
  readonly messageBytes: number;
  readonly blockBytes: number;
  readonly blockTxs: number;
}

/** A signed transaction. */
export interface BuiltTx {
  readonly id: TxHash;
  /** The transaction in the form of its node kind. */
  readonly body: unknown;
  /** Returns the transaction as nodes gossip it. Absent if `body` is that form. */
  binary?(): Uint8Array;
  /** The number of proofs that the node made for this transaction. */
  readonly proofs?: number;
  /** Set if the proofs don't fit the operations on purpose. A node may then be unable to read the transaction. */
  readonly hasWrongProof?: true;
  /** Returns a note that one of the transaction's operations creates or releases. Each call computes a hash. */
  noteOf(act: number, output: number): OwnedNote;
}

/** A node's answer to a transaction. */
export type TxAnswer =
  | { readonly type: "accepted" }
  /**
   * `busy`: the node has no room or time for the transaction now. `refused`: the node rejects it, with the status that
   * its API uses for rejections. `unread`: the node doesn't know this format. `failed`: the node reports an internal
   * error.
   */
  | ({ readonly type: "busy" | "refused" | "unread" | "failed" } & NodeResponse);

/** A node's answer to a reward claim. `early`: no reward yet. `refused`: any other reason. `unread`: unknown format. */
export type ClaimAnswer =
  | { readonly type: "accepted"; readonly tx: TxHash }
  /** `hasNoReward` is set if the node's message is one that is known to mean that there is no reward to claim. */
  | { readonly type: "early" | "refused" | "unread"; readonly said: string; readonly hasNoReward?: true };

/** Writes transactions through one node. Its methods throw as those of the node's client do. */
export interface OperationsClient {
  /** Asks which of the chain's features this build lacks. Absent if builds don't differ in their operations. */
  lacks?(signal: AbortSignal): Promise<readonly ChainFeature[]>;
  /** Asks for the limits that the node applies now. Null if it doesn't tell them. */
  limits?(signal: AbortSignal): Promise<Pick<ChainLimits, "messageBytes" | "blockBytes" | "blockTxs"> | null>;
  /** Returns a function that computes a fee which is high enough for several price increases. */
  prices(signal: AbortSignal): Promise<(acts: readonly Act[]) => number>;
  build(acts: readonly Act[], signal: AbortSignal): Promise<BuiltTx>;
  submit(tx: BuiltTx, signal: AbortSignal): Promise<TxAnswer>;
  /** Lets the node's wallet choose the notes of a payment. */
  fund?(
    from: NotePublicKey,
    output: Output,
    signal: AbortSignal,
  ): Promise<
    | { readonly tx: BuiltTx; readonly inputs: readonly OwnedNote[]; readonly change: OwnedNote }
    | { readonly refusal: string }
  >;
  /** Lets the node claim the reward for one of its blocks. */
  claim?(signal: AbortSignal): Promise<ClaimAnswer>;
  /** Returns the reward note that a claim created in this block. Returns null if the node doesn't report it. */
  rewardOf?(claim: TxHash, block: HeaderId, signal: AbortSignal): Promise<OwnedNote | null>;
}

/** The details needed to send a transaction with `curl`, and to wait for its block. */
export interface OverHttp {
  /**
   * Returns the POST request that submits a transaction, and a text by which to recognise it in a block. Returns null
   * if a new network from the same plan wouldn't accept the transaction.
   */
  submission(tx: BuiltTx): { readonly path: string; readonly body: string; readonly mark: string } | null;
  /** The route that returns a node's tip and height. */
  readonly infoPath: string;
  /** Returns the request for a block. It is a POST if it has a body. */
  block(id: HeaderId): { readonly path: string; readonly body?: string };
}

/** The operations of one chain, for the named wallets. */
export interface ChainOperations {
  readonly features: readonly ChainFeature[];
  readonly limits: ChainLimits;
  /** Returns the id of a message, which is the parent of the channel's next message. */
  tipAfter(act: Extract<Act, { type: "message" }>): MessageId;
  readonly overHttp: OverHttp;
  at(node: RunningNode): OperationsClient;
}

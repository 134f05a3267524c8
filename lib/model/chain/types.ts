/**
 * The chain's data in memory: ids are lower-case hex, byte strings are `Uint8Array`, amounts are bigint. `json.ts`
 * converts them to and from the node's HTTP JSON, `binary.ts` to and from the bytes that are hashed and sent between
 * peers.
 */

/** 64 lower-case hex digits. */
export type Hex32 = string;
/** BLAKE2b-256 of a header's encoding. */
export type HeaderId = Hex32;
/** A transaction's hash, as a field element: little-endian hex. */
export type TxHash = Hex32;
/** A note's id, as a field element: little-endian hex. */
export type NoteId = Hex32;
/** A note owner's public key, as a field element: little-endian hex. */
export type NotePublicKey = Hex32;
/** BLAKE2b-256 of a channel operation's payload. */
export type MessageId = Hex32;
export type ChannelId = Hex32;
/** BLAKE2b-256 of a blob's commitments. */
export type BlobId = Hex32;

/** The id that means "none". It is the parent of the genesis, and of a channel's first message. */
export const ZERO_ID: Hex32 = "0".repeat(64);

export interface Note {
  readonly value: bigint;
  readonly pk: NotePublicKey;
}

export interface LedgerTx {
  readonly inputs: readonly NoteId[];
  readonly outputs: readonly Note[];
}

/** Opcode 0x00: writes a message to a channel. The first message creates the channel. */
export interface ChannelInscribe {
  readonly type: "inscribe";
  readonly channel: ChannelId;
  readonly inscription: Uint8Array;
  /** The channel's latest message, {@link ZERO_ID} for the first. */
  readonly parent: MessageId;
  /** The author's Ed25519 public key. */
  readonly signer: Hex32;
}

/** Opcode 0x01: writes a reference to a dispersed blob to a channel. */
export interface ChannelBlob {
  readonly type: "blob";
  readonly channel: ChannelId;
  readonly session: bigint;
  readonly blob: BlobId;
  /** Length of the data in bytes. */
  readonly blobSize: bigint;
  readonly storageGasPrice: bigint;
  readonly parent: MessageId;
  readonly signer: Hex32;
}

export type Op = ChannelInscribe | ChannelBlob;

export interface MantleTx {
  readonly ops: readonly Op[];
  readonly ledger: LedgerTx;
  readonly executionGasPrice: bigint;
  readonly storageGasPrice: bigint;
}

/** An operation's proof: a 64-byte Ed25519 signature of the transaction hash. Only the genesis has none. */
export type OpProof = { readonly type: "ed25519"; readonly signature: Uint8Array } | { readonly type: "none" };

export interface SignedTx {
  readonly tx: MantleTx;
  readonly opProofs: readonly OpProof[];
  /** 128 bytes: the owner's key (32), its signature (64) and zero padding (32). */
  readonly ledgerProof: Uint8Array;
}

export interface ProofOfLeadership {
  /** 128 bytes that prove that the leader won the slot: its key (32), the VRF proof (80) and zero padding. */
  readonly proof: Uint8Array;
  /** The first 32 bytes of the VRF output with the top three bits cleared, in little-endian hex. */
  readonly entropy: Hex32;
  /** Ed25519 public key that signs the header. */
  readonly leaderKey: Hex32;
  readonly voucher: Hex32;
}

export interface Header {
  readonly parent: HeaderId;
  readonly slot: number;
  /** Merkle root of the transactions' hashes. */
  readonly blockRoot: Hex32;
  readonly leadership: ProofOfLeadership;
}

export interface Block {
  readonly id: HeaderId;
  readonly header: Header;
  /** Ed25519 signature of the header id by the leader key. */
  readonly signature: Uint8Array;
  readonly txs: readonly SignedTx[];
}

/** A leader note of the genesis: the stake of one node. It can't be spent, so the stakes stay constant. */
export interface LeaderNote {
  readonly note: NoteId;
  readonly value: bigint;
  /** Ed25519 public key whose VRF draws tickets for this note. */
  readonly key: Hex32;
}

/** The data that all nodes of a network agree on before the first block. */
export interface Genesis {
  readonly id: HeaderId;
  readonly tx: SignedTx;
  /** The first outputs of the transaction, with the keys that own them. */
  readonly leaders: readonly LeaderNote[];
}

/** The consensus parameters, the same on every node. */
export interface ConsensusParams {
  /** Length of a slot in milliseconds. */
  readonly slotMs: number;
  /** The security parameter: a block is final once k blocks are built on top of it. */
  readonly k: number;
  /** The active slot coefficient: the probability that a slot has a leader, in (0, 1]. */
  readonly f: number;
  /** The rule that decides between two chains of equal length. */
  readonly tieBreak: "smaller-id" | "first-seen";
}

/** The parameters for encoding blobs and distributing shares, the same on every node. */
export interface DaParams {
  /** Shares per blob (n), one for each subnetwork. */
  readonly shares: number;
  /** Shares that are enough to recover a blob (m). */
  readonly needed: number;
  /** Names of the nodes in each subnetwork, by subnetwork (= share) index. */
  readonly members: readonly (readonly string[])[];
  /** Number of subnetworks that a node samples for each blob. */
  readonly samples: number;
}

/** One share of a blob with its proof against the commitments. */
export interface Share {
  readonly blob: BlobId;
  readonly index: number;
  readonly column: Uint8Array;
  /** Merkle path from the column to the root, leaf first. */
  readonly path: readonly Hex32[];
  readonly commitments: Commitments;
}

/** The data whose hash is a blob's id. */
export interface Commitments {
  readonly root: Hex32;
  readonly shares: number;
  readonly needed: number;
  /** Length of the data in bytes. */
  readonly size: number;
}

/** The state of a transaction at a node. */
export type TxStatus =
  /** `retained`: the mempool has given it up, but still knows it. `unread`: the node's answer has an unknown value. */
  | { readonly type: "pending" | "unknown" | "retained" | "unread" }
  | { readonly type: "in-block"; readonly block: HeaderId };

/** The response of `GET /cryptarchia/info`. */
export interface ChainInfo {
  readonly lib: HeaderId;
  readonly tip: HeaderId;
  /** Slot of the tip block. */
  readonly slot: number;
  readonly height: number;
  /** `Unknown` if a newer node reports a state that nomos-run doesn't know. */
  readonly mode: "Bootstrapping" | "Online" | "Unknown";
}

/** The result of a check, with the reason if it failed. */
export type Check = { readonly ok: true } | { readonly ok: false; readonly reason: string };

export function invalid(reason: string): Check {
  return { ok: false, reason };
}

/** A block that a node has applied, on any branch, and the node's tip afterwards. */
export interface AppliedBlock {
  readonly block: HeaderId;
  readonly parent: HeaderId;
  readonly tip: HeaderId;
}

import { hexToBytes } from "../../core/bytes.ts";
import { deriveBytes } from "../../core/random.ts";
import { type Signer, signerOf } from "./keys.ts";
import { openSignerOf } from "./open-signer.ts";
import { freshTxHash, ledgerHash, messageId, noteId, notePk, txHash } from "./suite.ts";
import type {
  BlobId,
  ChannelBlob,
  ChannelId,
  Hex32,
  LedgerTx,
  MantleTx,
  MessageId,
  Note,
  NoteId,
  NotePublicKey,
  Op,
  SignedTx,
  TxHash,
} from "./types.ts";

/**
 * The keys of a test network and the transactions that its clients send. All keys are derived from the run's public
 * seed, so they are not secret and have no value.
 */

/** A key pair that can own and spend notes. */
export interface Wallet {
  readonly signer: Signer;
  /** The public key that the wallet's notes name as their owner. */
  readonly pk: NotePublicKey;
}

/** Returns the Ed25519 secret of wallet `index`. */
export function walletSecret(seed: string, index: number): Uint8Array {
  return deriveBytes(seed, "wallet", index);
}

/** Returns the Ed25519 secret of the leader key of the node called `name`. */
export function leaderSecret(seed: string, name: string): Uint8Array {
  return deriveBytes(seed, "leader", name);
}

export function walletOf(secret: Uint8Array): Wallet {
  const signer = signerOf(secret);
  return { signer, pk: notePk(signer.key) };
}

/** A wallet's keys as plain data, for sending them to a thread. */
export interface WalletKeys {
  /** Ed25519 secret seed. */
  readonly secret: Uint8Array;
  /** The seed's Ed25519 public key. */
  readonly key: Hex32;
  /** True if the key must be protected, and false if anybody can derive it from the run's seed. */
  readonly isSecret: boolean;
}

/** Creates a wallet from its keys. Signing is ten times faster if the key needs no protection. */
export function walletWithKeys(keys: WalletKeys & { readonly pk?: NotePublicKey }): Wallet {
  const signer = keys.isSecret ? signerOf(keys.secret) : openSignerOf(keys.secret, keys.key);
  return { signer, pk: keys.pk ?? notePk(signer.key) };
}

let zeroKey: Signer | undefined;

/**
 * The signer of channel operations: the Ed25519 key of 32 zero bytes, as in the Rust framework. Its executors sign
 * every blob with this key, whatever signer the request names. So a channel for blobs must be opened with this key.
 */
export function channelSigner(): Signer {
  zeroKey ??= signerOf(new Uint8Array(32));
  return zeroKey;
}

/** Signs the operations with one key and the ledger part with another. Gas is free. */
export function signTx(ops: readonly Op[], opSigner: Signer, ledger: LedgerTx, owner: Signer): SignedTx {
  const tx: MantleTx = { ops, ledger, executionGasPrice: 0n, storageGasPrice: 0n };
  const message = hexToBytes(txHash(tx));
  const signature = owner.sign(message);
  const opSignature = opSigner === owner ? signature : opSigner.sign(message);
  return {
    tx,
    opProofs: ops.map(() => ({ type: "ed25519", signature: opSignature.slice() })),
    ledgerProof: ledgerProof(owner, signature),
  };
}

/** Returns a ledger proof: key, signature, and zeros up to the length of the real node's proof. */
function ledgerProof({ key }: Signer, signature: Uint8Array): Uint8Array {
  const proof = new Uint8Array(128);
  proof.set(hexToBytes(key));
  proof.set(signature, 32);
  return proof;
}

const NO_LEDGER: LedgerTx = { inputs: [], outputs: [] };

/**
 * Transfers notes of `wallet` to `outputs`. Inputs and outputs must have the same sum. `outputNotes(tx.ledger)` returns
 * the ids of the new notes.
 */
export function signTransfer(wallet: Wallet, inputs: readonly NoteId[], outputs: readonly Note[]): SignedTx {
  return signTx([], wallet.signer, { inputs, outputs }, wallet.signer);
}

/** A transfer in a chain of transfers, where each one spends the note that the previous one created. */
export interface RowTransfer {
  readonly signed: SignedTx;
  readonly tx: TxHash;
  /** The id of the note that the transfer creates. */
  readonly note: NoteId;
}

/** Transfers a whole note of `wallet` to `output`. Also returns the ids that the next transfer in the chain needs. */
export function signRowTransfer(wallet: Wallet, note: NoteId, output: Note): RowTransfer {
  const ledger: LedgerTx = { inputs: [note], outputs: [output] };
  const tx: MantleTx = { ops: [], ledger, executionGasPrice: 0n, storageGasPrice: 0n };
  const hash = freshTxHash(tx);
  const proof = ledgerProof(wallet.signer, wallet.signer.sign(hexToBytes(hash)));
  return {
    signed: { tx, opProofs: [], ledgerProof: proof },
    tx: hash,
    note: noteId(ledgerHash(ledger), 0, output.value, output.pk),
  };
}

/** Transfers a whole note of `wallet` to itself: the Rust framework's unit of load. */
export function signSelfTransfer(wallet: Wallet, note: NoteId, value: bigint): SignedTx {
  return signTransfer(wallet, [note], [{ value, pk: wallet.pk }]);
}

export interface InscriptionRequest {
  readonly channel: ChannelId;
  readonly inscription: Uint8Array;
  readonly parent: MessageId;
}

/** Returns a transaction with one inscription, signed by {@link channelSigner} by default. */
export function signInscription(request: InscriptionRequest, signer: Signer = channelSigner()): SignedTx {
  const op: Op = { type: "inscribe", ...request, signer: signer.key };
  return signTx([op], signer, NO_LEDGER, signer);
}

export interface BlobRequest {
  readonly channel: ChannelId;
  readonly parent: MessageId;
  readonly blob: BlobId;
  /** Length of the data in bytes. */
  readonly size: number;
}

/** Returns the operation with which an executor records a dispersed blob. */
function blobOp({ channel, parent, blob, size }: BlobRequest): ChannelBlob {
  return {
    type: "blob",
    channel,
    session: 0n,
    blob,
    blobSize: BigInt(size),
    storageGasPrice: 0n,
    parent,
    signer: channelSigner().key,
  };
}

/** Returns the transaction with which an executor writes a dispersed blob to its channel. */
export function signBlobOp(request: BlobRequest): SignedTx {
  const signer = channelSigner();
  return signTx([blobOp(request)], signer, NO_LEDGER, signer);
}

/**
 * Returns the id of the message that {@link signBlobOp} writes. It is the parent of the channel's next message and is
 * known before this one is included.
 */
export function blobMessageId(request: BlobRequest): MessageId {
  return messageId(blobOp(request));
}

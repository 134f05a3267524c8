/** Blocks and transactions in the format of the HTTP API and the deployment file. */

interface Transfer {
  opcode: 0;
  payload: { inputs: string[]; outputs: Output[] };
}

export interface Configuration {
  opcode: 16;
  payload: {
    channel: string;
    parent?: string;
    keys: string[];
    posting_timeframe: number;
    posting_timeout: number;
    configuration_threshold: number;
    transfer_threshold?: number;
    withdraw_threshold?: number;
  };
}

interface Inscription {
  opcode: 17;
  payload: { channel_id: string; inscription: string; parent: string; signer: string };
}

interface Deposit {
  opcode: 18;
  payload: { channel_id: string; inputs: string[]; metadata: number[] };
}

interface ChannelWithdrawal {
  opcode: 19;
  /** Release 0.2.0 uses the second form of the payload, with outputs and a nonce. */
  payload: { channel_id: string; inputs: string[] } | { channel_id: string; outputs: Output[]; withdraw_nonce: number };
}

interface ChannelTransfer {
  opcode: 20;
  payload: { channel_id: string; inputs: string[]; outputs: Output[] };
}

export interface Declaration {
  opcode: 32;
  payload: {
    service_type: "BN";
    locators: string[];
    provider_id: string;
    zk_id: string;
    locked_note_id?: string;
    service_note_id?: string;
  };
}

interface Withdrawal {
  opcode: 33;
  payload: { declaration_id: string; nonce: number; locked_note_id?: string; service_note_id?: string };
}

/** A claim of a leader's reward. The stand-in uses the block's voucher itself as the nullifier. */
interface Claim {
  opcode: 48;
  payload: { rewards_root: string; voucher_nullifier: string; pk: string };
}

export interface Output {
  value: number;
  pk: string;
}

export interface Note extends Output {
  /** Set while a channel holds the note. The channel's keys then control it instead of the owner. */
  channel?: string;
}

export type Operation =
  | Transfer
  | Configuration
  | Inscription
  | Deposit
  | ChannelWithdrawal
  | ChannelTransfer
  | Declaration
  | Withdrawal
  | Claim;

export interface ZkSignature {
  pi_a: string;
  pi_b: string;
  pi_c: string;
}

export type Proof =
  | { ZkSig: ZkSignature }
  | { Ed25519Sig: string }
  | { PoC: { proof: string } }
  | { ChannelMultiSigProof: { signatures: { signature: string; channel_key_index: number }[] } }
  | { ZkAndEd25519Sigs: { zk_sig: ZkSignature; ed25519_sig: string } };

export interface Transaction {
  hash: string;
  /** The digest of the fork that the transaction was submitted for. Absent if the node made it for its own fork. */
  digest?: string;
  ops: Operation[];
  proofs: Proof[];
}

export interface Header {
  id: string;
  parent_block: string;
  slot: number;
  body_root: string;
  proof_of_leadership: { proof: string; entropy_contribution: string; leader_key: string; voucher_cm: string };
}

export interface Block {
  header: Header;
  transactions: Transaction[];
}

/** Nobody checks the proofs of a genesis, so they are all zeros. */
export const ZERO_PROOF: ZkSignature = { pi_a: "00".repeat(32), pi_b: "00".repeat(64), pi_c: "00".repeat(32) };

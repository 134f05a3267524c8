/** The hashes, bytes and gas of transactions with private notes. */
import { Writer } from "../../../../model/chain/encoding.ts";
import {
  type ChannelId,
  type Hex32,
  type MessageId,
  type NoteId,
  type NotePublicKey,
  ZERO_ID,
} from "../../../../model/chain/types.ts";
import { elementFromHex, elementHex, elementOf } from "../../../real/keys.ts";
import { FIELD, poseidon2 } from "../../../real/poseidon2.ts";
import { encodeInscription } from "../../../real/transaction.ts";
import { domainHash } from "../../transactions/transaction.ts";

/** A spend may name a root for this many blocks after a block has replaced it. */
export const ROOT_WINDOW = 1_024;

/** The gas profile of the node's own standalone network. */
export const GAS = {
  transfer: 10,
  channel_config: 24,
  channel_inscribe: 26,
  channel_deposit: 26,
  channel_withdraw: 33,
  sdp_declare: 1_693,
  sdp_withdraw: 0,
  sdp_active: 15_117,
  claim_pow_reward: 1_506,
  kilobyte: 30,
  note_set: 8_961,
  proof: 4_177,
  root: 2_332,
  buffered: 60,
  nullifier: 1_758,
  commitment: 58,
  signature: 557,
  user_step: 28,
};

/** The secret content of a note, in the node's JSON format. */
export interface Opening {
  readonly value: number;
  readonly nonce: Hex32;
  readonly public_key: NotePublicKey;
  readonly stake_public_key: NotePublicKey;
}

const [COMMITMENT, NULLIFIER, NONCE] = ["NOTE_CM_V1", "NOTE_NF_V1", "NOTE_NONCE_V1"].map(elementOf) as [
  bigint,
  bigint,
  bigint,
];

export function openingOf(value: number, pk: NotePublicKey, nonce: bigint): Opening {
  return { value, nonce: elementHex(nonce), public_key: pk, stake_public_key: pk };
}

/** Returns the commitment that stands for a note in the chain. It serves as the note's id. */
export function commitmentOf({ value, nonce, public_key, stake_public_key }: Opening): NoteId {
  return elementHex(
    poseidon2([COMMITMENT, BigInt(value), ...[nonce, public_key, stake_public_key].map(elementFromHex)]),
  );
}

/** Returns the value that a transaction reveals when it spends a note. */
export function nullifierOf(note: NoteId, nullifierKey: bigint): Hex32 {
  return elementHex(poseidon2([NULLIFIER, elementFromHex(note), nullifierKey]));
}

/** Returns a note of the genesis, whose nonce anyone can derive. */
export function publicOpening(operation: Hex32, index: number, value: number, pk: NotePublicKey): Opening {
  const origin = elementFromHex(operation) % FIELD;
  return openingOf(value, pk, poseidon2([NONCE, origin, BigInt(index), BigInt(value), elementFromHex(pk)]));
}

export interface TransferPayload {
  readonly inputs: readonly Hex32[];
  readonly outputs: readonly NoteId[];
  readonly commitment_merkle_root: Hex32;
  readonly excess_value: number;
}

export function encodeTransfer({ inputs, outputs, commitment_merkle_root, excess_value }: TransferPayload): Uint8Array {
  const out = new Writer();
  for (const list of [inputs, outputs]) {
    out.u8(list.length % 256);
    for (const id of list) out.id(id);
  }
  return out.id(commitment_merkle_root).u64(excess_value).finish();
}

export const CONFIGURE = 16;

interface Message {
  readonly channel: ChannelId;
  readonly parent: MessageId;
  readonly inscription: Uint8Array;
  readonly signer: Hex32;
}

/** Encodes a message that carries no steps of a channel's program. */
export function encodeMessage({ channel, parent, inscription, signer }: Message): Uint8Array {
  return new Writer()
    .bytes(encodeInscription({ channel_id: channel, parent, inscription, signer }))
    .u16(0)
    .finish();
}

/**
 * Returns the operation that creates a channel for one signer. A channel must exist before its first message, so this
 * goes before that message, in the same transaction.
 */
export function channelOpening({ channel, signer }: Pick<Message, "channel" | "signer">) {
  return {
    opcode: CONFIGURE,
    bytes: new Writer().id(channel).id(ZERO_ID).u16(1).id(signer).u32(0).u32(0).u16(1).finish(),
    payload: {
      channel,
      parent: ZERO_ID,
      keys: [signer],
      posting_timeframe: 0,
      posting_timeout: 0,
      configuration_threshold: 1,
    },
  };
}

export const messageId = (domain: string, encoded: Uint8Array): MessageId => domainHash(domain, encoded);

/** The numbers that decide the cost of a transaction with messages and one transfer. */
export interface Shape {
  readonly inputs: number;
  readonly outputs: number;
  readonly messages: readonly Pick<Message, "inscription" | "parent">[];
}

/** The fixed sizes of a transaction, and of each operation with its opcode and proof. */
const BYTES = { head: 33, transfer: 171, message: 167, opening: 111, note: 32 };

export function costOf({ inputs, outputs, messages }: Shape): { readonly gas: number; readonly bytes: number } {
  const openings = messages.filter(({ parent }) => parent === ZERO_ID).length;
  const ofMessages = messages.reduce((sum, { inscription }) => sum + BYTES.message + inscription.length, 0);
  const bytes = BYTES.head + BYTES.transfer + BYTES.note * (inputs + outputs) + ofMessages + openings * BYTES.opening;
  const spending = GAS.transfer + GAS.proof + inputs * GAS.nullifier + outputs * GAS.commitment;
  const writing =
    messages.length * (GAS.channel_inscribe + GAS.signature) + openings * (GAS.channel_config + GAS.note_set);
  return { gas: spending + writing + Math.floor((GAS.kilobyte * bytes) / 1_000), bytes };
}

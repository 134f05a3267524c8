import { Writer } from "../../chain/encoding.ts";
import type { ChannelId, Hex32, MessageId, NoteId, NotePublicKey } from "../../chain/types.ts";

/** A note in the node's JSON format. */
export interface JsonNote {
  readonly value: number | bigint;
  readonly pk: NotePublicKey;
}

/** The notes that a transaction spends and creates. */
export interface JsonLedgerTx {
  readonly inputs: readonly NoteId[];
  readonly outputs: readonly JsonNote[];
}

/** A message on a channel. The two node generations encode its bytes differently in JSON. */
export interface Inscription<Bytes> {
  readonly channel_id: ChannelId;
  readonly inscription: Bytes;
  readonly parent: MessageId;
  readonly signer: Hex32;
}

export function encodeLedgerTx({ inputs, outputs }: JsonLedgerTx): Uint8Array {
  const out = new Writer().count(inputs.length, "inputs");
  for (const input of inputs) out.id(input);
  out.count(outputs.length, "outputs");
  for (const { value, pk } of outputs) out.u64(value).id(pk);
  return out.finish();
}

export function encodeInscription({ channel_id, inscription, parent, signer }: Inscription<Uint8Array>): Uint8Array {
  return new Writer().id(channel_id).u32(inscription.length).bytes(inscription).id(parent).id(signer).finish();
}

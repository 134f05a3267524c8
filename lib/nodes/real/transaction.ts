import { type Transfer, Writer, writeOpPayload } from "../../model/chain/encoding.ts";
import type { ChannelId, Hex32, MessageId } from "../../model/chain/types.ts";

/** The notes that a transaction spends and creates, in the node's JSON format. */
export type JsonLedgerTx = Transfer;
export type JsonNote = Transfer["outputs"][number];

/** A message on a channel. The two node generations encode its bytes differently in JSON. */
export interface Inscription<Bytes> {
  readonly channel_id: ChannelId;
  readonly inscription: Bytes;
  readonly parent: MessageId;
  readonly signer: Hex32;
}

/** A genesis of nomos nodes can have more than 255 outputs. They encode that count modulo 256, and so does this. */
export function encodeLedgerTx({ inputs, outputs }: JsonLedgerTx): Uint8Array {
  const out = new Writer().count(inputs.length, "inputs");
  for (const input of inputs) out.id(input);
  out.u8(outputs.length % 256);
  for (const { value, pk } of outputs) out.u64(value > Number.MAX_SAFE_INTEGER ? BigInt(value) : value).id(pk);
  return out.finish();
}

export function encodeInscription({ channel_id: channel, ...rest }: Inscription<Uint8Array>): Uint8Array {
  return writeOpPayload(new Writer(), { ...rest, type: "inscribe", channel }).finish();
}

import { type Transfer, Writer, writeLedgerTx, writeOpPayload } from "../../chain/encoding.ts";
import type { ChannelId, Hex32, MessageId } from "../../chain/types.ts";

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

export function encodeLedgerTx(ledger: JsonLedgerTx): Uint8Array {
  return writeLedgerTx(new Writer(), ledger).finish();
}

export function encodeInscription({ channel_id: channel, ...rest }: Inscription<Uint8Array>): Uint8Array {
  return writeOpPayload(new Writer(), { ...rest, type: "inscribe", channel }).finish();
}

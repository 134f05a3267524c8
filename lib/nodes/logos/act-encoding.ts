/** Writes the operations of `logos-blockchain-node` as JSON, and as the bytes that ids are computed from. */

import { Writer } from "../../chain/encoding.ts";
import type { NotePublicKey } from "../../chain/types.ts";
import { bytesToHex } from "../../core/bytes.ts";
import type { Output, OwnedNote } from "../../model/ledger.ts";
import type { Act, ChannelSignature } from "../../model/operations.ts";
import { quic } from "../real/network.ts";
import { encodeInscription, encodeLedgerTx } from "../real/transaction.ts";
import { encodeDeclaration, idOfDeclaration } from "./declarations.ts";
import { ECONOMY } from "./economy.ts";

/** The signatures that an operation needs. */
interface Signing {
  /** The keys for which the node's wallet proves. */
  readonly owners?: readonly NotePublicKey[];
  readonly signer?: ChannelSignature["signer"];
  readonly signatures?: readonly ChannelSignature[];
}

export interface EncodedAct extends Signing {
  readonly opcode: number;
  readonly payload: () => object;
  readonly bytes: Uint8Array;
  readonly gas: number;
  /** The notes that it makes. */
  readonly outputs?: readonly Output[];
}

const GAS = ECONOMY.gas_profile;
const idsOf = (notes: readonly OwnedNote[]) => notes.map(({ id }) => id);
const ownersOf = (notes: readonly OwnedNote[]) => notes.map(({ pk }) => pk);
const plain = (notes: readonly Output[]) => notes.map(({ value, pk }) => ({ value, pk }));

function withInputs(channel: string, notes: readonly OwnedNote[]): Writer {
  const out = new Writer().id(channel).count(notes.length, "inputs");
  for (const { id } of notes) out.id(id);
  return out;
}

export function encodeAct(act: Act): EncodedAct {
  switch (act.type) {
    case "transfer": {
      const payload = { inputs: idsOf(act.inputs), outputs: plain(act.outputs) };
      const { outputs } = payload;
      const owners = ownersOf(act.inputs);
      return { opcode: 0, payload: () => payload, bytes: encodeLedgerTx(payload), gas: GAS.transfer, owners, outputs };
    }
    case "message": {
      const { channel: channel_id, parent, inscription, signer } = act;
      const fields = { channel_id, inscription, parent, signer: signer.key };
      const payload = () => ({ ...fields, inscription: bytesToHex(inscription) });
      return { opcode: 17, payload, bytes: encodeInscription(fields), gas: GAS.channel_inscribe, signer };
    }
    case "configure": {
      const { channel, keys, threshold, signatures } = act;
      const out = new Writer().id(channel).u16(keys.length);
      for (const key of keys) out.id(key);
      // Without a timeframe and a timeout, the first key writes all messages.
      const bytes = out.u32(0).u32(0).u16(threshold).u16(threshold).finish();
      const turns = { posting_timeframe: 0, posting_timeout: 0 };
      const payload = () => ({
        channel,
        keys,
        ...turns,
        configuration_threshold: threshold,
        transfer_threshold: threshold,
      });
      return { opcode: 16, payload, bytes, gas: GAS.channel_config * signatures.length, signatures };
    }
    case "deposit": {
      const { channel, inputs } = act;
      const payload = () => ({ channel_id: channel, inputs: idsOf(inputs), metadata: [] });
      const bytes = withInputs(channel, inputs).u32(0).finish();
      return { opcode: 18, payload, bytes, gas: GAS.channel_deposit, owners: ownersOf(inputs), outputs: inputs };
    }
    case "withdraw": {
      const { channel, inputs, signatures } = act;
      const payload = () => ({ channel_id: channel, inputs: idsOf(inputs) });
      const gas = GAS.channel_withdraw * signatures.length;
      return { opcode: 19, payload, bytes: withInputs(channel, inputs).finish(), gas, signatures };
    }
    case "move": {
      const { channel, signatures } = act;
      const notes = { inputs: idsOf(act.inputs), outputs: plain(act.outputs) };
      const bytes = new Writer().id(channel).bytes(encodeLedgerTx(notes)).finish();
      const gas = GAS.channel_transfer * signatures.length;
      const payload = () => ({ channel_id: channel, ...notes });
      return { opcode: 20, payload, bytes, gas, signatures, outputs: notes.outputs };
    }
    case "declare":
    case "retire":
      return encodeProvider(act);
  }
}

function encodeProvider({ type, note, provider, at }: Extract<Act, { provider: unknown }>): EncodedAct {
  const fields = { locators: [quic(at.host, at.testingPort)] as const, provider_id: provider.key, zk_id: note.pk };
  // Each release reads one of the two names of the note, and ignores the other.
  const locked = { locked_note_id: note.id, service_note_id: note.id };
  const owners = [note.pk, fields.zk_id];
  if (type === "declare") {
    const bytes = encodeDeclaration({ ...fields, note: note.id }).subarray(1);
    const payload = () => ({ service_type: "BN", ...fields, ...locked });
    return { opcode: 32, payload, bytes, gas: GAS.sdp_declare, owners, signer: provider };
  }
  const id = idOfDeclaration(fields);
  const bytes = new Writer().id(id).u64(1).id(note.id).finish();
  const payload = () => ({ declaration_id: id, nonce: 1, ...locked });
  return { opcode: 33, payload, bytes, gas: GAS.sdp_withdraw, owners };
}

/** Returns the size of an operation with its opcode and its proof. */
export function sizeOf({ bytes, owners, signer, signatures }: EncodedAct): number {
  return 1 + bytes.length + (owners ? 128 : 0) + (signer ? 64 : 0) + (signatures ? 2 + 66 * signatures.length : 0);
}

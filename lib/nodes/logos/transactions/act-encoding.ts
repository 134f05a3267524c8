/** Writes the operations of `logos-blockchain-node` as JSON, and as the bytes that ids are computed from. */

import { bytesToHex } from "../../../core/bytes.ts";
import { blake2b256 } from "../../../model/chain/blake2b.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { type MessageId, type NotePublicKey, ZERO_ID } from "../../../model/chain/types.ts";
import type { Output, OwnedNote } from "../../../model/node/ledger.ts";
import type { Declaration } from "../../../model/node/node-client.ts";
import type { Act, ChannelSignature } from "../../../model/operations.ts";
import { quic } from "../../real/network.ts";
import { encodeInscription, encodeLedgerTx, type JsonNote } from "../../real/transaction.ts";
import { encodeDeclaration, idOfDeclaration } from "../declarations.ts";

/** The signatures that an operation needs. Without any, it gets no proof. */
interface Signing {
  /** The keys whose ownership the node's wallet must prove. */
  readonly owners?: readonly NotePublicKey[];
  readonly signer?: ChannelSignature["signer"];
  readonly signatures?: readonly ChannelSignature[];
}

export interface EncodedAct extends Signing {
  readonly opcode: number;
  readonly payload: () => object;
  readonly bytes: Uint8Array;
  /** The notes that it makes. */
  readonly outputs?: readonly Output[];
  /** The notes that the operation releases from a channel. They keep their ids. */
  readonly released?: readonly OwnedNote[];
}

/** The ways in which builds differ in their operations. */
export interface ActForms {
  /** True if a channel's configuration refers to the previous one. */
  readonly chainsConfigurations: boolean;
  /** True if a channel has a balance instead of notes, so that a withdrawal lists its outputs. */
  readonly hasChannelBalances: boolean;
  /** True if the withdrawal of a declaration names the locked note. */
  readonly retiresWithNote: boolean;
  /** True if the signatures of a channel's keys are a map from each key's index, instead of a list. */
  readonly mapsSignatures: boolean;
}

export const USUAL_FORMS: ActForms = {
  chainsConfigurations: false,
  hasChannelBalances: false,
  retiresWithNote: true,
  mapsSignatures: false,
};

/** A declaration's id and nonce as a node lists them. Each build may derive them differently. */
export type Listed = Pick<Declaration, "id" | "nonce">;

const idsOf = (notes: readonly OwnedNote[]) => notes.map(({ id }) => id);
const ownersOf = (notes: readonly OwnedNote[]) => notes.map(({ pk }) => pk);
const plain = (notes: readonly Output[]) => notes.map(({ value, pk }) => ({ value, pk }));

function withInputs(channel: string, notes: readonly OwnedNote[]): Writer {
  const out = new Writer().id(channel).count(notes.length, "inputs");
  for (const { id } of notes) out.id(id);
  return out;
}

export function encodeAct(act: Act, forms = USUAL_FORMS, listed?: Listed): EncodedAct {
  switch (act.type) {
    case "transfer": {
      const payload = { inputs: idsOf(act.inputs), outputs: plain(act.outputs) };
      const { outputs } = payload;
      // Prove ownership with one key for each input. The node accepts a proof with fewer keys into its mempool, but
      // never includes the transaction.
      const owners = act.inputs.length === 0 && act.author ? [act.author] : ownersOf(act.inputs);
      const { wrongProof } = act;
      const signing = wrongProof === "none" ? {} : wrongProof ? { signer: wrongProof } : { owners };
      return { opcode: 0, payload: () => payload, bytes: encodeLedgerTx(payload), outputs, ...signing };
    }
    case "message": {
      const { channel: channel_id, inscription, signer, configured } = act;
      const parent = configured && !forms.chainsConfigurations ? idOfAct(configured, forms) : act.parent;
      const fields = { channel_id, inscription, parent, signer: signer.key };
      const payload = () => ({ ...fields, inscription: bytesToHex(inscription) });
      return { opcode: 17, payload, bytes: encodeInscription(fields), signer };
    }
    case "configure": {
      const { channel, keys, threshold, transferThreshold = threshold, signatures } = act;
      const parent = forms.chainsConfigurations && (act.after ? idOfAct(act.after, forms) : ZERO_ID);
      const out = new Writer().id(channel);
      if (parent) out.id(parent);
      out.u16(keys.length);
      for (const key of keys) out.id(key);
      const { timeframe = 0, timeout = 0 } = act.turns ?? {};
      const bytes = out.u32(timeframe).u32(timeout).u16(threshold).u16(transferThreshold).finish();
      const turns = { posting_timeframe: timeframe, posting_timeout: timeout };
      const payload = () => ({
        channel,
        ...(parent && { parent }),
        keys,
        ...turns,
        configuration_threshold: threshold,
        // Builds name this threshold differently, so send both names. A node ignores the name that it doesn't know.
        transfer_threshold: transferThreshold,
        withdraw_threshold: transferThreshold,
      });
      return { opcode: 16, payload, bytes, signatures };
    }
    case "deposit": {
      const { channel, inputs } = act;
      const payload = () => ({ channel_id: channel, inputs: idsOf(inputs), metadata: [] });
      const bytes = withInputs(channel, inputs).u32(0).finish();
      return { opcode: 18, payload, bytes, owners: ownersOf(inputs), outputs: inputs };
    }
    case "withdraw": {
      const { channel, inputs, signatures } = act;
      const signed = { opcode: 19, signatures };
      if (forms.hasChannelBalances) {
        // The nonce is always 0, because the workload withdraws from each channel at most once.
        const paid = { channel_id: channel, outputs: plain(inputs), withdraw_nonce: 0 };
        return { ...signed, payload: () => paid, bytes: encodePayOut(paid), outputs: paid.outputs };
      }
      const payload = () => ({ channel_id: channel, inputs: idsOf(inputs) });
      return { ...signed, payload, bytes: withInputs(channel, inputs).finish(), released: inputs };
    }
    case "move": {
      const { channel, signatures } = act;
      const notes = { inputs: idsOf(act.inputs), outputs: plain(act.outputs) };
      const bytes = new Writer().id(channel).bytes(encodeLedgerTx(notes)).finish();
      const payload = () => ({ channel_id: channel, ...notes });
      return { opcode: 20, payload, bytes, signatures, outputs: notes.outputs };
    }
    case "declare":
    case "retire":
      return encodeProvider(act, forms, listed);
  }
}

/** Returns the id of a message or a configuration. */
export function idOfAct(act: Act, forms = USUAL_FORMS): MessageId {
  return bytesToHex(blake2b256(encodeAct(act, forms).bytes));
}

export function encodePayOut(paid: {
  channel_id: string;
  outputs: readonly JsonNote[];
  withdraw_nonce: number;
}): Uint8Array {
  const outputs = encodeLedgerTx({ inputs: [], outputs: paid.outputs }).subarray(1);
  return new Writer().id(paid.channel_id).bytes(outputs).u32(paid.withdraw_nonce).finish();
}

function encodeProvider(
  { type, note, provider, at, zkId = note.pk, nonce: given = 1 }: Extract<Act, { provider: unknown }>,
  forms: ActForms,
  listed?: Listed,
): EncodedAct {
  const fields = { locators: [quic(at.host, at.testingPort)] as const, provider_id: provider.key, zk_id: zkId };
  // Releases name the note's field differently, so send both names. A node ignores the name that it doesn't know.
  const locked = { locked_note_id: note.id, service_note_id: note.id };
  const owners = [note.pk, fields.zk_id];
  if (type === "declare") {
    const bytes = encodeDeclaration({ ...fields, note: note.id });
    const payload = () => ({ service_type: "BN", ...fields, ...locked });
    return { opcode: 32, payload, bytes, owners, signer: provider };
  }
  const [id, nonce] = listed ? [listed.id, listed.nonce + 1] : [idOfDeclaration(fields), given];
  const out = new Writer().id(id).u64(nonce);
  if (forms.retiresWithNote) out.id(note.id);
  const payload = () => ({ declaration_id: id, nonce, ...(forms.retiresWithNote && locked) });
  return { opcode: 33, payload, bytes: out.finish(), owners };
}

/** Returns the size of an operation with its opcode and its proof. */
export function sizeOf({ bytes, owners, signer, signatures }: EncodedAct): number {
  return 1 + bytes.length + (owners ? 128 : 0) + (signer ? 64 : 0) + (signatures ? 2 + 66 * signatures.length : 0);
}

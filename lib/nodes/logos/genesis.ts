import { Writer } from "../../chain/encoding.ts";
import { type HeaderId, type Hex32, type NoteId, type TxHash, ZERO_ID } from "../../chain/types.ts";
import { bytesToHex, hexToBytes } from "../../core/bytes.ts";
import { elementHex, elementOf, numberOf } from "../real/keys.ts";
import { FIELD, poseidon2 } from "../real/poseidon2.ts";
import { tagged } from "../real/yaml.ts";
import type { GenesisForm } from "./dialect.ts";
import {
  domainHash,
  encodePayload,
  type JsonNote,
  type LogosOp,
  type TransferOp,
  transactionHash,
} from "./transaction.ts";

export interface GenesisBlock {
  readonly id: HeaderId;
  readonly tx: TxHash;
  /** The header's hash of the transaction. */
  readonly root: Hex32;
  /** The block as the deployment file contains it. */
  readonly document: object;
}

const zeros = (bytes: number) => "00".repeat(bytes);

/** Creates all notes that exist from the start. */
function creation(notes: readonly JsonNote[]): TransferOp {
  return { opcode: 0, payload: { inputs: [], outputs: notes } };
}

/**
 * Makes the first block of a chain. Nodes check no proof in it.
 * @param form as the nodes' version reads it
 * @param chain the chain's name, which keeps other networks' nodes away
 * @param startS time of slot 0, in seconds since 1970
 * @param notes at most 255; those of nodes are their stake
 */
export function genesisBlock(
  form: GenesisForm,
  chain: string,
  startS: number,
  notes: readonly JsonNote[],
): GenesisBlock {
  const inscription = bytesToHex(parametersOf(form, chain, startS));
  const ops: LogosOp[] = [
    creation(notes),
    { opcode: 17, payload: { channel_id: ZERO_ID, inscription, parent: ZERO_ID, signer: ZERO_ID } },
  ];
  const tx = transactionHash(ops);
  const isList = form.root === "body_root";
  const root = isList ? domainHash("BODY_ROOT_V1", Uint8Array.of(0), hexToBytes(tx)) : tx;
  return {
    id: genesisId(form, root),
    tx,
    root,
    document: {
      header: {
        ...(form.isVersioned && { version: "Bedrock" }),
        parent_block: ZERO_ID,
        slot: 0,
        [form.root]: root,
        proof_of_leadership: {
          proof: zeros(128),
          entropy_contribution: ZERO_ID,
          leader_key: ZERO_ID,
          voucher_cm: ZERO_ID,
        },
      },
      signature: zeros(64),
      ...(isList && { uncle_headers: [] }),
      transactions: [
        {
          mantle_tx: { ops },
          ops_proofs: [
            tagged("ZkSig", { pi_a: zeros(32), pi_b: zeros(64), pi_c: zeros(32) }),
            tagged("Ed25519Sig", zeros(64)),
          ],
        },
      ],
    },
  };
}

/** Returns the id of a header with this hash of the transaction. Everything else in it is zero. */
export function genesisId({ isVersioned }: Pick<GenesisForm, "isVersioned">, root: Hex32): HeaderId {
  const version = Uint8Array.from(isVersioned ? [1] : []);
  const parentAndSlot = new Uint8Array(32 + 8);
  const leadership = new Uint8Array(32 + 32 + 128 + 32);
  return domainHash("BLOCK_ID_V1", version, parentAndSlot, hexToBytes(root), leadership);
}

function parametersOf({ lengthBytes, timeBytes }: GenesisForm, chain: string, startS: number): Uint8Array {
  const name = new TextEncoder().encode(chain);
  const out = new Writer();
  if (lengthBytes === 1) out.u8(name.length);
  else out.u64(BigInt(name.length));
  out.bytes(name);
  if (timeBytes === 4) out.u32(startS);
  else out.u64(BigInt(startS));
  return out.bytes(new Uint8Array(32)).finish();
}

const NOTE_ID = elementOf("NOTE_ID_V1");

/** Returns the ids of the notes that a genesis block creates. */
export function initialNoteIds(notes: readonly JsonNote[]): NoteId[] {
  const operation = numberOf(hexToBytes(domainHash("OPERATION_ID_V1", encodePayload(creation(notes))))) % FIELD;
  return notes.map(({ value, pk }, index) =>
    elementHex(poseidon2([NOTE_ID, operation, BigInt(index), BigInt(value), numberOf(hexToBytes(pk))])),
  );
}

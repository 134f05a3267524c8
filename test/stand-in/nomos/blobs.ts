import { readFileSync } from "node:fs";
import { bls12_381 } from "@noble/curves/bls12-381.js";
import { fromHex, hash, ZERO } from "../crypto/bytes.ts";
import { ed25519PublicKey, ed25519Sign, fromLittleEndian } from "../crypto/keys.ts";
import { proofOf } from "./proof.ts";
import { type Blob, hashOf, littleEndianBytes, numberOf, signedText, type Transaction } from "./transaction.ts";

/** The number of data bytes in each field element. */
const CHUNK = 31;
const { Point } = bls12_381.G1;

export interface Dispersal {
  channel_id: string;
  parent_msg_id: string;
  data: number[];
}

/** The blobs that a node stores, by id. Every node stores both shares of each blob. */
export class Blobs {
  readonly data = new Map<string, number[]>();
  readonly #kzgFile: string;

  constructor(kzgFile: string) {
    this.#kzgFile = kzgFile;
  }

  /** Stores a blob, and returns the transaction that announces it, signed with the all-zero key. */
  disperse({ channel_id: channel, parent_msg_id: parent, data }: Dispersal): Transaction {
    const blob = this.#idOf(data);
    this.data.set(blob, data);
    const op: Blob = {
      opcode: 1,
      payload: {
        channel,
        session: 0,
        blob: [...fromHex(blob)],
        blob_size: data.length,
        da_storage_gas_price: 0,
        parent,
        signer: ed25519PublicKey(ZERO),
      },
    };
    const ledger_tx = { inputs: [], outputs: [] };
    const mantle_tx = { ops: [op], ledger_tx, execution_gas_price: 0, storage_gas_price: 0 };
    const tx = { mantle_tx, ops_proofs: [], ledger_tx_proof: { pi_a: [] } };
    const signature = [...fromHex(ed25519Sign(ZERO, signedText(hashOf(tx))))];
    const pi_a = littleEndianBytes(proofOf([], numberOf(hashOf(tx))));
    return { mantle_tx, ops_proofs: [{ Ed25519Sig: signature }], ledger_tx_proof: { pi_a } };
  }

  /** Returns a share in the node's JSON format. The first share contains the data, and the second only zeros. */
  share(blob: string, index: number): unknown {
    const data = this.data.get(blob);
    if (!data || index > 1) return null;
    const column = chunksOf(data).map((chunk) => (index === 0 ? [...chunk, 0] : new Array(CHUNK + 1).fill(0)));
    return { share_idx: index, column, combined_column_proof: [] };
  }

  /**
   * Computes a blob's id by hashing one KZG commitment per chunk. Each chunk's polynomial has the chunk as its value at
   * 1, and zero at -1.
   */
  #idOf(data: number[]): string {
    const file = readFileSync(this.#kzgFile);
    const [one, x] = [8, 104].map((at) => Point.fromBytes(file.subarray(at, at + 96)));
    if (!one || !x) throw new Error("the KZG parameters are too short");
    const half = bls12_381.fields.Fr.inv(2n);
    const commitments = chunksOf(data).map((chunk) => {
      const coefficient = bls12_381.fields.Fr.mul(fromLittleEndian(Uint8Array.from(chunk)), half);
      return one.multiplyUnsafe(coefficient).add(x.multiplyUnsafe(coefficient)).toBytes(false);
    });
    return hash(...commitments);
  }
}

const chunksOf = (data: number[]): number[][] =>
  Array.from({ length: data.length / CHUNK }, (_, row) => data.slice(row * CHUNK, (row + 1) * CHUNK));

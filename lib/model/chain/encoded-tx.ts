import { readJson, signedTxSchema, unprovenTxToJson } from "./json.ts";
import type { MantleTx, OpProof, SignedTx } from "./types.ts";

/** A signed transaction in its HTTP encoding. It is only decoded when one of its parts is needed. */
export class EncodedTx implements SignedTx {
  /** The JSON, in UTF-8. */
  readonly bytes: Uint8Array;
  #read: SignedTx | undefined;

  /** @param bytes result of {@link encodeTx} */
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get tx(): MantleTx {
    return this.#signed().tx;
  }

  get opProofs(): readonly OpProof[] {
    return this.#signed().opProofs;
  }

  get ledgerProof(): Uint8Array {
    return this.#signed().ledgerProof;
  }

  #signed(): SignedTx {
    this.#read ??= readJson(signedTxSchema, JSON.parse(new TextDecoder().decode(this.bytes)), "a signed transaction");
    return this.#read;
  }
}

/**
 * Returns the JSON of {@link signedTxToJson} as UTF-8. This is the traffic generator's hot path. Most of the JSON is
 * the proof, and writing its digits directly takes half as long as serialising arrays of numbers.
 */
export function encodeTx(signed: SignedTx): Uint8Array {
  if (signed instanceof EncodedTx) return signed.bytes;
  const { ledgerProof } = signed;
  // The text is ASCII, so each character is one byte. Drop the closing brace, because the proof is appended.
  const unproven = JSON.stringify(unprovenTxToJson(signed)).slice(0, -1);
  const out = Buffer.allocUnsafe(unproven.length + PROOF_TEXT + MAX_BYTE_TEXT * ledgerProof.length);
  let at = out.write(unproven, 0, "latin1");
  at += out.write(',"ledger_tx_proof":{"pi_a":[', at, "latin1");
  at = writeNumbers(out, at, ledgerProof, 0, 32);
  at += out.write('],"pi_b":[', at, "latin1");
  at = writeNumbers(out, at, ledgerProof, 32, 96);
  at += out.write('],"pi_c":[', at, "latin1");
  at = writeNumbers(out, at, ledgerProof, 96, ledgerProof.length);
  at += out.write("]}}", at, "latin1");
  return out.subarray(0, at);
}

/** The bytes reserved for the field names and brackets around a proof. */
const PROOF_TEXT = 64;
/** The maximum length of a byte in JSON, including its comma. */
const MAX_BYTE_TEXT = 4;
const [ZERO, COMMA] = [0x30, 0x2c];

/** Writes bytes as comma-separated JSON numbers. @returns the position after them */
function writeNumbers(out: Uint8Array, start: number, bytes: Uint8Array, from: number, to: number): number {
  let at = start;
  for (let i = from; i < to; i++) {
    const byte = bytes[i] as number;
    if (i > from) out[at++] = COMMA;
    if (byte >= 100) out[at++] = ZERO + Math.floor(byte / 100);
    if (byte >= 10) out[at++] = ZERO + (Math.floor(byte / 10) % 10);
    out[at++] = ZERO + (byte % 10);
  }
  return at;
}
